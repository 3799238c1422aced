// Keyspaces with siblings, sets and counters.
#include <gtest/gtest.h>

#include "base/coding.h"
#include "base/node_list.h"
#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;
using topology::Merge;
using Texts = std::vector<std::string>;

void split_off_n3(RepairingCluster& c) { c.split(nodes_of({1, 2}), nodes_of({3})); }

void heal(RepairingCluster& c) {
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(10)));
}

TEST(ApSiblings, BothSidesOfASplitStayUntilAWriteHasSeenThem) {
  RepairingCluster c(Merge::siblings);
  split_off_n3(c);
  c.must(1, put("k", "milk"));
  c.must(3, put("k", "eggs"));
  heal(c);
  const Response both = c.must(2, get("k"));
  EXPECT_EQ(c.values(2), (Texts{"milk", "eggs"}));
  EXPECT_EQ(both.value, Bytes("eggs"));
  c.must(1, put("k", "tea"));
  c.must(3, replacing(put("k", "milk, eggs"), both), Level::all);
  EXPECT_EQ(c.values(1), (Texts{"tea", "milk, eggs"}));
  EXPECT_EQ(c.total(Counter::concurrent_losses), 0U);
}

TEST(ApSiblings, T08WritersThatTakeTurnsLeaveOneSiblingEach) {
  RepairingCluster c(Merge::siblings);
  c.must(1, put("k", "first"), Level::all);
  std::vector<Response> reads(2, c.must(1, get("k")));
  for (std::uint32_t i = 0; i < 200; ++i) {
    c.must(1 + i % 3, replacing(put("k", std::to_string(i)), reads[i % 2]), Level::all);
    reads[i % 2] = c.must(1 + i % 3, get("k"));
    ASSERT_LE(reads[i % 2].collection->values.size(), 2U);
  }
  EXPECT_LT(reads[0].collection->context.size(), 150U);
}

TEST(ApSiblings, T08BlindWritesStopAtTheCapAndWritesThatShrinkPassAboveIt) {
  RepairingCluster c(Merge::siblings);
  split_off_n3(c);
  c.must(1, put("k", "first"));
  const Response first = c.must(1, get("k"));
  for (std::size_t i = 1; i < limits::siblings_max; ++i) c.must(1, put("k", "a")), c.must(3, put("k", "b"));
  EXPECT_EQ(c.call(NodeId(1), put("k", "one too many"))->code, Code::too_large);
  heal(c);
  EXPECT_EQ(c.values(3).size(), 2 * limits::siblings_max - 1);
  c.must(3, replacing(del("k"), first));
  c.must(3, replacing(put("k", "all"), c.must(3, get("k"))));
  EXPECT_EQ(c.values(3), Texts{"all"});
}

TEST(ApSiblings, AContextRemovesAValueThatArrivesAfterIt) {
  RepairingCluster c(Merge::siblings);
  split_off_n3(c);
  c.must(1, put("k", "old"));
  c.must(3, replacing(put("k", "new"), c.must(1, get("k"))));
  heal(c);
  EXPECT_EQ(c.values(1), Texts{"new"});
}

TEST(ApSiblings, AContextOfAnotherKeyOrADamagedOneIsRefused) {
  RepairingCluster c(Merge::siblings);
  c.must(1, put("other", "v"));
  Response read = c.must(1, get("other"));
  EXPECT_EQ(c.call(NodeId(1), replacing(put("k", "v"), read))->code, Code::invalid);
  const std::string good = read.collection->context.to_string();
  for (std::size_t size = 1; size < good.size(); ++size) {
    read.collection->context = good.substr(0, size);
    EXPECT_EQ(c.call(NodeId(1), replacing(put("other", "v"), read))->code, Code::invalid) << size;
  }
}

Request with_forged(const causal::State& context, const RepairingCluster& c) {
  const Bytes body = wire::encode(context);
  std::string sealed;
  put_u32(sealed, crc32c(body, crc32c("k", c.partition().value())));
  Request request = put("k", "forged");
  request.operands.ensure().context = sealed.append(body.view());
  return request;
}

TEST(ApSiblings, AForgedContextNeitherBloatsTheKeyNorRemovesLaterWrites) {
  RepairingCluster c(Merge::siblings);
  const causal::Hlc now = causal::Hlc::from_wall(c.at(1).now().wall);
  causal::State crowd;
  for (std::uint64_t life = 1; life <= 1000; ++life) crowd.writers.push_back({.newest = {now, NodeId(9), life}});
  EXPECT_EQ(c.call(NodeId(1), with_forged(crowd, c))->code, Code::invalid);
  split_off_n3(c);
  c.must(1, with_forged({.horizon = causal::Hlc::from_wall(now.wall() + milliseconds(200))}, c));
  c.must(3, put("k", "later"));
  heal(c);
  EXPECT_EQ(c.values(1).size(), 2U);
}

TEST(ApSiblings, ALifeGoesOnAfterFourBillionWritesOfItsNode) {
  causal::Stamper old({.node = NodeId(1), .incarnation = 7ULL << 32, .last_sequence = 5ULL << 32, .ceiling = {}});
  RepairingCluster c(Merge::siblings, 3, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(1)) options.stamper = &old;
  });
  for (int i = 0; i < 10; ++i) c.must(1, put("k", "v"));
  EXPECT_EQ(MUST(wire::decode_state(c.contents(1).at("k").payload)).writers.size(), 1U);
}

TEST(ApSiblings, T09AWriteAfterALostRecordIsNotTakenForOneThatWasSeen) {
  RepairingCluster c(Merge::siblings);
  c.must(3, put("k", "before"), Level::all);
  c.at(3).store().poke(env::Table::state_ap, c.disk_key("k"), Bytes("rot"));
  EXPECT_EQ(c.call(NodeId(3), put("k", "too early"))->outcome, Outcome::not_done);
  ASSERT_TRUE(c.run_until([&] { return c.counter(3, Counter::unreadable) == 0; }));
  split_off_n3(c);
  c.must(3, put("k", "after the damage"));
  c.crash(NodeId(3));
  MUST(c.restart(NodeId(3)));
  c.must(3, put("k", "after the crash"));
  heal(c);
  EXPECT_EQ(c.values(1), (Texts{"before", "after the damage", "after the crash"}));
}

// The copy of n2 names the life of n3, but lacks the second write of that life.
TEST(ApSiblings, T09ARepairFromAStaleCopyContinuesNoLife) {
  RepairingCluster c(Merge::siblings);
  c.must(3, put("k", "first"), Level::all);
  c.split(nodes_of({1, 3}), nodes_of({2}));
  c.must(3, put("k", "second"), Level::majority);
  c.at(3).store().poke(env::Table::state_ap, c.disk_key("k"), Bytes("rot"));
  c.heal_and_see();
  c.split(nodes_of({2, 3}), nodes_of({1}));
  EXPECT_EQ(c.call(NodeId(3), put("k", "too early"))->outcome, Outcome::not_done);
  ASSERT_TRUE(c.run_until([&] { return c.counter(3, Counter::unreadable) == 0; }));
  ASSERT_EQ(c.values(3), Texts{"first"});
  c.must(3, put("k", "third"));
  heal(c);
  EXPECT_EQ(c.values(1), (Texts{"first", "second", "third"}));
}

// A fallback replica erases a record that all owners have received.
TEST(ApSiblings, T09ALateCopyOfADeliveredRecordContinuesNoLife) {
  RepairingCluster c(Merge::siblings, 4);
  const std::vector<NodeId> owners = c.keyspace().partitions.front().owners;
  std::uint32_t fallback = 1;
  while (holds(owners, NodeId(fallback))) ++fallback;
  c.split({NodeId(fallback)}, owners);
  c.must(fallback, put("k", "first"), Level::any);
  const wire::Store late{.reason = wire::StoreReason::stand_in, .key = "k", .envelope = c.contents(fallback).at("k")};
  c.must(fallback, put("k", "second"), Level::any);
  c.heal_and_see();
  ASSERT_TRUE(c.run_until([&] { return c.contents(fallback).empty(); }));
  c.split({NodeId(fallback)}, owners);
  c.at(fallback).receive(owners.front(), env::Lane::data, wire::encode_message(late));
  c.must(fallback, put("k", "third"), Level::any);
  c.heal_and_see();
  ASSERT_TRUE(c.run_until([&] { return c.contents(fallback).empty(); }));
  EXPECT_EQ(c.values(owners.front().value()), (Texts{"first", "second", "third"}));
}

TEST(ApSiblings, T10AnOldTombstoneDoesNotDeleteTheKeysNextLife) {
  RepairingCluster c(Merge::siblings);
  c.must(1, put("k", "first"), Level::all);
  c.must(1, del("k"), Level::all);
  const wire::Store late{.reason = wire::StoreReason::hint, .key = "k", .envelope = c.contents(1).at("k")};
  c.run_for(purge_time);
  ASSERT_TRUE(c.contents(1).empty());
  c.must(1, put("k", "second"), Level::all);
  c.at(1).receive(NodeId(2), env::Lane::data, wire::encode_message(late));
  EXPECT_EQ(c.values(1, Level::all), Texts{"second"});
}

TEST(ApSiblings, WhatFitsIntoNoMessageGoesToTheLedger) {
  RepairingCluster c(Merge::siblings, 6);
  for (const NodeId node : c.nodes()) c.isolate(node), c.observe(node, {node});
  for (const NodeId node : c.nodes()) c.must(node.value(), put("k", std::string(250'000, 'v')), Level::any);
  c.heal_and_see();
  c.run_for(seconds(5));
  for (const std::uint32_t node : {1U, 2U, 3U}) EXPECT_EQ(c.values(node).size(), 4U);
  EXPECT_GE(c.total(Counter::concurrent_losses), 2U);
}

TEST(ApSet, T14AnAddWinsOverARemoveThatHadNotSeenIt) {
  RepairingCluster c(Merge::set);
  c.must(1, to_set(Verb::add, {"milk", "eggs", "tea"}), Level::all);
  split_off_n3(c);
  c.must(3, to_set(Verb::add, {"milk", "bread"}));
  c.must(1, to_set(Verb::remove, {"milk", "eggs", "bread"}));
  c.heal_and_see();
  EXPECT_EQ(c.values(2, Level::all), (Texts{"bread", "milk", "tea"})) << "a read merges before any hint has come";
  EXPECT_TRUE(c.converged());
}

TEST(ApSet, ARemoveAtMajorityOrWithATokenFindsWhatItsOwnerLacks) {
  RepairingCluster c(Merge::set);
  split_off_n3(c);
  c.must(1, to_set(Verb::add, {"milk", "tea"}), Level::majority);
  c.heal_and_see();
  c.must(3, to_set(Verb::remove, {"milk"}), Level::majority);
  EXPECT_EQ(c.values(3), Texts{"tea"});
  Request remove = to_set(Verb::remove, {"eggs"});
  remove.seen = write_alone(c, 1, to_set(Verb::add, {"eggs"})).version;
  c.must(3, to_set(Verb::add, {"later"}));
  c.must(3, remove);
  EXPECT_EQ(c.values(3), (Texts{"later", "tea"}));
}

TEST(ApSet, ARemoveAtAnyFindsWhatItsTokenNames) {
  RepairingCluster c(Merge::set);
  Request remove = to_set(Verb::remove, {"milk"});
  remove.seen = write_alone(c, 1, to_set(Verb::add, {"milk"})).version;
  c.must(2, remove, Level::any);
  EXPECT_EQ(c.values(1, Level::all), Texts{});
}

TEST(ApSet, ACopyThatIsBehindAcknowledgesNoRemoveThatItCannotCarryOut) {
  RepairingCluster c(Merge::set);
  c.must(1, to_set(Verb::add, {"milk"}), Level::all);
  c.run_for(purge_time);
  c.at(3).store().poke(env::Table::state_ap, c.disk_key("k"), std::nullopt);
  ASSERT_TRUE(c.run_until([&] { return c.counter(3, Counter::damaged_records) > 0; }, 2 * quick_tuning.scrub_every));
  EXPECT_EQ(c.call(NodeId(3), at_level(to_set(Verb::remove, {"milk"}), Level::majority))->code, Code::not_ready);
  c.run_for(purge_time);
  c.must(3, to_set(Verb::remove, {"milk"}), Level::majority);
  EXPECT_EQ(c.values(1, Level::all), Texts{});
}

TEST(ApSet, ARecordThatRotsDuringTheReadOfARemoveMakesItNotDone) {
  RepairingCluster c(Merge::set);
  c.must(1, to_set(Verb::add, {"milk"}), Level::all);
  c.submit(NodeId(3), {at_level(to_set(Verb::remove, {"milk"}), Level::all)});
  c.at(3).store().poke(env::Table::state_ap, c.disk_key("k"), Bytes("rot"));
  c.run_for(seconds(1));
  const std::vector<Response> replies = c.at(3).take_replies();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].code, Code::not_ready);
}

TEST(ApSet, AFullSetTakesRemovesAndAnEmptyOneIsAbsent) {
  RepairingCluster c(Merge::set);
  const std::string a(200'000, 'a'), b(200'000, 'b');
  split_off_n3(c);
  c.must(1, to_set(Verb::add, {a, "x"}));
  c.must(3, to_set(Verb::add, {b}));
  heal(c);
  EXPECT_EQ(c.call(NodeId(1), to_set(Verb::add, {"y"}))->code, Code::too_large);
  c.must(1, to_set(Verb::remove, {"x"}));
  c.must(1, del("k"));
  EXPECT_FALSE(c.must(1, get("k")).found);
}

TEST(ApCounter, AFallbackCannotAcknowledgeAnIncrementThatHasRottedAway) {
  RepairingCluster c(Merge::counter, 4);
  c.change([](topology::Keyspace& keyspace) { keyspace.sloppy = true; });
  c.split(kit::nodes_of({1}), kit::nodes_of({2, 3}), false);
  const auto id = c.submit(NodeId(1), kit::with_budget(at_level(increment(1), Level::majority), seconds(2)));
  c.run_for(milliseconds(100));
  c.at(1).store().poke(env::Table::state_ap, c.disk_key("k"), Bytes("rot"));
  EXPECT_EQ(c.call(NodeId(1), increment(10))->outcome, Outcome::not_done);
  c.run_for(seconds(3));
  EXPECT_EQ(c.take_reply(NodeId(1), id)->outcome, Outcome::unknown);
}

TEST(ApCounter, T13AnIncrementCountsOnceWhicheverNodesItGoesThrough) {
  RepairingCluster c(Merge::counter, 4);
  for (const NodeId node : c.nodes()) c.isolate(node), c.observe(node, {node});
  for (const NodeId node : c.nodes()) {
    EXPECT_EQ(c.must(node.value(), increment(100, "order 7"), Level::any).value, Bytes("100"));
    c.must(node.value(), increment(-1), Level::any);
  }
  c.heal_and_see();
  c.run_for(seconds(5));
  EXPECT_TRUE(c.must(2, increment(100, "order 7")).receipt.duplicate);
  EXPECT_EQ(c.must(1, get("k"), Level::all).value, Bytes("96"));
}

TEST(ApCounter, StaysExactAndSmallOverHoursOfIdsAndRestarts) {
  RepairingCluster c(Merge::counter, 3,
                     [](NodeId, ap::Options& options) { options.tuning.compare_every = seconds(30); });
  for (std::uint32_t i = 0; i < 300; ++i) {
    const std::uint32_t node = 1 + i % 3;
    c.must(node, increment(1, std::to_string(i)), Level::majority);
    c.must(node, increment(1000));
    c.run_for(std::chrono::minutes(1));
    if (i % 10 != 0) continue;
    c.crash(NodeId(node));
    MUST(c.restart(NodeId(node)));
  }
  EXPECT_EQ(c.must(1, get("k"), Level::all).value, Bytes("300300"));
  EXPECT_LT(c.contents(1).at("k").payload.size(), 600U);
}

TEST(ApMerges, WhatAPolicyLacksIsRefusedByName) {
  const auto why = [](Merge merge, Request request) {
    const auto reply = RepairingCluster(merge).call(NodeId(1), std::move(request));
    return reply->code == Code::unsupported ? reply->why + "; " + reply->hint : "";
  };
  EXPECT_NE(why(Merge::lww, increment(1)).find("--merge counter"), std::string::npos);
  EXPECT_NE(why(Merge::siblings, to_set(Verb::add, {"a"})).find("--merge set"), std::string::npos);
  EXPECT_NE(why(Merge::set, put("k", "v")).find("add or remove"), std::string::npos);
  EXPECT_NE(why(Merge::counter, del("k")).find("negative"), std::string::npos);
}

TEST(ApCounter, AFullCounterForgetsItsRequestIdsWithoutOtherWrites) {
  RepairingCluster c(Merge::counter);
  c.must(1, increment(1, "first"), Level::all);
  causal::Envelope full = c.contents(1).at("k");
  causal::State state = MUST(wire::decode_state(full.payload));
  for (std::size_t i = 1; i < limits::counter_ids_max; ++i) {
    full.stamp.hlc = causal::successor(full.stamp.hlc);
    causal::add(state, causal::id_of(full.stamp), {Bytes(std::to_string(i))}, 1);
  }
  full.payload = wire::encode(state);
  const wire::Store store{.reason = wire::StoreReason::hint, .key = "k", .envelope = full};
  c.at(2).receive(NodeId(1), env::Lane::data, wire::encode_message(store));
  const auto try_more = [&] { return c.call(NodeId(2), increment(1, "more"))->code; };
  ASSERT_EQ(try_more(), Code::overloaded);
  c.run_for(limits::counter_id_lifetime + purge_time);
  try_more();
  c.run_for(purge_time);
  EXPECT_EQ(try_more(), Code::ok);
  EXPECT_EQ(c.must(1, get("k"), Level::all).value, Bytes(std::to_string(limits::counter_ids_max + 1)));
}

}  // namespace
}  // namespace rift::ap
