// Overlapping faults in the simulator. tests/unit/chaos_live has the same rule for the proxies.
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::run {
namespace {

class Overlap : public testing::Test {
 protected:
  Overlap() {
    const auto plan = MUST(experiment::parse_experiment("nodes = 3\nclocks_apart = \"0s\"", "overlap"));
    MUST(system_.set_up(plan));
    system_.zero_clock();
  }
  std::chrono::milliseconds clock_offset() {
    return system_.cluster().node(node_).executor().now().wall -
           system_.cluster().node(NodeId(1)).executor().now().wall;
  }
  void pass(Duration time) { system_.run_until(system_.now() + time); }

  const NodeId node_{3};
  SimSystem system_{1};
};

TEST_F(Overlap, TheLargestClockJumpAppliesAndSurvivesAKill) {
  MUST(system_.begin(1, fault::StepClock{{node_}, std::chrono::seconds(60)}));
  MUST(system_.begin(2, fault::StepClock{{node_}, std::chrono::seconds(-5)}));
  EXPECT_EQ(clock_offset(), std::chrono::seconds(60));
  MUST(system_.begin(3, fault::Kill{{node_}}));
  MUST(system_.end(3));
  EXPECT_EQ(clock_offset(), std::chrono::seconds(60));
  MUST(system_.end(1));
  EXPECT_EQ(clock_offset(), std::chrono::seconds(-5));
  MUST(system_.end(2));
  EXPECT_EQ(clock_offset(), std::chrono::seconds(0));
}

TEST_F(Overlap, ADiskStaysFullUntilItsLastFaultEnds) {
  for (const fault::FaultId id : {1U, 2U}) MUST(system_.begin(id, fault::Disk{{node_}, fault::DiskTrouble::full}));
  MUST(system_.end(1));
  EXPECT_EQ(system_.cluster().node(node_).disk().pressure(), env::Pressure::disk_full);
  MUST(system_.end(2));
  EXPECT_EQ(system_.cluster().node(node_).disk().pressure(), env::Pressure::none);
}

TEST_F(Overlap, AGarbleOutlastsAShorterOne) {
  for (const fault::FaultId id : {1U, 2U}) MUST(system_.begin(id, fault::Garble{.repeat = 0.5}));
  MUST(system_.end(1));
  pass(std::chrono::seconds(1));
  EXPECT_GT(MUST(system_.end(2)).proofs.front().count, 0U);
}

TEST_F(Overlap, ARollingRestartLeavesOutAStoppedNode) {
  MUST(system_.begin(1, fault::Restart{{NodeId(1), node_}}));
  MUST(system_.begin(2, fault::Kill{{node_}}));
  pass(std::chrono::seconds(10));
  EXPECT_EQ(MUST(system_.end(1)).proofs.front().count, 1U);
  EXPECT_EQ(system_.running(), (fault::Nodes{NodeId(1), NodeId(2)}));
}

}  // namespace
}  // namespace rift::chaos::run
