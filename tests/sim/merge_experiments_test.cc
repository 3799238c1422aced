// Experiments with merges, purges and moves of ap keyspaces, in the simulator.
#include <gtest/gtest.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/run.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::sim {
namespace {

std::vector<check::Row> good_rows(const experiment::Experiment& file, run::SimSystem& system) {
  std::vector<check::Row> rows = MUST(experiment::run_experiment(file, system, {})).results.rows;
  for (const check::Row& row : rows) {
    EXPECT_TRUE(row.verdict == check::Verdict::pass || row.verdict == check::Verdict::expected)
        << row.keyspace << ": " << testing::PrintToString(row.reasons);
  }
  return rows;
}

TEST(ApExperiments, OnlyAGracePeriodMakesZombies) {
  run::SimSystem system(1);
  const auto rows = good_rows(MUST(experiment::find_experiment("zombies")), system);
  EXPECT_GT(rows.at(0).measured.zombies.judged, 100U);
  EXPECT_TRUE(rows.at(0).measured.zombies.lost.empty());
  EXPECT_FALSE(rows.at(1).measured.zombies.lost.empty());
}

TEST(ApExperiments, KeepEverythingWhileOneMemberJoinsAndAnotherLeaves) {
  std::string text = "nodes = 3\nretries = true\ntokens = true\n";
  for (const std::string merge : {"lww", "siblings", "set", "counter"})
    text += "[[keyspace]]\nname = \"" + merge + "\"\nmode = \"ap\"\npartitions = 2\nmerge = \"" + merge + "\"\n";
  text += "[[step]]\nat = \"2s\"\nmembers = \"add\"\nfor = \"8s\"\n";
  text += "[[step]]\nat = \"11s\"\nmembers = \"remove n1\"\nfor = \"8s\"\n";
  run::SimSystem system(1);
  const auto rows =
      good_rows(MUST(experiment::parse_experiment("spares = 1\nlength = \"21s\"\n" + text, "moves")), system);
  EXPECT_GT(rows.at(2).measured.elements.judged, 500U);
  EXPECT_GT(rows.at(3).measured.counters.judged, 500U);
  const std::vector<NodeId> owners = system.keyspace("set")->partitions.front().owners;
  EXPECT_EQ(std::set(owners.begin(), owners.end()), std::set({NodeId(2), NodeId(3), NodeId(4), NodeId(5)}));
}

}  // namespace
}  // namespace rift::chaos::sim
