#include "node/map/map_follower.h"

#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"
#include "tests/unit/node/loop_world.h"

namespace rift::node {
namespace {

using std::chrono::milliseconds;

struct Follower : LoopWorld {
  Follower() { map.adopt(with_epoch(5)); }
  static topology::Catalog with_epoch(std::uint64_t epoch) {
    topology::Catalog catalog;
    catalog.epoch = MapEpoch(epoch);
    for (const NodeId node : {n1, n2, n3}) catalog.members[node].node = node;
    return catalog;
  }
  MapFollower map{env, options, loop};
};

TEST(MapFollower, PullsFromThePeerWithTheNewestMapIfTheLogDoesNotBringIt) {
  Follower f;
  f.host(topology::system_partition.value()).leader = n2;
  f.map.note_epoch(n2, MapEpoch(5));
  f.executor.pause(milliseconds(500));
  EXPECT_EQ(f.map.next_pull(), std::nullopt);
  f.map.note_epoch(n2, MapEpoch(7));
  f.map.note_epoch(n3, MapEpoch(6));
  EXPECT_EQ(f.map.next_pull(), std::nullopt) << "the log may still bring it";
  f.executor.pause(milliseconds(500));
  EXPECT_EQ(f.map.next_pull(), n2);
  EXPECT_EQ(f.map.next_pull(), std::nullopt) << "asked a moment ago";
}

TEST(MapFollower, PullsEachMapAtOnceWithoutALeaderOfSystem) {
  Follower f;
  f.executor.pause(milliseconds(500));
  for (const std::uint64_t epoch : {6U, 7U}) {
    f.map.note_epoch(n2, MapEpoch(epoch));
    EXPECT_EQ(f.map.next_pull(), n2);
    EXPECT_EQ(f.map.next_pull(), std::nullopt) << "asked a moment ago";
    f.map.adopt(Follower::with_epoch(epoch));
  }
}

// n2 has the newest map. The cut lets its frames through, but no request for the map.
TEST(MapFollower, PullsAnOlderMapIfTheNewestIsOutOfReach) {
  Follower f;
  f.map.note_epoch(n2, MapEpoch(7));
  f.map.set_view({.catalog = f.map.catalog(), .self = n1, .reachable = {n1, n3}});
  f.map.note_epoch(n3, MapEpoch(6));
  f.map.note_epoch(n2, MapEpoch(7));
  f.executor.pause(milliseconds(500));
  EXPECT_EQ(f.map.next_pull(), n3);
}

TEST(MapFollower, KnowsWhoLacksAMap) {
  Follower f;
  f.map.set_durable(MapEpoch(5));
  f.map.note_epoch(n2, MapEpoch(6));
  EXPECT_FALSE(f.map.lacks(n2, Follower::with_epoch(6)));
  EXPECT_TRUE(f.map.lacks(n3, Follower::with_epoch(6)));
  EXPECT_TRUE(f.map.lacks(n1, Follower::with_epoch(6)));
  EXPECT_FALSE(f.map.lacks(n1, Follower::with_epoch(5)));
}

}  // namespace
}  // namespace rift::node
