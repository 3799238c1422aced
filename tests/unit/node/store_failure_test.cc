// The shard loop over a store that is full or has failed.
#include "tests/unit/node/loop_world.h"

#include "base/limits.h"
#include "wire/ap_messages.h"
#include "wire/cp_messages.h"

namespace rift::node {
namespace {

// Quorum recovery replaces the group while a full disk holds up what the old one has sent. The old
// group never went through recovery, so its generation is 0.
TEST(ShardLoop, WhatAFullDiskHoldsUpStaysThatOfTheReplicaThatSentIt) {
  LoopWorld world;
  world.host(7);
  world.store.set_exhausted(true);
  world.submit(7, "mark");
  world.submit(7, "send");
  world.executor.run();
  world.loop.remove(PartitionId(7));
  const auto& successor = world.host(7, 5);
  world.store.set_exhausted(false);
  world.executor.advance(std::chrono::milliseconds(100));
  while (world.store.finish_sync()) world.executor.run();
  EXPECT_TRUE(successor.marks.empty());
  ASSERT_EQ(world.network.sent.size(), 2U);
  EXPECT_EQ(world.network.sent[1].messages, std::vector<std::string>{"durable"});
  EXPECT_EQ(world.network.sent[1].generations, std::vector<std::uint64_t>{0});
}

// The store refuses the batch. Nothing that depends on it may leave before it is stored, and
// nothing of it may be lost.
TEST(ShardLoop, ABatchThatTheStoreHasNoRoomForWaitsWithAllThatRestsOnIt) {
  LoopWorld world;
  auto& replica = world.host(7);
  world.store.set_exhausted(true);
  world.submit(7, "send", 1);
  world.submit(7, "put", 2);
  world.submit(7, "stored", 3);
  bool is_durable = false;
  world.loop.when_durable([&] { is_durable = true; });
  world.executor.run();  // the loop goes idle instead of retrying at once
  ASSERT_EQ(world.network.sent.size(), 1u);
  EXPECT_EQ(world.network.sent[0].messages, std::vector<std::string>{"early"});
  world.submit(7, "read", 0, "7/2");
  world.submit(7, "put", 4);
  world.executor.run();
  EXPECT_TRUE(replica.found.has_value()) << "its own replicas see it";
  EXPECT_TRUE(world.replies.empty());
  EXPECT_EQ(world.store.applied(), 0u);

  world.store.set_exhausted(false);
  world.executor.advance(std::chrono::milliseconds(100));
  EXPECT_EQ(world.store.applied(), 1u);
  ASSERT_EQ(world.replies.size(), 1u);
  EXPECT_EQ(world.replies[0].response.id, RequestId(3));
  EXPECT_FALSE(is_durable);
  while (world.store.finish_sync()) world.executor.run();
  EXPECT_TRUE(is_durable);
  EXPECT_EQ(world.replies.size(), 3u);
  ASSERT_EQ(world.network.sent.size(), 2u) << "the early one left once";
  EXPECT_EQ(world.network.sent[1].messages, std::vector<std::string>{"durable"});
  EXPECT_TRUE(world.fatal.empty());
}

// The store accepts a batch as a whole or not at all. If the batch kept growing while the disk is
// full, it would never fit.
TEST(ShardLoop, ABatchThatTheStoreHasNoRoomForStaysSmall) {
  LoopWorld world;
  auto& replica = world.host(7);
  world.store.set_exhausted(true);
  world.submit(7, "put", 1, Bytes(std::string(2 * limits::mebi - 100, 'x')));
  world.executor.run();
  const NodeId peer(2);
  const std::string large(1000, 'm');
  const auto receive = [&](NodeId from, env::Lane lane, const std::string& message) {
    world.loop.receive(PartitionId(7), from, lane, Bytes(message));
  };
  receive(peer, env::Lane::data, large);
  receive(peer, env::Lane::bulk, large);
  receive(peer, env::Lane::control, large);
  receive(peer, env::Lane::data, "ack");
  world.executor.run();
  using Received = std::vector<std::pair<NodeId, std::string>>;
  EXPECT_EQ(replica.received, (Received{{peer, large}, {peer, "ack"}}));
  EXPECT_EQ(world.loop.counters().messages_dropped, 2U);

  world.submit(7, "put", 2, Bytes(large));
  world.executor.run();
  EXPECT_TRUE(world.replies.empty());
  world.submit(7, "put", 3);
  world.executor.run();
  ASSERT_EQ(world.replies.size(), 1U);
  EXPECT_EQ(world.replies[0].response.id, RequestId(3));
  EXPECT_EQ(world.replies[0].response.code, Code::overloaded);
  EXPECT_EQ(world.replies[0].response.outcome, Outcome::not_done);

  world.store.set_exhausted(false);
  world.executor.advance(std::chrono::milliseconds(100));
  EXPECT_EQ(world.store.applied(), 1U);
  receive(peer, env::Lane::data, large);
  world.executor.run();
  EXPECT_EQ(replica.received.size(), 3U);
}

TEST(ShardLoop, ABatchThatWasRefusedIsOfferedAgainAfterAWhileOnly) {
  LoopWorld world;
  world.host(7);
  world.store.set_exhausted(true);
  world.submit(7, "put", 1);
  world.executor.run();
  world.store.set_exhausted(false);
  world.submit(7, "put", 2);
  world.executor.advance(std::chrono::milliseconds(99));
  EXPECT_EQ(world.store.applied(), 0U);
  world.executor.advance(std::chrono::milliseconds(1));
  EXPECT_EQ(world.store.applied(), 1U);
}

TEST(ShardLoop, WhileTheStoreRefusesReadsAreAnsweredUnlessTheyMayTellOfWhatWaits) {
  LoopWorld world;
  world.host(7);
  world.host(8);
  world.store.set_exhausted(true);
  world.submit(7, "put", 1);
  world.executor.run();
  world.submit(7, "answer", 2);
  world.submit(8, "answer", 3);
  world.executor.run();
  ASSERT_EQ(world.replies.size(), 2U);
  EXPECT_EQ(world.replies[0].response.id, RequestId(3));
  EXPECT_EQ(world.replies[0].response.code, Code::ok);
  EXPECT_EQ(world.replies[1].response.id, RequestId(2));
  EXPECT_EQ(world.replies[1].response.code, Code::overloaded);
}

class BrokenStore final : public env::Engine {
 public:
  Result<std::optional<Bytes>> get(env::Table, ByteView) override { return std::optional<Bytes>(); }
  Result<std::vector<env::KeyValue>> scan(env::Table, const env::Range&, std::size_t, std::size_t) override {
    return std::vector<env::KeyValue>();
  }
  Result<void> apply(const env::WriteBatch&) override { return fail(Code::io, "the disk has gone"); }
  void sync(Task) override {}
  env::Pressure pressure() override { return env::Pressure::none; }
  std::unique_ptr<env::Snapshot> pin() override { return nullptr; }
};

TEST(ShardLoop, AFailedApplyEndsTheNodeAndNothingThatNeededItIsAnswered) {
  LoopWorld world;
  BrokenStore broken;
  Env env{.clock = world.executor,
          .executor = world.executor,
          .storage = broken,
          .network = world.network,
          .log = *world.log,
          .seed = 1,
          .recorder = nullptr,
          .fatal = world.env.fatal};
  ShardLoop loop(env, world.options, world);
  loop.host(PartitionId(7), std::make_unique<ObedientReplica>(PartitionId(7)));
  for (const char* what : {"put", "stored"}) {
    Request request;
    request.id = RequestId(1);
    request.partition = PartitionId(7);
    request.key = what;
    ASSERT_TRUE(loop.submit(std::move(request)));
  }
  world.executor.run();
  EXPECT_EQ(world.fatal.size(), 1u);
  EXPECT_TRUE(world.replies.empty());
}

TEST(ShardLoop, ABurstOfWritesIsSpreadOverBatchesThatFitTheDisk) {
  LoopWorld world;
  world.host(7);
  world.host(8);
  world.store.set_space({.free_bytes = 26 * limits::mebi, .reserve_bytes = 24 * limits::mebi});
  Rng random(1);
  for (std::uint32_t i = 0; i < 40; ++i) world.submit(7 + i % 2, "now", 0, std::string(random.below(1'000'000), 'v'));
  world.executor.run();
  EXPECT_EQ(world.store.size(env::Table::state_cp), 40U);
  EXPECT_LE(world.store.largest_batch(), 5 * limits::mebi);
}

// The other nodes have space and keep writing. This node must stop accepting their data while votes
// and deletes still fit on its disk.
TEST(ShardLoop, ADiskWithNothingLeftTakesNoMoreDataFromPeers) {
  LoopWorld world;
  auto& replica = world.host(7);
  world.store.set_pressure(env::Pressure::disk_full);
  const NodeId peer(2);
  const auto takes = [&](std::uint64_t free_bytes, const wire::CpMessage& message) {
    world.store.set_space({.free_bytes = free_bytes, .reserve_bytes = 100 * limits::mebi});
    const std::size_t before = replica.received.size();
    world.loop.receive(PartitionId(7), peer, env::Lane::data, wire::encode_message(message));
    world.executor.run();
    return replica.received.size() > before;
  };
  const auto append = [](std::size_t bytes) {
    return wire::CpMessage(raft::Append{
        .term = Term(1),
        .prev_index = LogIndex(1),
        .prev_term = Term(1),
        .commit = LogIndex(1),
        .entries = {
            {.term = Term(1), .index = LogIndex(2), .log_time = {}, .payload = Bytes(std::string(bytes, 'm'))}}});
  };
  EXPECT_TRUE(takes(8 * limits::mebi, append(limits::mebi)));
  EXPECT_FALSE(takes(4 * limits::mebi, append(limits::mebi)));
  EXPECT_TRUE(takes(4 * limits::mebi, append(1000)));
  EXPECT_FALSE(takes(3 * limits::mebi, append(1000)));
  EXPECT_TRUE(takes(limits::mebi, raft::AppendAck{.term = Term(1), .accepted = true, .match = LogIndex(1)}))
      << "a leader that heard none could commit nothing, nor hand over";
}

// An ap replica itself refuses what has no room. Its answer tells the sender to go on with the
// deletes, which free space. Without an answer, the sender would repeat the same values for ever.
TEST(ShardLoop, ADiskWithNothingLeftLeavesCopiesToTheirReplica) {
  LoopWorld world;
  auto& replica = world.host(7);
  world.store.set_pressure(env::Pressure::disk_full);
  world.store.set_space({.free_bytes = limits::mebi, .reserve_bytes = 100 * limits::mebi});
  causal::Envelope deleted;
  deleted.kind = causal::Kind::tombstone;
  causal::Envelope value;
  value.payload = Bytes(std::string(100 * limits::kibi, 'v'));
  for (const wire::ApMessage& message : std::vector<wire::ApMessage>{
           wire::Store{.token = 1, .reason = wire::StoreReason::hint, .key = "k", .envelope = deleted},
           wire::Store{.token = 2, .reason = wire::StoreReason::hint, .key = "k", .envelope = value},
           wire::FetchReply{.token = 3, .found = true, .envelope = value}}) {
    const std::size_t before = replica.received.size();
    world.loop.receive(PartitionId(7), NodeId(2), env::Lane::data, wire::encode_message(message));
    world.executor.run();
    EXPECT_EQ(replica.received.size(), before + 1) << "message " << message.index();
  }
}

}  // namespace
}  // namespace rift::node
