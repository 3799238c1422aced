// Before a node stops in an orderly way, it transfers the leadership of its groups.
#include <gmock/gmock.h>

#include "group.h"

namespace rift::cp {
namespace {

using kit::put;

// Returns the leader, when all replicas have applied a write.
NodeId settle(Group& group) {
  const NodeId leader = group.elect();
  group.write(put("k", "v"));
  group.expect_convergence();
  return leader;
}

void leave(Group& group, NodeId node) {
  group.at(node).round([](Replica& replica, Turn& turn) { static_cast<CpReplica&>(replica).hand_over(turn); });
}

// The node has no other work in flight. It must not stop before the request to take over has left
// and the successor leads.
TEST(CpLeaving, AHandoverIsPendingUntilItIsOver) {
  Group group;
  const NodeId leader = settle(group);
  ASSERT_EQ(group.replica(leader).status().pending, 0U);
  leave(group, leader);
  EXPECT_EQ(group.replica(leader).status().pending, 1U);
  ASSERT_TRUE(group.run_until([&] { return group.replica(leader).status().pending == 0; }, 400ms));
  EXPECT_FALSE(group.replica(leader).is_leader());
}

// The first successor becomes unreachable before it can take over. The leader must ask the other
// follower: as long as it sends heartbeats, no follower campaigns by itself.
TEST(CpLeaving, AnotherPeerIsAskedWhenTheFirstDoesNotTakeOver) {
  Group group;
  const NodeId leader = settle(group);
  leave(group, leader);
  // Both followers have the same log, so the first one in order is asked.
  const NodeId asked = group.others(leader).front();
  group.isolate(asked);
  const NodeId other = group.others(leader).back();
  EXPECT_TRUE(group.run_until([&] { return group.replica(other).is_leader(); }, 1s));
  EXPECT_EQ(group.replica(leader).status().pending, 0U);
}

// A group of one has no successor, so its node may stop at once.
TEST(CpLeaving, AGroupOfOneDoesNotWait) {
  kit::ReplicaCluster::Options one;
  one.nodes = 1;
  Group group(one);
  const NodeId node = group.elect();
  leave(group, node);
  EXPECT_EQ(group.replica(node).status().pending, 0U);
  EXPECT_TRUE(group.replica(node).is_leader());
}

// Publishes a map that replaces `node` in the partition by a node that does not exist yet.
void leave_out(Group& group, NodeId node) {
  topology::Catalog catalog = group.catalog();
  catalog.epoch = MapEpoch(catalog.epoch.value() + 1);
  for (NodeId& owner : catalog.keyspaces.at("k").partitions.front().owners) {
    if (owner == node) owner = NodeId(9);
  }
  group.at(node).observe(kit::view_of(catalog, node, group.all()));
}

// Shows the node `at` a map in which the disk of `node` was replaced. The node with that id is now
// empty, and the group must remove the old voter.
void replace_disk(Group& group, NodeId node, NodeId at) {
  topology::Catalog catalog = group.catalog();
  catalog.epoch = MapEpoch(catalog.epoch.value() + 1);
  catalog.keyspaces.at("k").partitions.front().evicted = {node};
  group.at(at).observe(kit::view_of(catalog, at, group.all()));
}

// Once the map says that the old voter has left, the new disk creates a replica without any memory
// of earlier votes. If the group still counted the old voter, that would be a second vote. A leader
// that is transferring its leadership changes no members, so it must not report a departure either.
TEST(CpLeaving, OnlyWhoTheGroupHasLetGoIsSaidToHaveLeft) {
  Group group;
  const NodeId leader = group.elect();
  const NodeId replaced = group.follower_of(leader);
  group.write(put("k", "v"));
  group.expect_convergence();
  leave(group, leader);
  replace_disk(group, replaced, leader);
  CpReplica& replica = group.replica(leader);
  ASSERT_TRUE(replica.is_leader());
  EXPECT_TRUE(replica.departed(group.at(leader).now().steady).empty());

  const auto next_leader = [&] { return group.with_role(ReplicaRole::leader).value_or(leader) != leader; };
  group.isolate(replaced);
  ASSERT_TRUE(group.run_until(next_leader, 5s));
  const NodeId successor = *group.with_role(ReplicaRole::leader);
  replace_disk(group, replaced, successor);
  const auto departed = [&] { return group.replica(successor).departed(group.at(successor).now().steady); };
  ASSERT_TRUE(group.run_until([&] { return departed() == std::vector{replaced}; }, 5s));
  EXPECT_EQ(group.replica(successor).status().voters.size(), 2U);
}

// The map leaves the leader out. It keeps leading until a replacement has caught up, which may take
// minutes. Meanwhile it must not request wake-ups in the past, which would keep the thread busy.
TEST(CpLeaving, ALeaderThatTheMapLeavesOutRests) {
  Group group;
  const NodeId leader = group.elect();
  leave_out(group, leader);
  for (int i = 0; i < 3; ++i) group.at(leader).tick();
  ASSERT_TRUE(group.at(leader).next_wake().has_value());
  EXPECT_GT(*group.at(leader).next_wake(), group.at(leader).now().steady);
}

// A recovering replica stays silent, but it must still ask whether the group has removed it, and
// accept the answer.
TEST(CpLeaving, AForgetfulReplicaThatNobodyWantsIsLetGo) {
  Group group;
  const NodeId leader = group.elect();
  const NodeId gone = group.follower_of(leader);
  group.at(gone).crash(kit::TurnHarness::Crash::kill);
  env::WriteBatch mark;
  put_recovering(group.partition(), mark);
  for (std::size_t i = 0; i < mark.size(); ++i)
    group.at(gone).store().poke(mark.at(i).table, mark.at(i).key, mark.value_at(i));
  MUST(group.restart(gone));
  leave_out(group, gone);
  group.at(gone).take_sent();
  group.at(gone).advance(2s);
  EXPECT_LT(group.at(gone).rounds(), 100U);
  bool asked = false;
  for (const Outgoing& out : group.at(gone).take_sent())
    asked = asked || std::holds_alternative<wire::RemovalQuery>(MUST(wire::decode<wire::CpMessage>(out.message)));
  EXPECT_TRUE(asked);
  ASSERT_FALSE(group.replica(gone).was_removed());
  const wire::RemovalReply answer{.epoch = MapEpoch(group.catalog().epoch.value() + 1), .commit = LogIndex(99)};
  group.at(gone).receive(leader, env::Lane::control, wire::encode_message(answer));
  EXPECT_TRUE(group.replica(gone).was_removed());
}

// The replica has the entry that removes it, but its leader was removed too, and left before it
// could say that the entry is committed. The next leader sends nothing to who is no member.
TEST(CpLeaving, WhoNeverHeardThatItsRemovalIsCommittedIsLetGo) {
  Group group;
  const NodeId leader = settle(group);
  const NodeId gone = group.follower_of(leader);
  const auto status = group.replica(gone).status();
  const Term term = group.replica(leader).status().term;
  raft::Append append{
      .term = term, .prev_index = status.last, .prev_term = term, .commit = status.commit, .entries = {}};
  raft::Config without{.voters = group.others(gone), .outgoing = group.all(), .learners = {}};
  const LogIndex then = next(next(status.last));
  for (const LogIndex index : {next(status.last), then}) {
    append.entries.push_back({.term = term,
                              .index = index,
                              .kind = raft::EntryKind::config,
                              .log_time = {},
                              .payload = raft::encode(without)});
    without.outgoing = {};
  }
  group.at(gone).receive(leader, env::Lane::data, wire::encode_message(std::move(append)));
  ASSERT_EQ(group.replica(gone).status().last, then);
  leave_out(group, gone);
  ASSERT_FALSE(group.replica(gone).was_removed());
  const wire::RemovalReply answer{.epoch = MapEpoch(group.catalog().epoch.value() + 1), .commit = then};
  group.at(gone).receive(leader, env::Lane::control, wire::encode_message(answer));
  EXPECT_TRUE(group.replica(gone).was_removed());
}

// n3 has a configuration that was never committed, above that which removes it. And the map names
// an owner that is not there yet, while the leader is a node that the map leaves out too.
TEST(CpLeaving, WhoAsksHearsHowFarTheGroupHasCommitted) {
  Group group;
  const NodeId leader = settle(group);
  const NodeId gone = group.follower_of(leader);
  group.at(gone).take_sent();
  topology::Catalog catalog = group.catalog();
  catalog.epoch = MapEpoch(catalog.epoch.value() + 1);
  catalog.keyspaces.at("k").partitions.front().owners = {NodeId(9)};
  group.at(gone).observe(kit::view_of(catalog, gone, group.all()));
  group.at(gone).advance(2s);
  std::vector<NodeId> asked;
  for (const Outgoing& out : group.at(gone).take_sent()) {
    if (std::holds_alternative<wire::RemovalQuery>(MUST(wire::decode<wire::CpMessage>(out.message))))
      asked.push_back(out.to);
  }
  EXPECT_THAT(asked, testing::Contains(leader));

  group.at(leader).take_sent();
  group.at(leader).receive(NodeId(8), env::Lane::control,
                           wire::encode_message(wire::RemovalQuery{.epoch = group.catalog().epoch}));
  std::vector<LogIndex> answers;
  for (const Outgoing& out : group.at(leader).take_sent()) {
    const auto message = MUST(wire::decode<wire::CpMessage>(out.message));
    if (const auto* answer = std::get_if<wire::RemovalReply>(&message)) answers.push_back(answer->commit);
  }
  const LogIndex commit = group.replica(leader).status().commit;
  EXPECT_THAT(answers, testing::ElementsAre(commit));
  EXPECT_TRUE(group.run_until([&] { return group.replica(leader).status().commit > commit; })) << "an empty entry";
}

// The replica is told that a later configuration has removed it. Before it is deleted, an append
// brings an even later configuration that adds it again, so it must stay.
TEST(CpLeaving, ALeaveIsWithdrawnByALaterConfiguration) {
  Group group;
  const NodeId leader = settle(group);
  const NodeId gone = group.follower_of(leader);
  const auto status = group.replica(gone).status();
  leave_out(group, gone);
  const LogIndex then = next(status.last);
  const wire::RemovalReply answer{.epoch = MapEpoch(group.catalog().epoch.value() + 1), .commit = then};
  group.at(gone).receive(leader, env::Lane::control, wire::encode_message(answer));
  ASSERT_TRUE(group.replica(gone).was_removed());
  const Term term = group.replica(leader).status().term;
  raft::Append append{
      .term = term, .prev_index = status.last, .prev_term = term, .commit = status.commit, .entries = {}};
  const raft::Config same{.voters = group.all(), .outgoing = {}, .learners = {}};
  for (const LogIndex index : {then, next(then)}) {
    append.entries.push_back({.term = term,
                              .index = index,
                              .kind = index == then ? raft::EntryKind::noop : raft::EntryKind::config,
                              .log_time = {},
                              .payload = index == then ? Bytes() : raft::encode(same)});
  }
  group.at(gone).receive(leader, env::Lane::data, wire::encode_message(std::move(append)));
  ASSERT_EQ(group.replica(gone).status().last, next(then));
  EXPECT_FALSE(group.replica(gone).was_removed());
}

}  // namespace
}  // namespace rift::cp
