// Tests the administrator of the storms: what it repeats must not undo what came after.
#include "chaos/sim/administrator.h"

#include <optional>

#include <gtest/gtest.h>

#include "base/assert.h"

namespace rift::chaos::sim {
namespace {

using std::chrono::seconds;

class AdministratorOfThree : public ::testing::Test {
 protected:
  AdministratorOfThree() { MUST(cluster_.found()); }
  bool has_succeeded() {
    return cluster_.wait([this] { return administrator_.open_count() == 0; }, seconds(20));
  }

  World world_{7};
  Cluster cluster_{world_, {.nodes = 3, .network = {}, .disk = {}}};
  std::vector<NodeId> may_be_asked_{NodeId(1), NodeId(2), NodeId(3)};
  Administrator administrator_{cluster_, [this] { return may_be_asked_; }};
};

// A paused node receives the request to drop the keyspace. Another one carries it out, and the
// keyspace is created again before the first one wakes up.
TEST_F(AdministratorOfThree, ADropThatWaitedInAPausedNodeSparesTheNextKeyspace) {
  const topology::KeyspaceSpec spec{.name = "reborn", .mode = Mode::ap, .copies = 3, .partitions = 1};
  MUST(cluster_.create_keyspace(spec));
  const auto drop = [](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.drop_keyspace("reborn", [done = std::move(done)](Result<topology::Catalog> result) {
      if (!result && result.error().code == Code::unknown_keyspace) result = topology::Catalog();
      done(std::move(result));
    });
  };
  cluster_.node(NodeId(1)).pause(seconds(60));
  may_be_asked_ = {NodeId(1)};
  administrator_.change(drop, {});
  may_be_asked_ = {NodeId(2)};
  ASSERT_TRUE(has_succeeded());
  ASSERT_FALSE(cluster_.keyspace("reborn"));
  administrator_.change(
      [spec](Admin& admin, Admin::Done<topology::Catalog> done) { admin.create_keyspace(spec, std::move(done)); }, {});
  ASSERT_TRUE(has_succeeded());
  ASSERT_TRUE(cluster_.keyspace("reborn"));
  world_.run_for(seconds(70));
  EXPECT_TRUE(cluster_.keyspace("reborn"));
}

// A node that is cut off goes on trying to drop the keyspace. When the network heals, the keyspace
// that the administrator meant is gone, and another one has its name. At some moments, the heal
// loses the node's request instead. So the test tries several, and one must reach the new keyspace.
TEST_F(AdministratorOfThree, ADropThatWaitedBehindACutSparesTheNextKeyspace) {
  const topology::KeyspaceSpec spec{.name = "reborn", .mode = Mode::cp, .copies = 3, .partitions = 1};
  MUST(cluster_.create_keyspace(spec));
  const NodeId alone(1);
  bool has_met_next_keyspace = false;
  for (const int heal_after_ms : {0, 300, 600, 900, 1200}) {
    world_.run_for(seconds(5));  // every node has the newest map
    for (const NodeId other : {NodeId(2), NodeId(3)}) {
      cluster_.network().cut(alone, other);
      cluster_.network().cut(other, alone);
    }
    std::optional<Result<topology::Catalog>> late;
    std::optional<Result<topology::Catalog>> created;
    world_.run_for(seconds(3));  // the others have a leader of `_system`
    cluster_.node(alone).admin().drop_keyspace("reborn", [&](auto result) { late = std::move(result); });
    Admin& admin = cluster_.node(NodeId(2)).admin();
    admin.drop_keyspace("reborn",
                        [&](auto) { admin.create_keyspace(spec, [&](auto again) { created = std::move(again); }); });
    ASSERT_TRUE(cluster_.wait([&] { return created.has_value(); }, seconds(20)));
    ASSERT_TRUE(created->has_value());
    world_.run_for(std::chrono::milliseconds(heal_after_ms));
    cluster_.heal();
    ASSERT_TRUE(cluster_.wait([&] { return late.has_value(); }, seconds(20)));
    ASSERT_FALSE(late->has_value());
    ASSERT_TRUE(cluster_.keyspace("reborn"));
    if (late->error().detail.find("dropped and created again") != std::string::npos) has_met_next_keyspace = true;
  }
  EXPECT_TRUE(has_met_next_keyspace);
}

TEST_F(AdministratorOfThree, ANodeThatDoesNotRunYetIsAnOpenRequest) {
  cluster_.node(NodeId(3)).wipe();
  administrator_.replace(NodeId(3), {});
  EXPECT_EQ(administrator_.open_count(), 1U);
  world_.run_for(seconds(1));
  EXPECT_EQ(administrator_.open_count(), 1U);
  MUST(cluster_.restart(NodeId(3)));
  EXPECT_TRUE(has_succeeded());
}

// The node is paused for longer than the administrator waits for an answer, and then carries out
// every request to join that has arrived meanwhile.
TEST_F(AdministratorOfThree, AJoinThatIsRepeatedEndsOnce) {
  cluster_.node(NodeId(3)).wipe();
  MUST(cluster_.restart(NodeId(3)));
  world_.run_for(seconds(1));
  may_be_asked_ = {NodeId(1), NodeId(2)};
  int ends = 0;
  cluster_.node(NodeId(3)).pause(seconds(10));
  administrator_.replace(NodeId(3), [&ends] { ++ends; });
  world_.run_for(seconds(20));
  EXPECT_EQ(ends, 1);
  EXPECT_EQ(administrator_.open_count(), 0U);
}

}  // namespace
}  // namespace rift::chaos::sim
