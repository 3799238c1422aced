// What the program prints about itself.
#include <gtest/gtest.h>

#include <map>

#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

const std::vector<std::vector<std::string>> verbs = {{},
                                                     {"demo"},
                                                     {"cluster"},
                                                     {"cluster", "up"},
                                                     {"cluster", "down"},
                                                     {"cluster", "status"},
                                                     {"cluster", "kill"},
                                                     {"cluster", "init"},
                                                     {"get"},
                                                     {"put"},
                                                     {"del"},
                                                     {"cas"},
                                                     {"keyspace"},
                                                     {"keyspace", "create"},
                                                     {"keyspace", "ls"},
                                                     {"keyspace", "drop"},
                                                     {"net"},
                                                     {"net", "cut"},
                                                     {"net", "heal"},
                                                     {"net", "delay"},
                                                     {"net", "show"},
                                                     {"sim"},
                                                     {"bench"},
                                                     {"status"},
                                                     {"why-leader"},
                                                     {"members"},
                                                     {"members", "add"},
                                                     {"members", "remove"},
                                                     {"serve"},
                                                     {"version"}};

TEST(Help, IsPlainTextForEveryVerb) {
  for (auto words : verbs) {
    words.push_back("--help");
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 0) << words.front();
    EXPECT_FALSE(ran.out.empty()) << words.front();
    EXPECT_FALSE(has_control_bytes(ran.out)) << words.front() << "\n" << ran.out;
  }
  EXPECT_FALSE(has_control_bytes(run_rift({"--help-all"}).out));
}

TEST(Help, GivesAnExampleOfEveryVerbThatOneLooksUp) {
  for (const char* verb : {"put", "get", "del", "cas", "keyspace", "net", "sim", "bench", "status", "members",
                           "why-leader", "tombstones", "advise"}) {
    EXPECT_NE(run_rift({verb, "--help"}).out.find(std::string("rift ") + verb + " "), std::string::npos) << verb;
  }
}

TEST(Help, GivesEachVerbAnExampleOfItself) {
  for (const auto& [group, its_verbs] : std::map<std::string, std::vector<std::string>>{
           {"members", {"list", "add", "remove", "promote", "transfer", "replace", "recover"}},
           {"keyspace", {"create", "alter", "rebalance", "ls", "drop"}},
           {"net", {"cut", "heal", "delay", "limit", "show"}},
           {"cluster", {"up", "down", "ls", "rm", "status", "kill", "restart", "init"}}}) {
    for (const std::string& verb : its_verbs) {
      const std::string help = run_rift({group, verb, "--help"}).out;
      EXPECT_NE(help.find("Example:  rift " + group + " " + verb), std::string::npos) << help;
    }
  }
}

TEST(Version, IsAFlagAsWell) {
  EXPECT_EQ(run_rift({"--version"}).out, run_rift({"version"}).out);
  EXPECT_EQ(run_rift({"--version", "-o", "json"}).out, run_rift({"version", "-o", "json"}).out);
  EXPECT_EQ(run_rift({"--version"}).exit, 0);
  EXPECT_EQ(run_rift({"--version"}).out.substr(0, 5), "rift ");
}

}  // namespace
}  // namespace rift::cli
