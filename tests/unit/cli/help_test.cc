// What the program prints about itself.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <sstream>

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
      EXPECT_NE(help.find(fmt::format("Example:  rift {} {}", group, verb)), std::string::npos) << help;
    }
  }
}

TEST(Version, IsAFlagAsWell) {
  EXPECT_EQ(run_rift({"--version"}).out, run_rift({"version"}).out);
  EXPECT_EQ(run_rift({"--version", "-o", "json"}).out, run_rift({"version", "-o", "json"}).out);
  EXPECT_EQ(run_rift({"--version"}).exit, 0);
  EXPECT_EQ(run_rift({"--version"}).out.substr(0, 5), "rift ");
}

// Completion gets the commands from the parser, and the help gets them from its own table.
TEST(Help, ListsEveryCommandOnceInFiveGroups) {
  std::istringstream completed(run_rift({"__complete", ""}).out);
  std::vector<std::string> commands;
  for (std::string name; completed >> name;) commands.push_back(name);
  std::istringstream help(run_rift({"--help"}).out);
  std::vector<std::string> titles;
  std::vector<std::string> listed;
  for (std::string line; std::getline(help, line);) {
    const std::size_t indent = line.find_first_not_of(' ');
    if (indent == 1) titles.push_back(line.substr(1));
    if (indent == 2 && !titles.empty()) listed.push_back(line.substr(2, line.find(' ', 2) - 2));
  }
  EXPECT_THAT(titles, testing::ElementsAre("Try it:", "Data:", "Run a cluster:", "Diagnose:", "Break and check:"));
  EXPECT_THAT(listed, testing::UnorderedElementsAreArray(commands)) << "see src/cli/shell/help.cc";
}

TEST(Help, IsACommandAsWell) {
  EXPECT_EQ(run_rift({"help"}).out, run_rift({"--help"}).out);
  EXPECT_EQ(run_rift({"help", "member", "ls"}).out, run_rift({"members", "list", "--help"}).out);
  const auto with_arguments = run_rift({"help", "del", "--ks", "bank", "--dir", "/nonexistent", "--", "k"});
  EXPECT_NE(with_arguments.out.find("Usage: rift del "), std::string::npos) << with_arguments.out;
}

}  // namespace
}  // namespace rift::cli
