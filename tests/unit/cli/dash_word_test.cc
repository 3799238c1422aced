// Keys and values that begin with a dash.
#include <gtest/gtest.h>

#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

TEST(Dash, BeginsAKeyOrAValueWhereItCanBeNothingElse) {
  for (const char* word : {"-http=8080", "-Xmx512m", "-prefix", "-h5", "-5", "-0.5", "-", "---", "--two words",
                           "-----BEGIN CERTIFICATE-----\nMII", "- a list"}) {
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "host", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", word, "value"}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"get", "--ks", "bank", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"mget", "--ks", "bank", "a", word, word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"cas", "--ks", "bank", "k", word, "--expect", word}).exit, 5) << word;
  }
}

TEST(Dash, OfWhatMayBeAnOptionIsRefusedWithTheWayOut) {
  for (const char* word : {"-k", "-n5", "--lvel", "--lvel=all", "-level=all", "-cold", "-olive"}) {
    const Ran refused = without_cluster({"put", "--ks", "bank", "host", word});
    EXPECT_EQ(refused.exit, 1) << word;
    EXPECT_NE(refused.err.find("put -- before a key or value that begins with a dash"), std::string::npos)
        << refused.err;
    EXPECT_FALSE(has_control_bytes(refused.err)) << refused.err;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "--", "host", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "host", "--", word}).exit, 5) << word;
  }
  EXPECT_NE(without_cluster({"put", "--ks", "bank", "a", "-b", "-http=1"}).err.find("unexpected argument: '-b'"),
            std::string::npos);
  EXPECT_EQ(without_cluster({"del", "--ks", "bank", "acct:", "-prefix"}).exit, 1);
  for (const char* verb : {"put", "get", "del", "cas", "scan", "mget", "incr", "watch", "mput"})
    EXPECT_NE(run_rift({verb, "--help"}).out.find("\nPut -- before "), std::string::npos) << verb;
}

TEST(Dash, LeavesOptionsWithTheirValuesAlone) {
  EXPECT_EQ(run_rift({"mget", "--ks", "bank", "--endpoints", "127.0.0.1:1", "--", "a", "-b"}).exit, 5);
  EXPECT_EQ(run_rift({"mget", "--endpoints", "127.0.0.1:1", "--ks", "bank", "a", "--", "-b"}).exit, 5);
  EXPECT_EQ(without_cluster({"put", "--ks", "bank", "k", "v", "-cmajority", "-ojson"}).out.front(), '{');
  EXPECT_EQ(without_cluster({"incr", "--ks", "bank", "k", "--by", "-3"}).exit, 5);
  const Ran help = run_rift({"put", "--ks", "bank", "k", "-h"});
  EXPECT_EQ(help.exit, 0);
  EXPECT_NE(help.out.find("Usage: rift put"), std::string::npos) << help.out;
}

}  // namespace
}  // namespace rift::cli
