// Hinted handoff: what is sent to a replica that is back, how fast, and when it is sent again.
#include "ap/hints/hint_delivery.h"

#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;

TEST(ApHints, DeliveryStartsSoonAfterTheOwnerIsSeenAgainAndConverges) {
  ApCluster c(5);
  c.split(nodes_of({1, 2}), nodes_of({3, 4, 5}));
  for (int i = 0; i < 300; ++i)
    c.call(NodeId(1 + static_cast<std::uint32_t>(i) % 5), put(key(i % 100), std::to_string(i)));
  EXPECT_FALSE(c.converged());
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(milliseconds(400)));
}

TEST(ApHints, NothingIsSentIntoADeadLinkAndTheHeapRests) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "v"));
  c.run_for(seconds(3));
  const auto rounds = c.at(1).rounds();
  c.run_for(seconds(60));
  EXPECT_EQ(c.at(1).rounds(), rounds) << "an idle replica is not woken";
}

TEST(ApHints, T26AFlappingOwnerStillGetsThere) {
  ApCluster c(3, 5);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 2000; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(50));
  ASSERT_EQ(c.hints(1), 2000U);
  bool rested = false;
  for (int flap = 0; flap < 200 && !rested; ++flap) {
    c.heal_and_see();
    c.run_for(milliseconds(120));
    rested = c.rested();
    c.split(nodes_of({1, 2}), nodes_of({3}));
    c.run_for(milliseconds(50));
  }
  EXPECT_TRUE(rested);
}

TEST(ApHints, T27DeliveryBringsTheCurrentStateAndNeverAnOlderOne) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "hinted"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "newer"));
  c.run_for(milliseconds(10));
  std::vector<Bytes> copies;
  c.set_filter([&](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    if (decoded && std::holds_alternative<wire::Store>(*decoded))
      copies.push_back(std::get<wire::Store>(*decoded).envelope.payload);
    return false;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(2)));
  EXPECT_FALSE(copies.empty());
  for (const Bytes& copy : copies) EXPECT_EQ(copy, Bytes("newer"));
}

TEST(ApHints, T27AHintForADeletedKeyBringsTheDelete) {
  ApCluster c;
  c.call(NodeId(1), at_level(put("k", "v"), Level::all));
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "w"));
  c.call(NodeId(1), del("k"));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(2)));
  EXPECT_EQ(c.contents(3).at("k").kind, causal::Kind::tombstone);
}

TEST(ApHints, WhatTheOwnerHasAlreadyIsNotSentAgain) {
  ApCluster c;
  c.set_filter([](NodeId from, const Outgoing& message) { return from == NodeId(3) && is<wire::StoreAck>(message); });
  c.call(NodeId(1), put("k", std::string(10'000, 'v')));
  c.run_for(milliseconds(1050));
  ASSERT_EQ(c.hints(1), 1U) << "the copy arrived, its acknowledgement did not";
  std::size_t copies = 0;
  c.set_filter([&](NodeId, const Outgoing& message) {
    copies += is<wire::Store>(message);
    return false;
  });
  ASSERT_TRUE(c.rest_within(seconds(2)));
  EXPECT_EQ(copies, 0U);
}

TEST(ApHints, T29DeliveryIsBoundedInMessagesAndBytes) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 600; ++i) c.call(NodeId(1), put(key(i), std::string(20'000, 'v')));
  std::size_t offered_most = 0;
  std::int64_t in_flight = 0, in_flight_most = 0;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    if (!decoded) return false;
    if (const auto* offer = std::get_if<wire::HintOffer>(&*decoded))
      offered_most = std::max(offered_most, offer->items.size());
    if (from == NodeId(1) && std::holds_alternative<wire::Store>(*decoded))
      in_flight_most = std::max(in_flight_most, ++in_flight);
    if (from == NodeId(3) && std::holds_alternative<wire::StoreAck>(*decoded)) --in_flight;
    return false;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(10)));
  EXPECT_EQ(offered_most, HintDelivery::page_keys_max);
  EXPECT_LE(in_flight_most, 54) << "one mebibyte of 20 kB copies";
}

TEST(ApHints, T29AllTargetsShareTheBudgetOfTheNode) {
  HandoffThrottle budget(100 * limits::kibi);
  ApCluster c(3, 1, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(1)) options.handoff = &budget;
  });
  c.split(nodes_of({1}), nodes_of({2, 3}));
  for (int i = 0; i < 600; ++i) c.call(NodeId(1), put(key(i), std::string(1000, 'v')));
  c.heal_and_see();
  c.run_for(seconds(5));
  const auto arrived = [&](std::uint32_t node) { return c.contents(node).size(); };
  EXPECT_GT(arrived(2), 0U);
  EXPECT_GT(arrived(3), 0U) << "neither waits for the end of the other";
  EXPECT_LE(arrived(2) + arrived(3), 512U + 2 * HintDelivery::page_keys_max) << "5 s, and a page for each begun";
  EXPECT_TRUE(c.rest_within(seconds(15)));
  EXPECT_GE(c.at(1).recorder().marks().count("ap.handoff_throttled"), 1U);
}

TEST(HandoffThrottle, T29NoRateIsSoSmallThatNothingEverGoes) {
  HandoffThrottle budget(1);
  const Time now = Time(seconds(10));
  EXPECT_EQ(budget.charge(now, 30), now + seconds(30) - limits::handoff_burst);
  EXPECT_EQ(budget.charge(now, 1), now + seconds(31) - limits::handoff_burst) << "in the order of asking";
}

TEST(HandoffThrottle, ARestEarnsABurstAndNoMore) {
  HandoffThrottle budget(1000);
  EXPECT_LE(budget.charge(Time(seconds(100)), 50), Time(seconds(100)));
  EXPECT_EQ(budget.charge(Time(seconds(100)), 50), Time(seconds(100) + milliseconds(50)));
}

TEST(HandoffThrottle, YieldsToClientsWhilePagesWaitInQueues) {
  HandoffThrottle budget(1'000'000);
  const Time start = Time(seconds(100));
  EXPECT_LE(budget.charge(start, 1000, milliseconds(5)), start) << "nobody else waits";
  const Time later = start + seconds(10);
  budget.note_client(later);
  EXPECT_EQ(budget.charge(later, 1000), later + milliseconds(1)) << "no burst";
  EXPECT_EQ(budget.charge(later, 1000, milliseconds(1)), later + milliseconds(21));
  EXPECT_EQ(budget.charge(later, 1000, seconds(60)), later + milliseconds(21 + HandoffThrottle::slowdown_max));
  EXPECT_FALSE(budget.has_clients(later + HandoffThrottle::client_memory));
}

TEST(QueueTime, LeavesTheDistanceOut) {
  QueueTime queue;
  EXPECT_EQ(queue.of_page(milliseconds(90)), Duration::zero());
  EXPECT_EQ(queue.of_page(milliseconds(80)), Duration::zero());
  EXPECT_EQ(queue.of_page(milliseconds(83)), milliseconds(3));
}

TEST(ApHints, T30ARowRenewedDuringItsDeliveryIsKept) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "first"));
  // The acknowledgement of the delivery is in flight when the key is written again and the owner is
  // unreachable again.
  std::optional<Outgoing> late;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    if (from != NodeId(3) || message.to != NodeId(1) || !is<wire::StoreAck>(message)) return false;
    late = message;
    return true;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.run_until([&] { return late.has_value(); }, seconds(1)));
  c.isolate(NodeId(3));
  c.call(NodeId(1), kit::with_budget(put("k", "second"), milliseconds(10)));
  c.run_for(milliseconds(30));
  c.at(1).receive(NodeId(3), env::Lane::data, late->message);
  EXPECT_EQ(c.hints(1), 1U);
  EXPECT_EQ(c.at(1).recorder().marks().count("ap.hint_renewed_while_delivered"), 1U);
  c.set_filter({});
  c.heal();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).at("k").payload, Bytes("second"));
}

TEST(ApHints, LostMessagesOfADeliveryAreRepeated) {
  ApCluster c(3, 3);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 500; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(20));
  c.heal_and_see();
  c.set_drop_probability(0.02);
  ASSERT_TRUE(c.run_until([&] { return c.counter(3, Counter::keys) == 500; }, seconds(60)));
  c.set_drop_probability(0);
  EXPECT_TRUE(c.rest_within(seconds(10)));
  EXPECT_GT(c.at(1).recorder().marks().count("ap.delivery_stalled"), 0U);
}

TEST(ApHints, ASlowLinkDeliversToo) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 20; ++i) c.call(NodeId(1), put(key(i), "v"));
  for (const NodeId n : nodes_of({1, 2})) {
    c.set_delay(n, NodeId(3), milliseconds(400));
    c.set_delay(NodeId(3), n, milliseconds(400));
  }
  c.heal_and_see();
  EXPECT_TRUE(c.rest_within(seconds(5))) << "an answer that takes longer than the stall timer is an answer";
}

TEST(ApHints, T70ACopyIsSentOnceHoweverLongItTakes) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 20; ++i) c.call(NodeId(1), put(key(i), "v"));
  c.set_delay(NodeId(1), NodeId(3), seconds(3));
  c.set_delay(NodeId(3), NodeId(1), seconds(3));
  std::size_t copies = 0;
  c.set_filter([&](NodeId, const Outgoing& message) {
    copies += is<wire::Store>(message);
    return false;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(20)));
  EXPECT_EQ(copies, 20U);
}

TEST(ApHints, T70OnlyACopyThatTheOwnerLacksIsSentAgain) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 10; ++i) c.call(NodeId(1), put(key(i), "v"));
  std::size_t copies = 0, answers = 0;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    if (is<wire::Store>(message)) return copies++ == 0;
    return from == NodeId(3) && is<wire::StoreAck>(message) && answers++ == 0;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(copies, 11U) << "one copy was lost, and the answer to another";
}

// n2 is away, so the write needs n3, which has just come back over a line of 2 Mbit/s.
TEST(ApHints, T70AWriteWaitsForNoLongQueueOfCopies) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 500; ++i) c.call(NodeId(1), put(key(i), std::string(4 * limits::kibi, 'v')));
  c.run_for(milliseconds(10));
  c.set_rate(NodeId(1), NodeId(3), 256 * limits::kibi);
  c.heal();
  c.isolate(NodeId(2));
  for (const std::uint32_t n : {1U, 3U}) c.observe(NodeId(n), nodes_of({1, 3}));
  c.run_for(seconds(2));
  ASSERT_GT(c.hints(1), 0U);
  const Time begun = c.now();
  EXPECT_EQ(c.call(NodeId(1), at_level(put("k", "v"), Level::majority))->outcome, Outcome::done);
  EXPECT_LT(c.now() - begun, seconds(1));
}

// Single hints that keep arriving must not delay the versions that the bulk hint stands for.
TEST(ApHints, RowsAndTheDirtyMarkAreServedInTurn) {
  ApCluster c(3, 1, [](NodeId, ap::Options& options) { options.bounds.hints_max = 1000; });
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 1300; ++i) c.submit(NodeId(1), put(key(i), "v"));
  c.run_for(milliseconds(50));
  ASSERT_EQ(c.hints(1), 1001U);
  std::vector<wire::StoreReason> sent;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    const auto* store = decoded ? std::get_if<wire::Store>(&*decoded) : nullptr;
    if (from == NodeId(1) && store != nullptr) sent.push_back(store->reason);
    return false;
  });
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  const auto first_of_mark = std::find(sent.begin(), sent.end(), wire::StoreReason::sync);
  EXPECT_GT(std::count(first_of_mark, sent.end(), wire::StoreReason::hint), 400);
}

TEST(ApHints, AnAcknowledgementOnWhichAHintIsRemovedWaitsForTheDisk) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "v"));
  c.hold_disk(NodeId(3));
  c.heal_and_see();
  c.run_for(seconds(10));
  EXPECT_EQ(c.contents(3).size(), 1U);
  EXPECT_EQ(c.hints(1), 1U);
  c.crash(NodeId(3), kit::TurnHarness::Crash::power_loss);
  c.release_disk(NodeId(3));
  EXPECT_TRUE(c.contents(3).empty());
  ASSERT_TRUE(c.restart(NodeId(3)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).size(), 1U);
}

// n3 has the copy from a read repair, but not yet on its disk. If it answered that it needs no
// copy, n1 would drop the hint and a power loss of n3 would lose the write there.
TEST(ApHints, T30AnOwnerThatNeedsNoCopyHasItOnItsDisk) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.call(NodeId(1), put("k", "v"));
  c.hold_disk(NodeId(3));
  c.heal();
  c.cut_both(NodeId(1), NodeId(3));
  c.observe(NodeId(2), c.nodes());
  c.submit(NodeId(2), at_level(get("k"), Level::all));
  c.run_for(milliseconds(10));
  ASSERT_EQ(c.contents(3).size(), 1U);
  c.heal_and_see();
  c.run_for(seconds(10));
  EXPECT_EQ(c.hints(1), 1U);
  c.crash(NodeId(3), kit::TurnHarness::Crash::power_loss);
  c.release_disk(NodeId(3));
  ASSERT_TRUE(c.contents(3).empty());
  ASSERT_TRUE(c.restart(NodeId(3)));
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.contents(3).size(), 1U);
}

TEST(ApHints, T28ADeliveryUnderWayToAnOwnerThatLeftEnds) {
  ApCluster c;
  c.split(nodes_of({1, 2}), nodes_of({3}));
  for (int i = 0; i < 10; ++i) c.call(NodeId(1), put(key(i), "v"));
  c.set_filter([](NodeId from, const Outgoing&) { return from == NodeId(3); });
  c.heal_and_see();
  c.run_for(milliseconds(300));
  c.take_ownership(NodeId(3));
  std::size_t sent = 0;
  c.set_filter([&](NodeId from, const Outgoing& message) {
    sent += from == NodeId(1) && message.to == NodeId(3);
    return false;
  });
  c.run_for(seconds(5));
  EXPECT_EQ(sent, 0U);
  EXPECT_EQ(c.hints(1), 0U);
}

// A full owner refuses the values that come first in the order of hints. The deletes behind them
// would free its space and must reach it anyway.
TEST(ApHints, T61AFullOwnerGetsTheDeletesThatFreeIt) {
  for (const std::uint64_t rows_max :
       {std::uint64_t{10'000}, std::uint64_t{10}}) {  // with 10, a bulk hint replaces single hints
    ApCluster c(3, 1, [&](NodeId, ap::Options& options) { options.bounds.hints_max = rows_max; });
    constexpr int count = 400;
    for (int i = 0; i < count; ++i) c.submit(NodeId(1), put(key(i), "old"));
    ASSERT_TRUE(c.rest_within(seconds(5)));
    c.split(nodes_of({1, 2}), nodes_of({3}));
    for (int i = 0; i < count; ++i) c.submit(NodeId(1), put("new" + key(i), "v"));
    for (int i = 0; i < count; ++i) c.submit(NodeId(1), del(key(i)));
    c.run_for(seconds(2));
    c.at(3).store().set_pressure(env::Pressure::disk_full);
    c.heal_and_see();
    const auto deleted = [&] {
      const auto all = c.contents(3);
      return std::count_if(all.begin(), all.end(),
                           [](const auto& row) { return row.second.kind == causal::Kind::tombstone; });
    };
    c.run_for(seconds(5));
    EXPECT_EQ(deleted(), count) << rows_max;
    EXPECT_EQ(c.contents(3).size(), static_cast<std::size_t>(count));
    c.at(3).store().set_pressure(env::Pressure::none);
    EXPECT_TRUE(c.rest_within(seconds(10))) << rows_max;
  }
}

}  // namespace
}  // namespace rift::ap
