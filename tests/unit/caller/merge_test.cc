// A caller and the ap keyspaces that merge or move: what it repeats, and whom it asks.
#include "tests/unit/caller/world.h"

namespace rift::caller {
namespace {

using topology::Merge;

// The next map, in which `change` has altered `carts`.
template <class Change>
void alter_carts(World& w, Change change) {
  topology::Catalog map = *w.caller.catalog();
  map.epoch = MapEpoch(map.epoch.value() + 1);
  change(map.keyspaces.at("carts"));
  w.caller.observe(std::make_shared<const topology::Catalog>(std::move(map)), w.now);
}

void set_merge(World& w, Merge merge) {
  alter_carts(w, [merge](topology::Keyspace& carts) { carts.merge = merge; });
}

void set_owner(World& w, NodeId owner) {
  alter_carts(w, [owner](topology::Keyspace& carts) { carts.partitions.front().owners = {owner}; });
}

Operation increment(std::string request_id) {
  return {.keyspace = "carts",
          .verb = Verb::increment,
          .key = "k",
          .operands = Operands{.delta = 1},
          .request_id = std::move(request_id)};
}

Operation change_of_set(Verb verb) {
  return {.keyspace = "carts", .verb = verb, .key = "k", .operands = Operands{.elements = {Bytes("milk")}}};
}

TEST(ApCounter, RepeatsAnIncrementWithARequestIdAtAnotherOwner) {
  for (const Code code : {Code::disconnected, Code::timeout, Code::level_missed}) {
    World w;
    set_merge(w, Merge::counter);
    w.caller.submit(RequestId(1), increment("click-1"), w.now);
    const Send first = w.sent();
    w.answer(first, code);
    w.wait();
    const Send second = w.sent();
    EXPECT_NE(second.node, first.node);
    ASSERT_TRUE(first.request.op.has_value());
    EXPECT_EQ(second.request.op, first.request.op);
    w.answer(second, Code::ok);
    EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  }
}

TEST(ApCounter, DoesNotWaitForASilentOwnerIfTheIncrementHasARequestId) {
  World w;
  set_merge(w, Merge::counter);
  w.caller.submit(RequestId(1), increment("click-1"), w.now);
  const Send first = w.sent();
  w.pass(milliseconds(1100));
  EXPECT_NE(w.sent().node, first.node);
}

TEST(ApCounter, StaysUnknownIfTheRepetitionIsRefused) {
  World w;
  set_merge(w, Merge::counter);
  w.caller.submit(RequestId(1), increment("click-1"), w.now);
  w.answer(w.sent(), Code::level_missed);
  w.wait();
  Response refusal = refuse(w.sent().request.id, Code::too_large, "too many request ids");
  refusal.receipt.duplicate = true;
  w.caller.receive(refusal, w.now);
  const Response last = w.ended().response;
  EXPECT_EQ(last.outcome, Outcome::unknown);
  EXPECT_EQ(last.code, Code::level_missed);
}

TEST(MergingKeyspace, GetsNoOtherWriteTwice) {
  const std::vector<std::pair<Merge, Operation>> writes = {
      {Merge::counter, increment("")},
      {Merge::set, change_of_set(Verb::add)},
      {Merge::set, change_of_set(Verb::remove)},
      {Merge::siblings, {.keyspace = "carts", .verb = Verb::put, .key = "k", .operands = Operands{.context = "c"}}}};
  for (const auto& [merge, write] : writes) {
    World w;
    set_merge(w, merge);
    w.caller.submit(RequestId(1), write, w.now);
    const Send only = w.sent();
    EXPECT_EQ(only.request.operands, write.operands);
    w.pass(milliseconds(3000));
    w.answer(only, Code::disconnected);
    EXPECT_EQ(w.ended().response.outcome, Outcome::unknown);
    EXPECT_TRUE(w.silent());
  }
}

TEST(MergingKeyspace, RefusesARequestIdUnlessItHoldsCounters) {
  for (const Merge merge : {Merge::lww, Merge::siblings, Merge::set}) {
    World w;
    set_merge(w, merge);
    w.caller.submit(RequestId(1), increment("click-1"), w.now);
    EXPECT_TRUE(w.silent());
    EXPECT_EQ(w.ended().response.code, Code::unsupported);
  }
}

TEST(MergingKeyspace, ReadOwnCarriesTheVersionOfAnUpdate) {
  const Version written{.hlc = 9, .dot_node = NodeId(1), .dot_incarnation = 2, .dot_sequence = 3};
  for (const Operation& update : {change_of_set(Verb::add), change_of_set(Verb::remove), increment("")}) {
    World w({.read_own = true});
    w.caller.submit(RequestId(1), update, w.now);
    Response done;
    done.id = w.sent().request.id;
    done.version = written;
    w.caller.receive(done, w.now);
    w.get(2, "carts");
    EXPECT_EQ(w.sent().request.seen, written);
    w.caller.submit(RequestId(3), update, w.now);
    EXPECT_EQ(w.sent().request.seen, written);
  }
}

TEST(MovedPartition, IsAskedAtItsNewOwnerOnceAnAnswerHasNamedANewerMap) {
  World w;
  set_owner(w, NodeId(1));
  w.put(1, "carts");
  Response forwarded;
  forwarded.id = w.sent().request.id;
  forwarded.receipt.epoch = MapEpoch(w.caller.catalog()->epoch.value() + 1);
  w.caller.receive(forwarded, w.now);
  EXPECT_TRUE(w.caller.take_map_request());
  set_owner(w, NodeId(3));
  w.put(2, "carts");
  EXPECT_EQ(w.sent().node, NodeId(3));
}

TEST(MovedPartition, ServesAWriteThatItsFormerOwnerCannotTakeOrForward) {
  for (const Code code : {Code::unreachable, Code::level_unreachable, Code::wrong_node}) {
    World w;
    set_owner(w, NodeId(1));
    w.put(1, "carts");
    Response refusal = refuse(w.sent().request.id, code, "");
    if (code != Code::unreachable) refusal.receipt.epoch = MapEpoch(w.caller.catalog()->epoch.value() + 1);
    w.caller.receive(refusal, w.now);
    EXPECT_TRUE(w.nothing_ended()) << to_string(code);
    EXPECT_TRUE(w.caller.take_map_request());
    set_owner(w, NodeId(3));
    w.wait();
    const Send second = w.sent();
    EXPECT_EQ(second.node, NodeId(3));
    w.answer(second, Code::ok);
    EXPECT_EQ(w.ended().response.outcome, Outcome::done);
  }
}

}  // namespace
}  // namespace rift::caller
