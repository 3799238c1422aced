// The names of commands, and the answer to an unknown one.
#include <gtest/gtest.h>

#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

TEST(Verb, ThatIsUnknownIsNamedBesideThoseThatAreNot) {
  const Ran text = run_rift({"frob"});
  EXPECT_EQ(text.exit, 1);
  EXPECT_NE(text.err.find("unknown verb 'frob'"), std::string::npos) << text.err;
  EXPECT_NE(text.err.find("keyspace, get, put"), std::string::npos) << text.err;
  EXPECT_NE(text.err.find("try   rift --help"), std::string::npos) << text.err;
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"frob", "-o", "json"}, {"-o", "json", "frob"}}) {
    const Ran as_json = run_rift(words);
    EXPECT_EQ(as_json.exit, 1);
    EXPECT_NE(as_json.out.find("rift.error/1"), std::string::npos) << as_json.out << as_json.err;
    EXPECT_NE(as_json.out.find("unknown verb 'frob'"), std::string::npos) << as_json.out;
  }
  const Ran deeper = run_rift({"cluster", "frob"});
  EXPECT_EQ(deeper.exit, 1);
  EXPECT_NE(deeper.err.find("unknown verb 'frob'; the verbs of rift cluster are up, down"), std::string::npos)
      << deeper.err;
  EXPECT_NE(run_rift({}).err.find("a verb is missing"), std::string::npos);
}

TEST(Verb, ThatHasVerbsOfItsOwnStillSaysWhichOptionIsWrong) {
  const Ran ran = run_rift({"bench", "--target", "nosuch"});
  EXPECT_EQ(ran.exit, 1);
  EXPECT_NE(ran.err.find("--target: nosuch"), std::string::npos) << ran.err;
}

}  // namespace
}  // namespace rift::cli
