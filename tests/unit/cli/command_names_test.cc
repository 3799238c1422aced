// The names of commands, and the answer to an unknown one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

TEST(Verb, ThatIsUnknownIsNamedWithoutAListOfTheOthers) {
  const Ran text = run_rift({"frob"});
  EXPECT_EQ(text.exit, 1);
  EXPECT_NE(text.err.find("unknown command 'frob'"), std::string::npos) << text.err;
  EXPECT_EQ(text.err.find("keyspace"), std::string::npos) << text.err;
  EXPECT_NE(text.err.find("hint  rift --help"), std::string::npos) << text.err;
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"frob", "-o", "json"}, {"-o", "json", "frob"}}) {
    const Ran as_json = run_rift(words);
    EXPECT_EQ(as_json.exit, 1);
    EXPECT_NE(as_json.out.find("rift.error/1"), std::string::npos) << as_json.out << as_json.err;
    EXPECT_NE(as_json.out.find("unknown command 'frob'"), std::string::npos) << as_json.out;
  }
  const Ran deeper = run_rift({"cluster", "frob"});
  EXPECT_EQ(deeper.exit, 1);
  EXPECT_NE(deeper.err.find("unknown command 'frob' for `rift cluster`\n  hint  rift cluster --help"),
            std::string::npos)
      << deeper.err;
  EXPECT_NE(run_rift({}).err.find("a command is missing"), std::string::npos);
}

TEST(Verb, ThatHasVerbsOfItsOwnStillSaysWhichOptionIsWrong) {
  const Ran ran = run_rift({"bench", "--target", "nosuch"});
  EXPECT_EQ(ran.exit, 1);
  EXPECT_NE(ran.err.find("--target: nosuch"), std::string::npos) << ran.err;
}

TEST(Verb, ThatIsUnknownGetsASuggestion) {
  const auto expect = [](const std::vector<std::string>& words, const char* why) {
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 1) << why;
    EXPECT_THAT(ran.err, testing::HasSubstr(why));
    EXPECT_FALSE(has_control_bytes(ran.err)) << why;
  };
  expect({"user", "add", "x"}, "unknown command 'user'; did you mean `rift auth`?");
  expect({"node", "status"}, "unknown command 'node'; did you mean `rift status` or `rift members`?");
  expect({"endpoint", "status"}, "did you mean `rift status`?");
  expect({"stauts", "--help"}, "did you mean `rift status`?");
  expect({"gte"}, "did you mean `rift get`?");
  expect({"up"}, "did you mean `rift cluster up`?");
  expect({"keyspace", "craete"}, "did you mean `rift keyspace create`?");
  expect({"keyspace", "delete"}, "did you mean `rift keyspace drop`?");
  expect({"bench", "failovr"}, "did you mean `rift bench failover`?");
  expect({"frob"}, "unknown command 'frob'\n");
  expect({""}, "unknown command ''\n");
  expect({"\x1b[31m"}, "unknown command");
  expect({"keyspace"}, "`rift keyspace` needs a subcommand: create, ");
  expect({"--ks", "bank", "set", "k", "v"}, "flags must come after the command `rift put`");
  expect({"get", "--prefix", "acct"}, "hint  rift scan ");
  expect({"get", "--ks", "bank", "acct", "--prefix"}, "hint  rift scan ");
}

TEST(Alias, LsAndListBothWorkWhereOneExists) {
  for (const char* group : {"keyspace", "auth", "backup", "members", "cluster", "chaos"}) {
    const Ran ran = run_rift({group, "ls", "--help"});
    EXPECT_THAT(ran.out, testing::HasSubstr(std::string("Usage: rift ") + group + " l"));
    EXPECT_EQ(run_rift({group, "list", "--help"}).out, ran.out);
  }
}

TEST(Alias, IsCompletedUnlessARealNameFits) {
  EXPECT_EQ(run_rift({"__complete", "memb"}).out, "members\n");
  EXPECT_EQ(run_rift({"__complete", "dele"}).out, "delete\n");
  EXPECT_EQ(run_rift({"__complete", "keyspace", "li"}).out, "list\n");
  EXPECT_EQ(run_rift({"__complete", "member", "tr"}).out, "transfer\n");
  EXPECT_EQ(run_rift({"__complete", "SET", "--tt"}).out, "--ttl\n");
  EXPECT_EQ(run_rift({"__complete", "get", "-c", "q"}).out, "quorum\n");
}

}  // namespace
}  // namespace rift::cli
