#include "chaos/fault/active_faults.h"

#include <gtest/gtest.h>

namespace rift::chaos::fault {
namespace {

using std::chrono::milliseconds;

TEST(ActiveFaults, GiveALinkTheStrongestFaultOfEachKind) {
  const Link link{NodeId(1), NodeId(2)};
  ActiveFaults active;
  active.add(1, Delay{{link}, milliseconds(150), milliseconds(1)});
  active.add(2, Delay{{link}, milliseconds(5), milliseconds(3)});
  active.add(3, Loss{{link}, 0.1});
  active.add(4, Loss{{link}, 0.2});
  active.add(5, Limit{{link}, 2000});
  active.add(6, Limit{{link}, 5000});
  LinkCondition expected{.delay = milliseconds(150), .jitter = milliseconds(3), .loss = 0.2, .bytes_per_second = 2000};
  EXPECT_EQ(active.of(link), expected);
  EXPECT_EQ(active.of(Link{link.to, link.from}), LinkCondition());
  for (const FaultId id : {1U, 4U, 5U}) active.remove(id);
  expected = {.delay = milliseconds(5), .jitter = milliseconds(3), .loss = 0.1, .bytes_per_second = 5000};
  EXPECT_EQ(active.of(link), expected);
}

TEST(ActiveFaults, GiveANodeTheStrongestFaultOfEachKind) {
  const NodeId node(3);
  ActiveFaults active;
  active.add(1, StepClock{{node}, milliseconds(-900)});
  active.add(2, StepClock{{node}, milliseconds(40)});
  active.add(3, Disk{{node}, DiskTrouble::slow, milliseconds(500)});
  active.add(4, Disk{{node}, DiskTrouble::slow, milliseconds(20)});
  active.add(5, Disk{{node}, DiskTrouble::full});
  active.add(6, Pause{{node}});
  const NodeCondition all{
      .is_stopped = true, .clock_offset = milliseconds(-900), .is_disk_full = true, .sync_delay = milliseconds(500)};
  EXPECT_EQ(active.of(node), all);
  EXPECT_EQ(active.of(NodeId(1)), NodeCondition());
  for (const FaultId id : {1U, 3U, 5U, 6U}) active.remove(id);
  const NodeCondition left{.clock_offset = milliseconds(40), .sync_delay = milliseconds(20)};
  EXPECT_EQ(active.of(node), left);
}

TEST(ActiveFaults, KeepALinkCutUntilItsLastCutEnds) {
  const Nodes nodes = {NodeId(1), NodeId(2), NodeId(3)};
  ActiveFaults active;
  active.add(1, Cut{{{NodeId(1)}, {NodeId(2), NodeId(3)}}});
  active.add(2, Cut{{{NodeId(2)}, {NodeId(1), NodeId(3)}}});
  EXPECT_EQ(active.majority_side(nodes), Nodes());
  active.remove(1);
  EXPECT_TRUE(active.of(Link{NodeId(1), NodeId(2)}).is_cut);
  EXPECT_EQ(active.majority_side(nodes), (Nodes{NodeId(1), NodeId(3)}));
  active.remove(2);
  EXPECT_EQ(active.majority_side(nodes), nodes);
}

}  // namespace
}  // namespace rift::chaos::fault
