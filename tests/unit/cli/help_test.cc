// What the program prints about itself.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <iterator>
#include <set>
#include <sstream>

#include "chaos/storm/extras.h"
#include "cli/command/command.h"
#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

void for_each_command(const Command& parent, const std::function<void(const Command&)>& visit) {
  for (const Command& command : parent.subcommands) {
    visit(command);
    for_each_command(command, visit);
  }
}

Ran help_of(const Command& command) {
  std::istringstream name(command.about.name + " --help");
  return run_rift({std::istream_iterator<std::string>(name), std::istream_iterator<std::string>()});
}

// This also has the parser read each description, so it finds a flag that names an unknown one.
TEST(Help, IsPlainTextForEveryCommand) {
  for_each_command(whole_program(), [](const Command& command) {
    const Ran ran = help_of(command);
    EXPECT_EQ(ran.exit, 0) << command.title() << "\n" << ran.err;
    EXPECT_THAT(ran.out, testing::HasSubstr("Usage: " + command.title() + " "));
    EXPECT_FALSE(has_control_bytes(ran.out)) << ran.out;
  });
  EXPECT_FALSE(has_control_bytes(run_rift({"--help-all"}).out));
}

TEST(Help, GivesEachCommandAnExampleOfItself) {
  for_each_command(whole_program(), [](const Command& command) {
    const std::string help = help_of(command).out;
    const std::size_t example = std::min(help.find("\nExample"), help.find("\nStart with:"));
    ASSERT_NE(example, std::string::npos) << help;
    EXPECT_THAT(help.substr(example), testing::HasSubstr(command.title()));
  });
}

TEST(Help, ExplainsEveryScenarioOfTheSimulator) {
  const std::string help = run_rift({"sim", "--help"}).out;
  for (const auto& known : chaos::storm::extra_switches)
    EXPECT_THAT(help, testing::ContainsRegex("\n  " + std::string(known.name) + "  +[a-z]"));
}

TEST(Commands, HaveDifferentNames) {
  std::set<std::string> names;
  for (const Command& command : listed_commands())
    EXPECT_TRUE(names.insert(command.about.name).second) << command.title();
}

TEST(Version, IsAFlagAsWell) {
  EXPECT_EQ(run_rift({"--version"}).out, run_rift({"version"}).out);
  EXPECT_EQ(run_rift({"--version", "-o", "json"}).out, run_rift({"version", "-o", "json"}).out);
  EXPECT_EQ(run_rift({"--version"}).exit, 0);
  EXPECT_EQ(run_rift({"--version"}).out.substr(0, 5), "rift ");
}

TEST(Help, ListsEveryCommandOnceInTheOrderOfTheReadme) {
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
  EXPECT_THAT(titles, testing::ElementsAre("Learn:", "Test your application, and compare databases:", "Use the store:",
                                           "Run a cluster:", "Diagnose:", "About this program:"));
  ASSERT_GT(listed.size(), 9U);
  EXPECT_THAT(std::vector(listed.begin(), listed.begin() + 9),
              testing::ElementsAre("demo", "lab", "cluster", "net", "chaos", "check", "sim", "bench", "keyspace"));
  EXPECT_THAT(std::vector(listed.end() - 3, listed.end()), testing::ElementsAre("manual", "completion", "version"));
  EXPECT_THAT(listed, testing::UnorderedElementsAreArray(commands));
}

TEST(Help, IsACommandAsWell) {
  EXPECT_EQ(run_rift({"help"}).out, run_rift({"--help"}).out);
  EXPECT_EQ(run_rift({"help", "member", "ls"}).out, run_rift({"members", "list", "--help"}).out);
  const auto with_arguments = run_rift({"help", "del", "--ks", "bank", "--dir", "/nonexistent", "--", "k"});
  EXPECT_NE(with_arguments.out.find("Usage: rift del "), std::string::npos) << with_arguments.out;
}

}  // namespace
}  // namespace rift::cli
