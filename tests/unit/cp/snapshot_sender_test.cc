// SnapshotSender alone: which peers wait for a snapshot, and which state is new enough for each.
#include "cp/snapshot/snapshot_sender.h"

#include "group.h"

namespace rift::cp {
namespace {

using kit::put;

constexpr NodeId peer{7};

class Sender : public ::testing::Test {
 protected:
  void SetUp() override {
    leader = group.elect();
    for (int i = 0; i < 10; ++i) group.write(put("k", "v"));
    group.expect_convergence();
    stored = group.replica(leader).applied().index;
  }
  bool start(const SnapshotSender::Want& want) {
    std::shared_ptr<env::Snapshot> view = group.at(leader).store().pin();
    return MUST(sender.start(want, group.partition(), std::move(view), ++id, now));
  }

  Group group;
  NodeId leader;
  LogIndex stored;
  SnapshotSender sender{SnapshotLimits{}};
  std::uint64_t id = 0;
  Time now{std::chrono::seconds(1000)};
};

// The peer was removed and added again. Its earlier request must not count: an older state would
// bring back configurations in which the peer had a vote.
TEST_F(Sender, AWaitingPeerNeedsWhatItNeededLast) {
  sender.want({.peer = peer});
  sender.want({.peer = peer, .at_least = next(stored)});
  sender.want({.peer = peer});
  ASSERT_EQ(sender.waiting().size(), 1U);
  EXPECT_FALSE(start(sender.waiting().front()));
  sender.keep_only({NodeId(1), NodeId(2)});
  EXPECT_TRUE(sender.waiting().empty());
}

// The peer repeats a request from before it was removed and added again.
TEST_F(Sender, ThePeersOwnRequestDoesNotMakeAnOlderStateDo) {
  sender.want({.peer = peer, .at_least = next(stored)});
  sender.want({.peer = peer, .request_id = 5, .at_least = LogIndex(1)});
  ASSERT_EQ(sender.waiting().size(), 1U);
  const SnapshotSender::Want want = sender.waiting().front();
  EXPECT_EQ(want.request_id, 5U);
  EXPECT_FALSE(start(want));
}

TEST_F(Sender, ARepeatedRequestForTheStateOnItsWayDoesNotWaitForAnother) {
  sender.want({.peer = peer, .at_least = stored});
  sender.want({.peer = peer, .request_id = 5, .at_least = LogIndex(1)});
  const SnapshotSender::Want want = sender.waiting().front();
  ASSERT_TRUE(start(want));
  sender.want({.peer = peer, .request_id = 5, .at_least = LogIndex(1)});
  EXPECT_TRUE(sender.waiting().empty());
}

TEST_F(Sender, AStateOnItsWayIsTooOldForWhoCameBackSince) {
  sender.want({.peer = peer});
  ASSERT_TRUE(start(sender.waiting().front()));
  sender.want({.peer = peer, .at_least = stored});
  EXPECT_FALSE(sender.is_too_old());
  sender.want({.peer = NodeId(8), .at_least = next(stored)});
  EXPECT_FALSE(sender.is_too_old());
  sender.want({.peer = peer, .at_least = next(stored)});
  EXPECT_TRUE(sender.is_too_old());
}

// The receiver acknowledges each chunk at once, so only the pace limits the sender.
TEST_F(Sender, SendsOneChunkPerIntervalOrTwiceTheGrowthOfTheLog) {
  for (int i = 0; i < 200; ++i) group.write(put("key" + std::to_string(i), std::string(50, 'x')));
  const SnapshotLimits limits{.chunk_bytes = 200, .unsynced_bytes_max = 500};
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Rng rng(seed);
    sender = SnapshotSender(limits);
    sender.want({.peer = peer});
    ASSERT_TRUE(start(sender.waiting().front()));
    sender.pull(peer, {.id = id, .number = 1, .durable = true}, now);
    for (bool is_over = false; !is_over; now += limits.chunk_interval) {
      const std::size_t growth = rng.chance(0.5) ? 0 : rng.below(limits.burst_bytes_max());
      sender.log_grew(growth);
      std::size_t sent = 0, chunks = 0;
      while (const auto chunk = MUST(sender.next_chunk(now))) {
        for (const auto& record : chunk->records) sent += record.key.size() + record.value.size();
        ++chunks;
        is_over = chunk->last;
        sender.pull(peer, {.id = id, .number = chunk->number + 1, .durable = true}, now);
      }
      const std::size_t due = std::min(2 * growth, limits.burst_bytes_max());
      ASSERT_GE(chunks, 1U) << seed;
      ASSERT_TRUE(chunks == 1 || sent < due + limits.chunk_bytes) << seed << ": " << sent << " for " << growth;
      ASSERT_TRUE(is_over || sent + limits.chunk_bytes >= due) << seed << ": " << sent << " for " << growth;
    }
  }
}

// An older receiver reports neither what is on its disk nor that it repeats a request, and drops
// chunks that it has not requested.
TEST_F(Sender, AnOlderNodeGetsEachChunkWhenItAsksForIt) {
  for (int i = 0; i < 50; ++i) group.write(put("key" + std::to_string(i), std::string(50, 'x')));
  const SnapshotLimits limits{.chunk_bytes = 200, .unsynced_bytes_max = 200};
  sender = SnapshotSender(limits);
  sender.want({.peer = peer});
  ASSERT_TRUE(start(sender.waiting().front()));
  const auto ask = [&](std::uint64_t number) {
    now += 1ms;
    sender.pull(peer, {.id = id, .number = number}, now);
    auto chunk = MUST(sender.next_chunk(now));
    now += 1ms;
    EXPECT_FALSE(MUST(sender.next_chunk(now))) << "more than it has asked for, at " << number;
    return chunk;
  };
  std::uint64_t number = 1;
  std::optional<wire::SnapshotChunk> chunk;
  do {
    chunk = ask(number);
    ASSERT_TRUE(chunk) << number;
    ASSERT_EQ(chunk->number, number);
    if (number == 10) {  // the chunk was lost
      EXPECT_FALSE(ask(number)) << "it may be on its way";
      now += 2s;
      EXPECT_EQ(ask(number), chunk);
    }
    ++number;
  } while (!chunk->last);
  EXPECT_GT(number * limits.chunk_bytes, 2 * limits.ahead_bytes_max());
}

// The sender repeats an offer until the peer answers. When the peer leaves the group, the offer
// must end, or the next node with this id would receive it.
TEST(SenderStory, WhatIsOnItsWayToWhoLeavesIsLetGo) {
  CpReplica::Options options;
  options.compaction.entries_max = 16;
  options.compaction.patience = 1;
  options.spread_after = std::chrono::hours(1);
  Group group({}, options);
  const NodeId away = group.follower_of(group.elect());
  group.crash(away, kit::TurnHarness::Crash::kill);
  for (int i = 0; i < 60; ++i) ASSERT_EQ(group.write(put("k", "v")).outcome, Outcome::done);
  std::size_t offers = 0;
  group.set_filter([&](NodeId from, const Outgoing& out) {
    const auto message = wire::decode<wire::CpMessage>(out.message);
    offers += std::holds_alternative<wire::SnapshotOffer>(*message) ? 1 : 0;
    return from == away && std::holds_alternative<wire::SnapshotPull>(*message);
  });
  MUST(group.restart(away));
  ASSERT_TRUE(group.run_until([&] { return offers > 1; }));
  const NodeId leader = *group.with_role(ReplicaRole::leader);
  topology::Catalog catalog = group.catalog();
  catalog.epoch = MapEpoch(catalog.epoch.value() + 1);
  catalog.keyspaces.at("k").partitions.front().evicted = {away};
  group.at(leader).observe(kit::view_of(catalog, leader, group.all()));
  const auto is_out = [&] { return !group.replica(leader).departed(group.at(leader).now().steady).empty(); };
  ASSERT_TRUE(group.run_until(is_out, 5s));
  offers = 0;
  group.run_for(3s);
  EXPECT_EQ(offers, 0U);
}

// A node of an earlier release drops offers that contain the newer field `bytes`, and does not
// answer. So every second offer omits it.
TEST_F(Sender, EachSecondOfferIsOneThatAnOlderNodeCanRead) {
  sender.want({.peer = peer});
  ASSERT_TRUE(start(sender.waiting().front()));
  std::vector<bool> tells_size;
  for (int i = 0; i < 4; ++i) {
    const auto offer = sender.offer_due(Term(1), now);
    ASSERT_TRUE(offer.has_value());
    tells_size.push_back(offer->bytes > 0);
    now += SnapshotLimits{}.repeat;
  }
  EXPECT_EQ(tells_size, (std::vector<bool>{true, false, true, false}));
}

}  // namespace
}  // namespace rift::cp
