// Short runs of the failure benchmarks of `rift bench`. They measure what a program with the SDK
// notices of a killed leader, of nodes that are stopped in order, of a node that returns, and of a
// split of an ap keyspace. If possible the nodes write to memory, because a disk that other
// programs use would dominate the figures.
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <map>

#include <gtest/gtest.h>

#include "cluster/child.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::trial_test {
namespace {

using nlohmann::json;

class Trial : public ::testing::Test {
 protected:
  json run(const std::string& name, const std::string& schema, std::vector<std::string> arguments) {
    std::vector<std::string> all = {"bench", name, "-o", "json"};
    all.insert(all.end(), arguments.begin(), arguments.end());
    const auto finished = program_.run(all);
    EXPECT_EQ(finished.exit, 0) << finished.out << finished.err;
    EXPECT_EQ(test::schema_error(finished.out, schema), "") << finished.err;
    const json value = json::parse(finished.out, nullptr, false);
    EXPECT_EQ(value.value("failed", ""), "0") << finished.out;
    EXPECT_EQ(value.value("lost", ""), "0") << finished.out;
    EXPECT_EQ(value.value("stale", ""), "0") << finished.out;
    return value;
  }
  // Of so few rounds, one stall of the machine decides the p95. scripts/nightly holds the p95 of 20
  // rounds to the same times.
  static double median(const json& value, const char* figure) { return value.at(figure).at("p50_ms").get<double>(); }
  static std::string temporary_root() { return std::filesystem::is_directory("/dev/shm") ? "/dev/shm" : "/tmp"; }

  test::Folder folder_;
  test::Program program_{folder_, {"TMPDIR=" + temporary_root()}};
};

TEST_F(Trial, AKilledLeaderIsReplacedInTimeAndNothingAcknowledgedIsLost) {
  const json value = run("failover", "bench_failover", {"--rounds", "5"});
  EXPECT_LE(median(value, "outage"), 400) << "an election timeout has passed";
  EXPECT_EQ(value.at("outage").at("values_ms").size(), 5U);
}

TEST_F(Trial, NodesThatAreStoppedInOrderFailNoRequest) {
  const json value = run("rolling", "bench_rolling", {"--rounds", "3"});
  EXPECT_LE(median(value, "leader_gap"), 300);
}

TEST_F(Trial, AFollowerThatWasAwayCatchesUpUnderLoad) {
  const json value = run("catch-up", "bench_catch_up", {"--rounds", "1", "--writes", "20000", "--value-size", "1000"});
  EXPECT_EQ(value.at("catch_up").at("values_ms").size(), 1U);
  EXPECT_EQ(value.at("snapshots"), "1");
}

TEST_F(Trial, ACatchUpByTheLogAloneShowsNothing) {
  // The benchmark keeps the folder of an inconclusive round, so the test must remove it.
  const test::Folder temporary(temporary_root());
  const test::Program program(folder_, {"TMPDIR=" + temporary.path()});
  const auto finished = program.run({"bench", "catch-up", "--rounds", "1", "--writes", "100", "-o", "json"});
  EXPECT_EQ(finished.exit, 2) << finished.out;
  EXPECT_NE(finished.out.find("without a snapshot"), std::string::npos) << finished.out;
  EXPECT_FALSE(std::filesystem::is_empty(temporary.path())) << "the benchmark has not kept its folder";
}

TEST_F(Trial, EveryNodeOfAnApKeyspaceAnswersAlone) {
  const json value = run("split", "bench_split", {"--rounds", "1", "--phase", "2s", "--nodes", "3"});
  EXPECT_GE(value.at("available_worst").get<double>(), 0.99);
}

TEST_F(Trial, TheCopiesOfAnApKeyspaceAgreeAfterAHeal) {
  const json value = run("heal", "bench_heal", {"--keys", "5000", "--cut", "3s"});
  EXPECT_GE(std::stoull(value.at("diverged_keys").get<std::string>()), 4000U);
  EXPECT_GT(value.at("bytes_per_key").get<double>(), 0);
}

// The nodes do not notice such a short cut, so the copies for the other side never become hints.
TEST_F(Trial, TheCopiesAgreeAfterACutThatNobodyNoticed) { run("heal", "bench_heal", {"--keys", "100", "--cut", "0s"}); }

TEST_F(Trial, PrintsAnExperimentThatChaosCanRun) {
  const std::string file = folder_.path() + "/failover.toml";
  std::ofstream(file) << program_.run({"bench", "failover", "--rate", "100", "--print-experiment"}).out;
  const auto finished = program_.run({"chaos", "run", file, "--on", "sim", "--out", folder_.path() + "/report"});
  EXPECT_EQ(finished.exit, 0) << finished.out << finished.err;
}

TEST_F(Trial, ABenchmarkInTheWrongModeWritesNothing) {
  test::Nodes nodes(1);
  nodes.create({.name = "mine", .mode = Mode::cp, .copies = 1});
  const auto finished =
      program_.run({"bench", "--endpoints", nodes.addresses().front(), "--ks", "mine", "--mode", "ap"});
  EXPECT_NE(finished.exit, 0);
  EXPECT_NE((finished.out + finished.err).find("already exists with mode cp"), std::string::npos)
      << finished.out << finished.err;
  const Answer written = nodes.client()->get("mine", "bench/start");
  EXPECT_TRUE(written.is_done()) << written.why;
  EXPECT_FALSE(written.found);
}

// Counts the processes whose command line names this folder.
std::size_t count_nodes_in(const std::string& folder) {
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc"))
    count += test::read_text(entry.path() / "cmdline").find(folder + "/rift-bench-") != std::string::npos ? 1U : 0U;
  return count;
}

TEST_F(Trial, ThatIsBrokenOffLeavesNeitherNodesNorTheirFolder) {
  // A shell that starts the test in the background with `&` makes it ignore SIGINT.
  ::signal(SIGINT, SIG_DFL);
  for (const auto& [name, number] :
       std::map<std::string, int>{{"failover", SIGINT}, {"heal", SIGTERM}, {"split", SIGKILL}}) {
    const test::Folder temporary;
    auto trial = MUST(cluster::Child::start(
        {.command = {"/usr/bin/env", "TMPDIR=" + temporary.path(), test::rift_binary(), "bench", name},
         .stderr_path = folder_.path() + "/stderr"}));
    ASSERT_TRUE(test::eventually([&] { return count_nodes_in(temporary.path()) == 5; })) << name;
    ASSERT_TRUE(trial.signal(number));
    ASSERT_TRUE(trial.wait(test::patience)) << name;
    EXPECT_EQ(trial.exit_text(), "killed by signal " + std::to_string(number));
    if (number == SIGKILL) {  // the kernel ends the nodes, and the folder stays
      EXPECT_TRUE(test::eventually([&] { return count_nodes_in(temporary.path()) == 0; }));
      continue;
    }
    EXPECT_TRUE(std::filesystem::is_empty(temporary.path())) << name;
    EXPECT_EQ(count_nodes_in(temporary.path()), 0U) << name;
  }
}

}  // namespace
}  // namespace rift::trial_test
