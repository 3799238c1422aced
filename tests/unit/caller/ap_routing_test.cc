// Which replica of an ap keyspace gets a request, and when another one is tried.
#include "caller/caller.h"

#include "world.h"

namespace rift::caller {
namespace {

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
