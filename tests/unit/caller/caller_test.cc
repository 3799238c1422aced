#include "caller/caller.h"

#include "world.h"

namespace rift::caller {
namespace {

TEST(Caller, TheFirstWriteTravelsAloneAndThenTheyPipeline) {
  World w;
  w.put(1, "bank");
  w.put(2, "bank");
  w.put(3, "bank");
  const Send first = w.sent();
  ASSERT_TRUE(first.request.op.has_value());
  EXPECT_TRUE(first.request.op->first);
  EXPECT_EQ(first.request.op->sequence, 1U);
  EXPECT_FALSE(first.request.op->retry);

  w.answer(first, Code::ok, NodeId(2));
  EXPECT_EQ(w.ended().id, RequestId(1));
  const auto rest = w.caller.take_sends();
  ASSERT_EQ(rest.size(), 2U);
  for (const Send& send : rest) {
    EXPECT_FALSE(send.request.op->first);
    EXPECT_EQ(send.node, NodeId(2));
    EXPECT_EQ(send.request.op->client, first.request.op->client);
  }
  EXPECT_EQ(rest[0].request.op->sequence, 2U);
  EXPECT_EQ(rest[1].request.op->sequence, 3U);
}

TEST(Caller, AFirstWriteThatFailsLeavesItsPlaceToTheNext) {
  World w;
  w.put(1, "bank");
  w.put(2, "bank");
  w.answer(w.sent(), Code::invalid);
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  const Send second = w.sent();
  EXPECT_TRUE(second.request.op->first);
  EXPECT_EQ(second.request.op->sequence, 2U);
}

TEST(Caller, ARetryAfterUnknownCarriesTheSameOpId) {
  World w;
  w.open_window();
  w.put(1, "bank");
  const Send first = w.sent();
  w.answer(first, Code::leadership_lost);
  EXPECT_TRUE(w.nothing_ended());
  w.wait();
  const Send second = w.sent();
  EXPECT_EQ(second.request.op->client, first.request.op->client);
  EXPECT_EQ(second.request.op->sequence, first.request.op->sequence);
  EXPECT_FALSE(first.request.op->retry);
  EXPECT_TRUE(second.request.op->retry);
  w.answer(second, Code::ok);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.outcome, Outcome::done);
  EXPECT_EQ(end.attempts, 2U);
}

TEST(Caller, ANodeThatStopsOrStartsIsAvoided) {
  for (const char* keyspace : {"bank", "carts"}) {
    World w;
    w.open_window();  // n1 leads
    w.put(1, keyspace);
    const Send first = w.sent();
    w.answer(first, Code::not_ready);
    EXPECT_TRUE(w.nothing_ended());
    w.wait();
    const Send second = w.sent();
    EXPECT_NE(second.node, first.node);
    w.answer(second, Code::ok);
    EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  }
}

TEST(Caller, WhoeverForwardedToANodeThatStopsIsNotAvoidedForIt) {
  World w;
  w.open_window();  // n1 leads
  w.put(1, "bank");
  Response refusal = refuse(w.sent().request.id, Code::not_ready, "n3 is stopping");
  refusal.receipt.served_by = NodeId(3);
  w.caller.receive(std::move(refusal), w.now);
  w.wait();
  EXPECT_EQ(w.sent().node, NodeId(1));
}

TEST(Caller, ARefusalAfterALostCopyIsNoProof) {
  World w;
  w.open_window();
  w.put(1, "bank");
  w.answer(w.sent(), Code::disconnected);
  w.wait();
  w.answer(w.sent(), Code::invalid);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::disconnected) << "the code of a refusal would say that nothing happened";
  EXPECT_NE(end.response.why.find("invalid"), std::string::npos) << end.response.why;
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
  EXPECT_TRUE(end.op.has_value());
}

// A node answers a retry with `overloaded`, unknown, if its dedup table is full. That code alone
// would promise that nothing happened.
TEST(Caller, AnUnknownOutcomeHasTheCodeOfALostCopyAndNotOfARefusal) {
  World w;
  w.open_window();
  w.put(1, "bank");
  w.answer(w.sent(), Code::disconnected);
  w.wait();
  w.answer(w.sent(), Code::overloaded, Outcome::unknown);
  w.wait();
  w.answer(w.sent(), Code::too_large);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::disconnected);
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
}

TEST(Caller, ACommittedRefusalAfterALostCopyIsProof) {
  for (const Code code : {Code::condition_failed, Code::refused}) {
    World w;
    w.open_window();
    w.caller.submit(RequestId(1),
                    {.keyspace = "bank",
                     .verb = Verb::cas,
                     .key = "k",
                     .value = "v",
                     .condition = {.kind = Condition::Kind::absent, .value = {}}},
                    w.now);
    w.answer(w.sent(), Code::disconnected);
    w.wait();
    w.answer(w.sent(), code);
    EXPECT_EQ(w.ended().response.outcome, Outcome::not_done) << to_string(code);
  }
}

// An increment of a value that is no number, for instance. Its first answer was lost.
TEST(Caller, ARecordedRefusalSettlesTheWriteAndItsResolve) {
  World w;
  const auto answer_from_the_record = [&w] {
    Response recorded = refuse(w.sent().request.id, Code::invalid, "");
    recorded.receipt.duplicate = true;
    w.caller.receive(std::move(recorded), w.now);
    const Response end = w.ended().response;
    EXPECT_EQ(end.outcome, Outcome::not_done);
    EXPECT_EQ(end.code, Code::invalid);
  };
  w.open_window();
  w.put(1, "bank");
  w.answer(w.sent(), Code::disconnected);
  w.wait();
  answer_from_the_record();
  w.caller.submit(
      RequestId(2),
      {.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = OpId{.client = {1, 1}, .sequence = 1}}, w.now);
  answer_from_the_record();
}

TEST(Caller, AnApWriteIsNeverSentAgainOnceANodeMayHaveIt) {
  for (const Code code : {Code::disconnected, Code::level_missed, Code::timeout, Code::io}) {
    World w;
    w.put(1, "carts");
    const Send only = w.sent();
    EXPECT_FALSE(only.request.op.has_value());
    w.answer(only, code);
    EXPECT_EQ(w.ended().response.outcome, Outcome::unknown) << to_string(code);
    EXPECT_TRUE(w.silent());
  }
}

TEST(Caller, AnApWriteWithoutAnAnswerWaitsForItsDeadlineAndEndsUnknown) {
  World w;
  w.put(1, "carts", milliseconds(3000));
  EXPECT_EQ(w.caller.take_sends().size(), 1U);
  w.pass(milliseconds(2999));
  EXPECT_TRUE(w.silent());
  EXPECT_TRUE(w.nothing_ended());
  w.pass(milliseconds(1));
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::timeout);
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
  EXPECT_TRUE(w.silent());
}

TEST(Caller, AnApWriteThatNeverLeftGoesToAnotherOwner) {
  World w;
  w.put(1, "carts");
  const Send first = w.sent();
  w.answer(first, Code::unreachable);
  w.wait();
  const Send second = w.sent();
  EXPECT_NE(second.node, first.node);
  w.answer(second, Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

TEST(Caller, AnUnreachableLevelIsTriedOnceAtEachOwner) {
  World w;
  w.put(1, "carts");
  std::vector<NodeId> asked;
  for (int i = 0; i < 3; ++i) {
    const Send send = w.sent();
    asked.push_back(send.node);
    w.answer(send, Code::level_unreachable);
  }
  EXPECT_NE(asked[0], asked[1]);
  EXPECT_NE(asked[1], asked[2]);
  EXPECT_NE(asked[0], asked[2]);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::level_unreachable);
  EXPECT_EQ(end.response.outcome, Outcome::not_done);
}

// The owner that refuses has done nothing, so the caller may ask another one, even to write. It
// asks each owner once.
TEST(Caller, AnOwnerWithASkewedClockOrWithoutWhatWasSeenIsLeftForAnother) {
  for (const Code code : {Code::clock_skewed, Code::token_not_met}) {
    for (const bool is_write : {true, false}) {
      World w;
      is_write ? w.put(1, "carts") : w.get(1, "carts");
      const Send first = w.sent();
      w.answer(first, code);
      const Send second = w.sent();
      EXPECT_NE(second.node, first.node);
      w.answer(second, Code::ok);
      EXPECT_EQ(w.ended().response.outcome, Outcome::done);
    }
    World w;
    w.put(1, "carts");
    for (int i = 0; i < 3; ++i) w.answer(w.sent(), code);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, code);
    EXPECT_EQ(end.response.outcome, Outcome::not_done);
    EXPECT_EQ(end.attempts, 3U);
  }
}

TEST(Caller, ASlowOwnerIsWaitedForWhenTheOthersCannotServe) {
  World w;
  w.get(1, "carts");
  const Send slow = w.sent();
  w.pass(milliseconds(1000));
  w.answer(w.sent(), Code::token_not_met);
  w.answer(w.sent(), Code::token_not_met);
  EXPECT_TRUE(w.silent());
  EXPECT_TRUE(w.nothing_ended());
  w.answer(slow, Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

TEST(Caller, ABusyOwnerIsAskedAgainWhenTheOthersCannotServe) {
  for (const bool is_write : {true, false}) {
    World w;
    is_write ? w.put(1, "carts") : w.get(1, "carts");
    const Send busy = w.sent();
    w.answer(busy, Code::overloaded);
    w.wait();
    w.answer(w.sent(), Code::disk_full);
    w.answer(w.sent(), Code::disk_full);
    const Send again = w.sent();
    EXPECT_EQ(again.node, busy.node);
    w.answer(again, Code::ok);
    EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  }
}

TEST(Caller, AnOwnerInDoubtIsAskedWhenTheOthersCannotServe) {
  World w;
  w.get(1, "carts");
  const Send first = w.sent();
  w.answer(first, Code::ok);
  w.ended();
  w.caller.doubt(first.node, w.now);
  w.get(2, "carts");
  for (int i = 0; i < 2; ++i) {
    const Send other = w.sent();
    EXPECT_NE(other.node, first.node);
    w.answer(other, Code::token_not_met);
  }
  const Send last = w.sent();
  EXPECT_EQ(last.node, first.node);
  w.answer(last, Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

// Without an answer from that owner, nobody could tell whether the write takes effect later.
TEST(Caller, ARefusedWriteIsNotSentToAnOwnerInDoubt) {
  for (const Code code : {Code::level_unreachable, Code::disk_full, Code::clock_skewed}) {
    World w;
    w.caller.doubt(NodeId(1), w.now);
    w.put(1, "carts");
    for (int i = 0; i < 2; ++i) w.answer(w.sent(), code);
    EXPECT_TRUE(w.silent());
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, code);
    EXPECT_EQ(end.response.outcome, Outcome::not_done);
  }
}

TEST(Caller, AReadOfAllCopiesDoesNotWaitForAnOwnerInDoubt) {
  for (const auto& [level, asks_it] : {std::pair(Level::all, false), std::pair(Level::majority, true)}) {
    World w;
    w.caller.doubt(NodeId(1), w.now);
    w.caller.submit(RequestId(1), {.keyspace = "carts", .verb = Verb::get, .level = level, .key = "k"}, w.now);
    for (int i = 0; i < 2; ++i) w.answer(w.sent(), Code::level_unreachable);
    EXPECT_EQ(w.caller.take_sends().size(), asks_it ? 1U : 0U);
    EXPECT_EQ(w.caller.open_count(), asks_it ? 1U : 0U);
  }
}

TEST(Caller, WhatTheClientHasSeenTravelsWithEveryCopy) {
  World w;
  const Version seen{.hlc = 1, .dot_node = NodeId(2), .dot_incarnation = 3, .dot_sequence = 4};
  Operation operation{.keyspace = "carts", .verb = Verb::get, .key = "k"};
  operation.seen = seen;
  w.caller.submit(RequestId(1), operation, w.now);
  const Send first = w.sent();
  EXPECT_EQ(first.request.seen, seen);
  w.answer(first, Code::token_not_met);
  EXPECT_EQ(w.sent().request.seen, seen);
}

TEST(Caller, TheFloorFollowsTheLowestUnfinishedWrite) {
  World w;
  w.open_window();  // has sequence 1
  w.put(2, "bank");
  const Send two = w.sent();
  w.put(3, "bank");
  const Send three = w.sent();
  EXPECT_EQ(two.request.op->floor, 2U);
  EXPECT_EQ(three.request.op->floor, 2U);
  w.answer(three, Code::ok);
  w.put(4, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 2U);
  w.answer(two, Code::ok);
  w.put(5, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 4U);
}

TEST(Caller, AnUnknownWriteHoldsTheFloorUntilItIsResolved) {
  World w;
  w.open_window();
  w.put(2, "bank", milliseconds(100));
  ASSERT_EQ(w.caller.take_sends().size(), 1U);
  w.pass(milliseconds(100));
  const Completion end = w.ended();
  ASSERT_EQ(end.response.outcome, Outcome::unknown);
  ASSERT_TRUE(end.op.has_value());
  w.put(3, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 2U);

  w.caller.submit(RequestId(4), {.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = end.op}, w.now);
  const Send resolve = w.sent();
  EXPECT_EQ(resolve.request.verb, Verb::resolve);
  EXPECT_EQ(resolve.request.op->sequence, 2U);
  w.answer(resolve, Code::refused);
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  w.put(5, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 3U);
}

// The partition where the range operation ran may not be the one of the range's first key.
TEST(Caller, AResolveOfARangeGoesToThePartitionOfTheOperation) {
  World w;
  auto catalog = *three_nodes();
  catalog = MUST(topology::create_keyspace(catalog, {.name = "two", .mode = Mode::cp, .partitions = 2}));
  w.caller.observe(std::make_shared<const topology::Catalog>(catalog), w.now);
  for (const topology::Partition& partition : catalog.find("two")->partitions) {
    caller::Operation range{.keyspace = "two", .verb = Verb::del_range, .partition = partition.id};
    range.operands.ensure().range_end = "z";
    w.caller.submit(RequestId(1), range, w.now);
    w.answer(w.sent(), Code::ok);
    w.ended();
    range.deadline = milliseconds(100);
    w.caller.submit(RequestId(2), range, w.now);
    w.sent();
    w.pass(milliseconds(100));
    const Completion end = w.ended();
    ASSERT_EQ(end.response.outcome, Outcome::unknown);
    ASSERT_TRUE(end.op.has_value());
    w.caller.submit(RequestId(3), {.keyspace = "two", .verb = Verb::resolve, .about = end.op}, w.now);
    const Send resolve = w.sent();
    EXPECT_EQ(resolve.request.partition, partition.id);
    w.answer(resolve, Code::refused);
    EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  }
}

TEST(Caller, AResolveByKeySaysWhichPartitionItMeans) {
  World w;
  w.caller.submit(
      RequestId(1),
      {.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = OpId{.client = {1, 1}, .sequence = 1}}, w.now);
  EXPECT_EQ(w.sent().request.partition, three_nodes()->find("bank")->partitions.front().id);
}

TEST(Caller, AResolveThatGetsNoAnswerLeavesTheOperationUnknown) {
  World w;
  w.caller.submit(RequestId(1),
                  {.keyspace = "bank",
                   .verb = Verb::resolve,
                   .key = "k",
                   .about = OpId{.client = {1, 1}, .sequence = 1},
                   .deadline = milliseconds(200)},
                  w.now);
  for (int i = 0; i < 50 && w.caller.open_count() > 0; ++i) {
    for (const Send& send : w.caller.take_sends()) w.answer(send, Code::no_leader);
    w.wait();
  }
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::no_leader);
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
}

// Nobody was asked, so nothing is known of the write. It may have been carried out long ago.
TEST(Caller, AResolveThatAsksNobodyLeavesTheOperationUnknown) {
  const Operation resolve{.keyspace = "bank",
                          .verb = Verb::resolve,
                          .key = "k",
                          .about = OpId{.client = {1, 1}, .sequence = 1},
                          .deadline = milliseconds(200)};
  {
    World w({}, false);
    w.caller.submit(RequestId(1), resolve, w.now);
    while (w.caller.open_count() > 0) w.wait();
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::not_ready) << "there is no map";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w({.open_max = 1});
    w.get(1, "bank");
    w.caller.submit(RequestId(2), resolve, w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::overloaded) << "too much is open";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w;
    Operation dropped = resolve;
    dropped.keyspace = "dropped";
    w.caller.submit(RequestId(1), dropped, w.now);
    w.caller.observe(three_nodes(), w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::unknown_keyspace);
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w;
    Operation of_another = resolve;
    of_another.partition = PartitionId(999);
    w.caller.submit(RequestId(1), of_another, w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::unknown_keyspace) << "the keyspace was created again";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
}

TEST(Caller, EveryRequestNamesItsPartition) {
  World w;
  for (const char* keyspace : {"bank", "carts"}) {
    const PartitionId partition = three_nodes()->find(keyspace)->partitions.front().id;
    w.put(1, keyspace);
    const Send write = w.sent();
    EXPECT_EQ(write.request.partition, partition);
    w.answer(write, Code::ok, NodeId(1));
    w.ended();
    w.get(2, keyspace);
    EXPECT_EQ(w.sent().request.partition, partition);
  }
}

TEST(Caller, ALeaderHintIsFollowedAtOnceAndRemembered) {
  World w;
  w.get(1, "bank");
  const Send first = w.sent();
  const NodeId other = first.node == NodeId(3) ? NodeId(2) : NodeId(3);
  w.answer(first, Code::not_leader, other);
  const Send second = w.sent();
  EXPECT_EQ(second.node, other);
  w.answer(second, Code::ok, other);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  w.get(2, "bank");
  EXPECT_EQ(w.sent().node, other);
}

TEST(Caller, HintsThatGoInCirclesAreFollowedThreeTimes) {
  World w;
  w.get(1, "bank");
  int hops = 0;
  for (auto sends = w.caller.take_sends(); !sends.empty(); sends = w.caller.take_sends()) {
    ASSERT_LT(hops, 10);
    ++hops;
    w.answer(sends.front(), Code::not_leader, sends.front().node == NodeId(1) ? NodeId(2) : NodeId(1));
  }
  EXPECT_EQ(hops, 4);
  EXPECT_TRUE(w.nothing_ended());
}

TEST(Caller, TheBudgetShrinksWithEachCopy) {
  World w;
  w.put(1, "bank", milliseconds(1000));
  const Send first = w.sent();
  w.pass(milliseconds(300));
  w.answer(first, Code::no_leader);
  w.wait();
  const Send second = w.sent();
  EXPECT_LE(first.request.budget, milliseconds(1000));
  EXPECT_GT(first.request.budget, milliseconds(950));
  EXPECT_LT(second.request.budget, milliseconds(700));
  EXPECT_GT(second.request.budget, milliseconds(500));
}

TEST(Caller, RefusalsUntilTheDeadlineEndAsTheLastRefusal) {
  World w;
  w.put(1, "bank", milliseconds(1000));
  int copies = 0;
  while (w.caller.open_count() > 0) {
    for (const Send& send : w.caller.take_sends()) {
      ++copies;
      w.answer(send, Code::no_leader);
    }
    w.wait();
  }
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::no_leader);
  EXPECT_EQ(end.response.outcome, Outcome::not_done);
  EXPECT_GE(copies, 10);
  EXPECT_LE(copies, 30);
}

TEST(Caller, ASilentNodeIsLeftForAnotherAndItsLateAnswerStillCounts) {
  World w;
  w.open_window();
  w.put(1, "bank");
  const Send first = w.sent();
  w.pass(milliseconds(1000));
  const Send second = w.sent();
  EXPECT_NE(second.node, first.node);
  EXPECT_TRUE(second.request.op->retry);
  w.answer(first, Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  w.answer(second, Code::no_leader);
  EXPECT_TRUE(w.nothing_ended());
}

TEST(Caller, IsNotDueAtOnceThoughAnAttemptHasNoTime) {
  World w({.attempt_timeout = Duration::zero()});
  w.put(1, "bank");
  EXPECT_GT(w.caller.wake_at(), w.now) << "tick() runs until nothing is due";
}

TEST(Caller, AReadNeverEndsUnknown) {
  World w;
  w.get(1, "bank", milliseconds(500));
  while (w.caller.open_count() > 0) {
    for (const Send& send : w.caller.take_sends()) w.answer(send, Code::disconnected);
    w.wait();
  }
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
}

TEST(Caller, WithoutOpIdsACpWriteIsNotSentTwice) {
  World w({.deduplicate = false});
  w.put(1, "bank");
  const Send only = w.sent();
  EXPECT_FALSE(only.request.op.has_value());
  w.answer(only, Code::leadership_lost);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
  EXPECT_FALSE(end.op.has_value());
}

TEST(Caller, WithoutRetriesTheFirstAnswerEnds) {
  World w({.retry = false});
  w.put(1, "bank");
  w.answer(w.sent(), Code::no_leader);
  EXPECT_EQ(w.ended().response.code, Code::no_leader);
  EXPECT_TRUE(w.silent());
}

TEST(Caller, APinnedCallerNeverLeavesItsEndpoint) {
  World w({.pinned = true});
  w.put(1, "bank");
  const Send first = w.sent();
  EXPECT_EQ(first.node, NodeId(0));
  w.answer(first, Code::not_leader, NodeId(3));
  w.wait();
  const Send second = w.sent();
  EXPECT_EQ(second.node, NodeId(0));
  w.answer(second, Code::ok, NodeId(3));
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

TEST(Caller, OperationsWaitForTheMap) {
  World w({}, false);
  w.put(1, "bank");
  EXPECT_TRUE(w.silent());
  EXPECT_TRUE(w.caller.take_map_request());
  w.wait();
  EXPECT_TRUE(w.caller.take_map_request());
  w.caller.observe(three_nodes(), w.now);
  EXPECT_EQ(w.sent().request.keyspace, "bank");
}

TEST(Caller, WithoutAMapTheDeadlineIsNotDone) {
  World w({}, false);
  w.put(1, "bank", milliseconds(250));
  while (w.caller.open_count() > 0) w.wait();
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
}

TEST(Caller, AKeyspaceThatIsMissingAfterALookIsRefused) {
  World w;
  w.put(1, "nowhere");
  EXPECT_TRUE(w.caller.take_map_request());
  EXPECT_TRUE(w.nothing_ended());
  w.caller.observe(three_nodes(), w.now);
  EXPECT_EQ(w.ended().response.code, Code::unknown_keyspace);
}

// The keyspace may have been created after a node had returned the map.
TEST(Caller, AMapThatWasOnItsWayBeforeTheOperationDoesNotRefuseIt) {
  World w;
  const Time begun = w.now;
  w.pass(milliseconds(10));
  w.put(1, "late");
  EXPECT_TRUE(w.caller.take_map_request());
  w.caller.observe(three_nodes(), w.now, {}, begun);
  EXPECT_TRUE(w.nothing_ended());
  EXPECT_TRUE(w.caller.take_map_request()) << "for a later one";
  w.caller.observe(three_nodes(), w.now, {}, w.now);
  EXPECT_EQ(w.ended().response.code, Code::unknown_keyspace);
}

TEST(Caller, AWriteWhoseKeyspaceIsDroppedUnderWayWaitsForTheNextMap) {
  World w;
  w.put(1, "bank");
  const Send first = w.sent();
  const auto dropped = std::make_shared<const topology::Catalog>(MUST(topology::drop_keyspace(*three_nodes(), "bank")));
  w.caller.observe(dropped, w.now);
  w.answer(first, Code::not_leader, first.node == NodeId(3) ? NodeId(2) : NodeId(3));
  EXPECT_TRUE(w.silent()) << "the map names no node for it";
  EXPECT_TRUE(w.caller.take_map_request());
  w.caller.observe(dropped, w.now);
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::unknown_keyspace);
  EXPECT_EQ(end.response.outcome, Outcome::not_done);
}

TEST(Caller, ANodeThatLagsBehindTheMapIsAskedAgain) {
  World w;
  w.get(1, "bank");
  w.answer(w.sent(), Code::unknown_keyspace);
  EXPECT_TRUE(w.caller.take_map_request());
  w.wait();
  w.answer(w.sent(), Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

// n1 has led the partition and then left the group.
TEST(Caller, AFormerLeaderThatIsNoOwnerIsLeftForTheOwners) {
  World w;
  w.open_window();
  w.get(1, "bank");
  const Send first = w.sent();
  ASSERT_EQ(first.node, NodeId(1));
  w.answer(first, Code::wrong_node);
  EXPECT_TRUE(w.caller.take_map_request());
  topology::Catalog next = *three_nodes();
  next.epoch = MapEpoch(next.epoch.value() + 1);
  next.keyspaces.at("bank").partitions.front().owners = {NodeId(2), NodeId(3)};
  w.caller.observe(std::make_shared<const topology::Catalog>(std::move(next)), w.now);
  w.wait();
  EXPECT_NE(w.sent().node, NodeId(1));
}

TEST(Caller, BadOperationsAreRefusedWithoutTheNetwork) {
  World w;
  w.caller.submit(RequestId(1), {.keyspace = "bank", .verb = Verb::get, .key = ""}, w.now);
  EXPECT_EQ(w.ended().response.code, Code::invalid);
  w.caller.submit(RequestId(2),
                  {.keyspace = "bank",
                   .verb = Verb::put,
                   .key = "k",
                   .value = Bytes(std::string(limits::value_bytes_max + 1, 'x'))},
                  w.now);
  EXPECT_EQ(w.ended().response.code, Code::too_large);
  EXPECT_TRUE(w.silent());
}

TEST(Caller, TooManyOpenOperationsAreRefused) {
  World w({.open_max = 2});
  w.get(1, "bank");
  w.get(2, "bank");
  w.get(3, "bank");
  const Completion end = w.ended();
  EXPECT_EQ(end.id, RequestId(3));
  EXPECT_EQ(end.response.code, Code::overloaded);
}

TEST(Caller, StoppingEndsEachOperationHonestly) {
  World w;
  w.put(1, "bank");
  w.put(2, "bank");
  w.get(3, "bank");
  EXPECT_EQ(w.caller.take_sends().size(), 2U);
  w.caller.stop(w.now);
  const auto ends = w.caller.take_completions();
  ASSERT_EQ(ends.size(), 3U);
  for (const Completion& end : ends) {
    EXPECT_EQ(end.response.outcome, end.id == RequestId(1) ? Outcome::unknown : Outcome::not_done);
  }
  EXPECT_TRUE(w.silent());
  EXPECT_FALSE(w.caller.wake_at().has_value());
}

TEST(Caller, ALargeWriteHasTheTimeOfASlowLineBeforeAnotherCopyIsSent) {
  World w;
  w.open_window();
  w.caller.submit(RequestId(1),
                  {.keyspace = "bank",
                   .verb = Verb::put,
                   .key = "k",
                   .value = Bytes(std::string(limits::value_bytes_max, 'x')),
                   .deadline = milliseconds(20'000)},
                  w.now);
  w.sent();
  w.pass(milliseconds(8000));
  EXPECT_TRUE(w.silent());
  w.pass(milliseconds(1500));
  EXPECT_FALSE(w.silent());
}

TEST(Caller, AnAnnouncedAnswerIsWaitedForInsteadOfAskedForAgain) {
  World w;
  w.caller.submit(RequestId(1), {.keyspace = "bank", .verb = Verb::get, .key = "k"}, w.now);
  const Send first = w.sent();
  w.pass(milliseconds(900));
  w.caller.expect(first.node, first.request.id, limits::value_bytes_max, w.now);
  w.pass(milliseconds(4000));
  EXPECT_TRUE(w.silent());
  w.answer(first, Code::ok);
  EXPECT_EQ(w.ended().attempts, 1U);
  w.caller.expect(first.node, first.request.id, 1, w.now);  // for an operation that has ended
}

// The second answer waits behind the large one, so it can neither arrive nor be announced before.
TEST(Caller, WhatIsAskedBehindALargeAnswerIsWaitedFor) {
  World w({.pinned = true});
  const auto get = [&w](std::uint64_t id) {
    w.get(id, "bank", milliseconds(30'000));
    return w.sent();
  };
  const Send large = get(1);
  w.caller.expect(large.node, large.request.id, limits::value_bytes_max, w.now);
  const Send second = get(2);
  w.pass(milliseconds(7000));
  EXPECT_TRUE(w.silent());
  w.answer(large, Code::ok);
  w.answer(second, Code::ok);
  get(3);
  w.pass(milliseconds(1100));
  EXPECT_FALSE(w.silent()) << "nothing is on its way any more";
}

TEST(Caller, ALargeWriteHasTheTimeOfThoseBeforeIt) {
  World w({.pinned = true});
  w.open_window();
  for (std::uint64_t id = 1; id <= 3; ++id) {
    w.caller.submit(RequestId(id),
                    {.keyspace = "bank",
                     .verb = Verb::put,
                     .key = "k",
                     .value = Bytes(std::string(limits::value_bytes_max / 2, 'x')),
                     .deadline = milliseconds(60'000)},
                    w.now);
  }
  EXPECT_EQ(w.caller.take_sends().size(), 3U);
  w.pass(milliseconds(5500));
  EXPECT_EQ(w.caller.take_sends().size(), 1U) << "the first only";
}

// Megabytes are in flight to a node that has died. For a while, the caller cannot tell it from a
// node behind a slow line.
TEST(Caller, WhatIsCheapToAskTwiceDoesNotWaitForANodeInDoubt) {
  World w;
  w.open_window();  // n1 leads
  for (std::uint64_t id = 1; id <= 3; ++id) {
    w.caller.submit(
        RequestId(id),
        {.keyspace = "bank", .verb = Verb::put, .key = "k", .value = Bytes(std::string(limits::value_bytes_max, 'x'))},
        w.now);
  }
  EXPECT_EQ(w.caller.take_sends().size(), 3U);
  w.get(4, "bank");
  EXPECT_EQ(w.sent().node, NodeId(1));
  std::vector<Send> again;
  for (int ms = 0; ms < 2900; ms += 100) {
    w.pass(milliseconds(100));
    if (ms >= 1500) w.caller.doubt(NodeId(1), w.now);
    for (Send& send : w.caller.take_sends()) again.push_back(std::move(send));
  }
  ASSERT_EQ(again.size(), 1U);
  EXPECT_EQ(again[0].request.verb, Verb::get);
  EXPECT_NE(again[0].node, NodeId(1));
  w.get(5, "bank");
  EXPECT_NE(w.sent().node, NodeId(1));
}

// The second copy of a read waits for room at a full node when the first copy is refused.
TEST(Caller, WhatEndsIsHeldBackNowhere) {
  World w;
  w.open_window();  // n1 leads
  w.get(1, "bank", milliseconds(20'000));
  const Send first = w.sent();
  // Leaves too little room for the value that a read may return.
  const auto fill_one = [&](std::uint64_t id) {
    for (std::uint64_t i = 0; i < 4; ++i) {
      const std::size_t bytes = limits::value_bytes_max - (i == 3 ? 64 * limits::kibi : 0);
      w.caller.submit(RequestId(id + i),
                      {.keyspace = "carts",
                       .verb = Verb::put,
                       .key = "k",
                       .value = Bytes(std::string(bytes, 'x')),
                       .deadline = milliseconds(60'000)},
                      w.now);
    }
    const auto sends = w.caller.take_sends();
    EXPECT_EQ(sends.size(), 4U);
    return sends.back().node;
  };
  w.caller.doubt(first.node, w.now);
  const NodeId second = fill_one(10);
  w.caller.doubt(second, w.now);
  const NodeId third = fill_one(20);
  ASSERT_NE(third, second);
  w.pass(milliseconds(1000));
  EXPECT_TRUE(w.silent()) << "the second copy is held back";
  w.answer(first, Code::not_ready);
  w.caller.stop(w.now);
  for (const NodeId node : {second, third}) w.caller.doubt(node, w.now);
  EXPECT_EQ(w.caller.open_count(), 0U);
}

TEST(Caller, AnAnnouncedAnswerIsWaitedForFromANodeInDoubtToo) {
  World w;
  w.get(1, "bank", milliseconds(20'000));
  const Send send = w.sent();
  w.caller.expect(send.node, send.request.id, limits::value_bytes_max, w.now);
  for (int i = 0; i < 70; ++i) {
    w.pass(milliseconds(100));
    w.caller.doubt(send.node, w.now);
  }
  EXPECT_TRUE(w.silent());
}

TEST(Caller, AnAnswerThatWasCancelledIsNotWaitedFor) {
  World w;
  const RequestId watch(std::uint64_t{1} << 63);
  w.get(1, "bank");
  const Send send = w.sent();
  w.caller.expect(send.node, watch, 4 * limits::mebi, w.now);
  w.caller.forget_announced(watch);
  w.pass(milliseconds(1000));
  EXPECT_FALSE(w.silent());
}

TEST(Caller, ANodeThatLeftAWriteWithoutAnAnswerIsNotAskedNext) {
  World w;
  w.put(1, "carts", milliseconds(3000));
  const Send first = w.sent();
  w.pass(milliseconds(3000));
  EXPECT_EQ(w.ended().response.outcome, Outcome::unknown);
  w.put(2, "carts");
  EXPECT_NE(w.sent().node, first.node);
}

// A user who pins an operation to one node wants that node's answer, not to wait for a new leader.
TEST(Caller, RefusalsAloneEndAPatienceBeforeTheDeadline) {
  World w({.refusal_patience = milliseconds(1500), .pinned = true});
  const Time begun = w.now;
  w.put(1, "bank");
  int copies = 0;
  std::vector<Completion> ended;
  for (; ended.empty() && w.now < begun + milliseconds(5000); ended = w.caller.take_completions()) {
    for (const Send& send : w.caller.take_sends()) {
      ++copies;
      w.answer(send, Code::no_leader);
    }
    if (w.caller.open_count() > 0) w.wait();
  }
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].response.code, Code::no_leader);
  EXPECT_EQ(ended[0].response.outcome, Outcome::not_done);
  EXPECT_GE(w.now, begun + milliseconds(1500)) << "an election may be under way";
  EXPECT_LE(w.now, begun + milliseconds(1600));
  EXPECT_GT(copies, 5);
  EXPECT_TRUE(w.silent());
}

TEST(Caller, PatienceDoesNotEndWhatAGoodAnswerEnds) {
  World w({.refusal_patience = milliseconds(1500), .pinned = true});
  w.put(1, "bank");
  w.answer(w.sent(), Code::no_leader);
  w.wait();
  w.answer(w.sent(), Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

// An earlier copy may have taken effect. The caller uses the whole deadline to find out.
TEST(Caller, PatienceIsForRefusalsOnly) {
  World w({.refusal_patience = milliseconds(1500), .pinned = true});
  w.open_window();
  const Time begun = w.now;
  w.put(1, "bank");
  w.answer(w.sent(), Code::disconnected);
  while (w.now < begun + milliseconds(4900)) {
    for (const Send& send : w.caller.take_sends()) w.answer(send, Code::no_leader);
    ASSERT_TRUE(w.nothing_ended());
    w.wait();
  }
  while (w.caller.open_count() > 0) w.wait();
  const Completion end = w.ended();
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
  EXPECT_GE(w.now, begun + milliseconds(5000));
}

// The nodes that a caller asks for keys of all partitions.
std::set<NodeId> coordinators_of(World& world) {
  const auto wide =
      MUST(topology::create_keyspace(*three_nodes(), {.name = "wide", .mode = Mode::ap, .partitions = 16}));
  world.caller.observe(std::make_shared<const topology::Catalog>(wide), world.now);
  std::set<NodeId> asked;
  for (std::uint64_t id = 1; id <= 100; ++id) {
    world.caller.submit(RequestId(id), {.keyspace = "wide", .verb = Verb::get, .key = std::to_string(id)}, world.now);
    const Send send = world.sent();
    asked.insert(send.node);
    world.answer(send, Code::ok);
  }
  return asked;
}

TEST(CallerPreference, EachClientStaysWithOneCoordinatorAndClientsSpread) {
  std::map<NodeId, int> clients;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    World world({.preference = Rng(seed).next()});
    const std::set<NodeId> asked = coordinators_of(world);
    ASSERT_EQ(asked.size(), 1U);
    ++clients[*asked.begin()];
  }
  for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_GT(clients[NodeId(node)], 10) << node;
  World without;
  EXPECT_EQ(coordinators_of(without).size(), 3U);
}

TEST(CallerPreference, RetriesStillGoRoundTheOwners) {
  World world({.preference = 5});
  world.put(1, "carts");
  std::set<NodeId> asked;
  for (int copy = 0; copy < 3; ++copy) {
    const Send send = world.sent();
    asked.insert(send.node);
    world.answer(send, Code::overloaded);
    world.wait();
  }
  EXPECT_EQ(asked.size(), 3U);
}

}  // namespace
}  // namespace rift::caller
