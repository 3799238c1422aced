// Fallback replicas: nodes that store writes for unreachable owners, at level ANY and in sloppy
// keyspaces. Five nodes, three copies; o1, o2 and o3 own the key, s1 and s2 do not.
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::put;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAreArray;

class ApStandIn : public testing::Test {
 protected:
  ApStandIn()
      : c(
            5, 1,
            [this](NodeId node, Options& options) {
              options.bounds.hints_max = hints_max;
              options.recovering = node == forgets;
            },
            3) {
    owners = c.keyspace().partitions.front().owners;
    for (const NodeId node : c.nodes()) {
      if (std::find(owners.begin(), owners.end(), node) == owners.end()) strangers.push_back(node);
    }
    o1 = owners[0], o2 = owners[1], o3 = owners[2], s1 = strangers[0], s2 = strangers[1];
  }
  void make_sloppy() {
    topology::Catalog next = c.catalog();
    next.epoch = MapEpoch(next.epoch.value() + 1);
    next.keyspaces.at("k").sloppy = true;
    c.change_catalog(std::move(next));
  }
  Response write(NodeId node, std::string_view key, std::string_view value, Level level) {
    return *c.call(node, kit::with_budget(at_level(put(key, value), level), milliseconds(3000)));
  }
  std::string read(NodeId node, Level level) {
    const auto reply = c.call(node, kit::with_budget(at_level(get("k"), level), milliseconds(3000)));
    if (reply->outcome != Outcome::done) return std::string(to_string(reply->code));
    return reply->found ? reply->value.to_string() : "absent";
  }
  // Whether every owner has the value and no other node holds anything.
  bool is_home(std::string_view key, std::string_view value) {
    for (const NodeId owner : owners) {
      const auto all = c.contents(owner);
      const auto held = all.find(std::string(key));
      if (held == all.end() || held->second.payload != Bytes(value)) return false;
    }
    return is_empty();
  }
  bool is_empty() {
    return std::all_of(strangers.begin(), strangers.end(), [&](NodeId node) {
      return c.contents(node).empty() && c.ap(node.value()).status().hints == 0 &&
             c.at(node).store().size(env::Table::hint) == 0;
    });
  }
  bool comes_home(std::string_view key, std::string_view value) {
    return c.run_until([&] { return is_home(key, value); }, seconds(10));
  }

  // The lost values in all ledgers.
  std::set<std::string> lost_values() {
    std::set<std::string> values;
    const auto all = wire::ledger_range(WallTime(), WallTime::max());
    for (const NodeId node : c.nodes()) {
      for (const auto& row : MUST(c.at(node).store().scan(env::Table::ledger, all, 1'000, 1'000'000)))
        values.insert(MUST(wire::decode_ledger(row.value)).loser.payload.to_string());
    }
    return values;
  }

  std::uint64_t hints_max = 100;
  NodeId forgets;  // the node whose next start finds an empty disk
  ApCluster c;
  std::vector<NodeId> owners, strangers;
  NodeId o1, o2, o3, s1, s2;
};

TEST_F(ApStandIn, AnyIsTakenWhereNoOwnerIsInReachAndComesHomeAfterTheHeal) {
  c.split(owners, strangers);
  const Response reply = write(s1, "k", "v", Level::any);
  EXPECT_EQ(reply.outcome, Outcome::done) << reply.why;
  EXPECT_EQ(reply.receipt.reached, Level::any) << "no level that counts owners";
  EXPECT_THAT(reply.receipt.acknowledged_by, ElementsAre(s1));
  EXPECT_THAT(reply.receipt.stand_ins, ElementsAre(s1));
  EXPECT_THAT(reply.receipt.hinted, UnorderedElementsAreArray(owners));
  EXPECT_EQ(c.ap(s1.value()).status().role, ReplicaRole::fallback);
  c.run_for(seconds(5));
  EXPECT_EQ(c.contents(s1).size(), 1U);
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v")) << "it goes from the stand-in with its last debt";
}

TEST_F(ApStandIn, OfAnyAnOwnerIsAsGoodAsEver) {
  const Response reply = write(o1, "k", "v", Level::any);
  EXPECT_EQ(reply.outcome, Outcome::done);
  EXPECT_FALSE(is_weaker(reply.receipt.reached, Level::one));
  EXPECT_THAT(reply.receipt.stand_ins, IsEmpty());
  EXPECT_TRUE(is_empty());
}

TEST_F(ApStandIn, T17OnlyAnyAndSloppyLetAStrangerAcknowledge) {
  c.split(owners, strangers);
  for (const Level level : {Level::unspecified, Level::one, Level::majority, Level::all}) {
    const Response reply = write(s1, "k", "v", level);
    EXPECT_EQ(reply.outcome, Outcome::not_done);
    EXPECT_EQ(reply.code, Code::wrong_node);
  }
  EXPECT_EQ(read(s1, Level::one), "wrong_node");
  // An owner does not count the acknowledgement of a fallback replica at ONE either.
  c.split({o1, s1, s2}, {o2, o3});
  const auto id = c.submit(o1, kit::with_budget(at_level(put("k", "v"), Level::one), milliseconds(500)));
  c.run_for(milliseconds(600));
  EXPECT_THAT(c.take_reply(o1, id)->receipt.acknowledged_by, ElementsAre(o1));
  EXPECT_EQ(write(o1, "k", "w", Level::majority).code, Code::level_unreachable);
  EXPECT_TRUE(is_empty());
}

TEST_F(ApStandIn, AnyIsAcknowledgedOnceItIsOnDiskAndSurvivesAPowerLoss) {
  c.split(owners, strangers);
  c.hold_disk(s1);
  const auto id = c.submit(s1, at_level(put("k", "v"), Level::any));
  c.run_for(milliseconds(500));
  EXPECT_FALSE(c.take_reply(s1, id));
  c.release_disk(s1);
  c.run_for(milliseconds(50));
  ASSERT_EQ(c.take_reply(s1, id)->outcome, Outcome::done);
  c.crash(s1);
  ASSERT_TRUE(c.restart(s1));
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

TEST_F(ApStandIn, WhatItKeepsPastItsBoundComesHomeToo) {
  c.split(owners, strangers);
  for (std::uint64_t i = 0; i < hints_max + 50; ++i)
    ASSERT_EQ(write(s1, fmt::format("k{}", i), "v", Level::any).outcome, Outcome::done);
  EXPECT_EQ(c.counter(s1.value(), Counter::dirty_marks), 3U);
  c.heal_and_see();
  EXPECT_TRUE(c.run_until([&] { return is_empty(); }, seconds(60)));
  for (const NodeId owner : owners) EXPECT_EQ(c.contents(owner).size(), hints_max + 50);
}

TEST_F(ApStandIn, ItKeepsOnUntilTheLastOwnerHasIt) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  c.heal();
  c.isolate(o3);
  c.observe(s1, {o1, o2, s1, s2});
  c.observe(s2, {o1, o2, s1, s2});
  ASSERT_TRUE(c.run_until([&] { return c.contents(o1).contains("k") && c.contents(o2).contains("k"); }, seconds(5)));
  c.run_for(seconds(2));
  EXPECT_EQ(c.contents(s1).size(), 1U);
  c.crash(s1);
  ASSERT_TRUE(c.restart(s1));
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

TEST_F(ApStandIn, T70ACopyThatIsLostOnItsWayIsSentAgain) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  std::size_t copies = 0;
  c.set_filter(
      [&](NodeId from, const Outgoing& message) { return from == s1 && is<wire::Store>(message) && copies++ == 0; });
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
  EXPECT_EQ(copies, owners.size() + 1);
}

// An owner was given up or replaced. A copy that only this owner still lacked has no receiver any
// more, so it is dropped.
TEST_F(ApStandIn, T28WhatOnlyAnOwnerThatLeftLackedIsDropped) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  c.heal();
  c.isolate(o3);
  c.observe(s1, {o1, o2, s1, s2});
  c.run_for(seconds(2));
  ASSERT_EQ(c.contents(s1).size(), 1U);
  // The others may have lost it since.
  c.at(o1).store() = kit::MapStore();
  c.take_ownership(o3);
  EXPECT_TRUE(c.run_until([&] { return c.contents(s1).empty(); }, seconds(5)));
  EXPECT_EQ(c.contents(o1).size(), 1U);
}

TEST_F(ApStandIn, T28WhatOnlyAnOwnerThatLeftLackedIsDroppedWithTheLastDebt) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  c.heal();
  c.isolate(o3);
  c.observe(s1, {o1, o2, s1, s2});
  c.run_for(seconds(2));
  c.isolate(o2);
  c.observe(s1, {o1, s1, s2});
  ASSERT_EQ(write(s1, "l", "v", Level::any).outcome, Outcome::done);
  c.run_for(seconds(2));
  c.take_ownership(o3);
  ASSERT_EQ(c.contents(s1).size(), 2U) << "one of them is still owed";
  c.heal();
  c.observe(s1, {o1, o2, s1, s2});
  EXPECT_TRUE(c.run_until([&] { return c.contents(s1).empty(); }, seconds(5)));
  EXPECT_EQ(c.contents(o2).size(), 2U);
}

TEST_F(ApStandIn, WhatWasWrittenMeanwhileWinsWhereItIsLaterAndTheLoserIsInALedger) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "early", Level::any).outcome, Outcome::done);
  c.run_for(milliseconds(20));
  ASSERT_EQ(write(o1, "k", "late", Level::majority).outcome, Outcome::done);
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "late"));
  std::uint64_t losses = 0;
  for (const NodeId node : c.nodes()) losses += c.counter(node.value(), Counter::concurrent_losses);
  EXPECT_GE(losses, 1U);
}

// Owners without space refuse a copy without merging it, although they hold a newer version. The
// newer version is no proof that the loss is in their ledger, so the fallback replica must keep its
// copy.
TEST_F(ApStandIn, ACopyThatIsRefusedIsOwedUntilItIsInALedger) {
  c.split({s1}, {o1, o2, o3, s2});
  ASSERT_EQ(write(s1, "k", "kept", Level::any).outcome, Outcome::done);
  c.run_for(milliseconds(50));
  ASSERT_EQ(write(o1, "k", "won", Level::all).outcome, Outcome::done);
  for (const NodeId owner : owners) c.at(owner).store().set_pressure(env::Pressure::stalled);
  c.heal_and_see();
  c.run_for(seconds(3));
  EXPECT_FALSE(is_empty()) << "nobody has taken it";
  for (const NodeId owner : owners) c.at(owner).store().set_pressure(env::Pressure::none);
  EXPECT_TRUE(comes_home("k", "won"));
  std::uint64_t told = 0;
  for (const NodeId owner : owners) told += c.counter(owner.value(), Counter::concurrent_losses);
  EXPECT_GE(told, 1U);
}

// Writes and repairs are kept: their sender may know a newer map, in which this node is an owner.
TEST_F(ApStandIn, DropsHintsAndResyncsThatAreMeantForAnOwner) {
  wire::Store store{.token = 1, .reason = wire::StoreReason::write, .key = "k", .envelope = {}};
  store.envelope.kind = causal::Kind::value;
  store.envelope.stamp = {.hlc = causal::Hlc::from_wall(WallTime(milliseconds(1'000))),
                          .dot = {.node = o1, .incarnation = 1, .sequence = 1}};
  for (const auto reason : {wire::StoreReason::hint, wire::StoreReason::sync}) {
    store.reason = reason;
    c.at(s1).receive(o1, env::Lane::data, wire::encode_message(store));
  }
  c.run_for(milliseconds(50));
  EXPECT_TRUE(c.contents(s1).empty());
  EXPECT_EQ(c.counter(s1.value(), Counter::messages_dropped), 2U);
}

TEST_F(ApStandIn, AnAtomicKeyspaceRefusesAnyByName) {
  topology::Catalog next = c.catalog();
  next.epoch = MapEpoch(next.epoch.value() + 1);
  topology::Keyspace& keyspace = next.keyspaces.at("k");
  keyspace.atomic = true;
  keyspace.read = keyspace.write = Level::majority;
  c.change_catalog(std::move(next));
  const Response reply = write(o1, "k", "v", Level::any);
  EXPECT_EQ(reply.code, Code::unsupported);
  EXPECT_EQ(reply.outcome, Outcome::not_done);
}

// The fallback replica drops what it has delivered, so its next write of the key has not seen that
// version. The owners must report the version as lost.
TEST_F(ApStandIn, T01WhatItHasForgottenItDoesNotOverwriteUnseen) {
  for (const char* value : {"first", "second"}) {
    c.split(owners, strangers);
    ASSERT_EQ(write(s1, "k", value, Level::any).outcome, Outcome::done);
    c.heal_and_see();
    ASSERT_TRUE(comes_home("k", value));
  }
  EXPECT_THAT(lost_values(), ElementsAre("first"));
}

// A client that has seen only the later write of a fallback replica has not seen the earlier one
// that the replica had dropped.
TEST_F(ApStandIn, T01WhoHasSeenALaterWriteOfAStandInHasNotSeenItsEarlierOnes) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "first", Level::any).outcome, Outcome::done);
  c.heal_and_see();
  ASSERT_TRUE(comes_home("k", "first"));
  c.split(owners, {s1});
  c.split(owners, {s2});
  c.cut_both(s1, s2);
  const Response second = write(s1, "k", "second", Level::any);
  Request third = at_level(put("k", "third"), Level::any);
  third.seen = second.version;
  ASSERT_EQ(c.call(s2, third)->outcome, Outcome::done);
  c.heal();
  c.isolate(s1);
  for (const NodeId node : c.nodes()) c.observe(node, {o1, o2, o3, s2});
  c.run_for(seconds(3));
  ASSERT_EQ(c.contents(o1).at("k").payload, Bytes("third"));
  EXPECT_THAT(lost_values(), ElementsAre("first"));
}

// A fallback replica forgets which owners it has delivered to. An owner that receives a copy from
// it must therefore create hints for the other owners.
TEST_F(ApStandIn, WhatAnOwnerHasLostSinceItWasGivenComesFromTheOthers) {
  c.split(owners, strangers);
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  c.heal();
  c.cut_both(s1, o2);
  c.cut_both(s1, o3);
  c.set_filter([](NodeId, const Outgoing& message) { return is<wire::HintOffer>(message); });
  c.observe(s1, {o1, s1, s2});
  ASSERT_TRUE(c.run_until([&] { return c.contents(o1).contains("k"); }, seconds(5)));
  c.run_for(seconds(1));
  c.crash(o1);
  env::WriteBatch lost;
  for (const env::Table table : {env::Table::meta, env::Table::state_ap, env::Table::hint})
    lost.erase_range(table, std::string_view("\0", 1), "\xff");
  MUST(c.at(o1).store().apply(lost));
  forgets = o1;
  ASSERT_TRUE(c.restart(o1));
  c.observe(s1, {s1, s2});
  c.set_filter({});
  c.run_for(seconds(5));
  ASSERT_EQ(c.ap(o1.value()).status().role, ReplicaRole::owner) << "the other owners had nothing more for it";
  ASSERT_FALSE(c.contents(o1).contains("k"));
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

class ApSloppy : public ApStandIn {
 protected:
  ApSloppy() { make_sloppy(); }
};

TEST_F(ApSloppy, BothSidesOfACutReachAMajority) {
  c.split({o1, s1, s2}, {o2, o3});
  const Response few = write(o1, "k", "few", Level::majority);
  EXPECT_EQ(few.outcome, Outcome::done) << few.why;
  EXPECT_EQ(few.receipt.reached, Level::majority);
  EXPECT_EQ(few.receipt.acknowledged_by.size(), 2U);
  EXPECT_EQ(few.receipt.stand_ins.size(), 1U);
  c.run_for(milliseconds(20));
  const Response many = write(o2, "k", "many", Level::majority);
  EXPECT_EQ(many.outcome, Outcome::done);
  EXPECT_THAT(many.receipt.stand_ins, IsEmpty());
  EXPECT_EQ(read(o1, Level::majority), "few") << "two majorities that do not meet";
  EXPECT_EQ(read(o2, Level::majority), "many");
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "many"));
}

TEST_F(ApSloppy, WithoutAnyOwnerStrangersMakeTheQuorum) {
  c.split(owners, strangers);
  const Response reply = write(s1, "k", "v", Level::majority);
  EXPECT_EQ(reply.outcome, Outcome::done) << reply.why;
  EXPECT_THAT(sorted(reply.receipt.stand_ins), ElementsAre(s1, s2));
  EXPECT_EQ(read(s1, Level::majority), "v");
  EXPECT_EQ(read(s2, Level::majority), "v");
  EXPECT_EQ(read(o1, Level::majority), "absent");
  EXPECT_EQ(write(s1, "k", "w", Level::all).code, Code::level_unreachable);
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

TEST_F(ApSloppy, AReadThatBringsAValueToAStandInOwesItToTheOwners) {
  c.split(owners, strangers);
  c.set_filter([&](NodeId, const Outgoing& message) { return message.to == s2 && is<wire::Store>(message); });
  ASSERT_EQ(write(s1, "k", "v", Level::any).outcome, Outcome::done);
  c.set_filter({});
  EXPECT_EQ(read(s2, Level::majority), "v");
  EXPECT_EQ(c.contents(s2).size(), 1U) << "written back to a majority, this one included";
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

TEST_F(ApSloppy, ForAnOwnerThatFallsSilentTheNextNodeIsAsked) {
  c.split({o1, s1, s2}, {o2, o3}, false);
  const Response reply = write(o1, "k", "v", Level::majority);
  EXPECT_EQ(reply.outcome, Outcome::done) << reply.why;
  EXPECT_EQ(reply.receipt.stand_ins.size(), 1U);
  EXPECT_EQ(read(o1, Level::majority), "v");
  c.heal_and_see();
  EXPECT_TRUE(comes_home("k", "v"));
}

TEST_F(ApSloppy, WhileOwnersAreInReachNobodyStandsIn) {
  const Response reply = write(o1, "k", "v", Level::all);
  EXPECT_EQ(reply.receipt.reached, Level::all);
  EXPECT_THAT(reply.receipt.stand_ins, IsEmpty());
  EXPECT_EQ(read(o2, Level::all), "v");
  EXPECT_TRUE(is_empty());
}

}  // namespace
}  // namespace rift::ap
