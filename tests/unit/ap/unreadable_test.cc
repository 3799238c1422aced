// Records that do not decode, and ranges that the store has dropped: nothing is destroyed, and no
// such key is absent.
#include "ap/repair/gaps.h"
#include "tests/kit/misreading.h"
#include "tests/unit/ap/repairing_cluster.h"

namespace rift::ap::unreadable_test {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;
using topology::Merge;

class Cluster : public RepairingCluster {
 public:
  using RepairingCluster::RepairingCluster;

  void reject(std::initializer_list<std::uint32_t> on, const std::string& name = "k") {
    run_for(milliseconds(20));
    for (const std::uint32_t node : on) kit::reject_record(at(node).store(), env::Table::state_ap, disk_key(name));
  }
  void restart_all() {
    for (const NodeId node : nodes()) {
      crash(node, kit::TurnHarness::Crash::kill);
      MUST(restart(node));
    }
    run_for(purge_time);
  }
  void correct_the_decoder() {
    for (const NodeId node : nodes()) kit::accept_records(at(node).store());
    restart_all();
  }
  void drop_block(std::uint32_t node, const std::string& name) {
    env::WriteBatch batch;
    batch.erase(env::Table::state_ap, disk_key(name));
    mark_gap(partition(), {disk_key(name), disk_key(name) + '\0'}, batch);
    MUST(at(node).store().apply(batch));
  }
  void expect_errors() {
    Request scan = get("");
    scan.verb = Verb::scan;
    for (const NodeId node : nodes_of({1, 2, 3})) {
      for (const Level level : {Level::one, Level::majority, Level::all})
        EXPECT_EQ(call(node, at_level(get("k"), level))->outcome, Outcome::not_done) << to_string(level);
      EXPECT_EQ(call(node, scan)->outcome, Outcome::not_done);
    }
    run_for(seconds(1));
  }
};

TEST(ApUnreadable, ARecordThatAllOwnersRejectIsAnErrorAndComesBack) {
  Cluster c;
  c.must(1, put("k", "precious"), Level::all);
  c.must(1, put("other", "v"), Level::all);
  c.run_for(purge_time);
  c.reject({1, 2, 3});
  c.expect_errors();
  c.run_for(quick_tuning.scrub_every);
  c.restart_all();
  EXPECT_EQ(c.total(Counter::unreadable_last_copies), 3U);
  c.expect_errors();
  EXPECT_EQ(c.must(2, get("other"), Level::all).value, Bytes("v"));
  c.correct_the_decoder();
  EXPECT_EQ(c.must(2, get("k"), Level::all).value, Bytes("precious"));
  EXPECT_EQ(c.total(Counter::unreadable), 0U);
  EXPECT_EQ(c.total(Counter::keys), 6U);
}

TEST(ApUnreadable, CanBeOverwrittenOrDeleted) {
  for (const bool is_atomic : {false, true}) {
    for (const Request& write : {put("k", "new"), del("k")}) {
      Cluster c;
      c.change([&](topology::Keyspace& keyspace) { keyspace.atomic = is_atomic; });
      c.must(1, put("k", "old"), Level::all);
      c.reject({1, 2, 3});
      c.expect_errors();
      c.must(2, write, Level::all);
      EXPECT_EQ(c.must(3, get("k"), Level::all).value, write.value);
      c.run_for(purge_time);
      c.correct_the_decoder();
      EXPECT_EQ(c.must(3, get("k"), Level::all).value, write.value);
    }
  }
}

TEST(ApUnreadable, ASetOrCounterTakesOnlyADelete) {
  for (const Merge merge : {Merge::set, Merge::counter}) {
    Cluster c(merge);
    const Request change = merge == Merge::set ? to_set(Verb::add, {"milk"}) : increment(5);
    c.must(1, change, Level::all);
    c.reject({1, 2, 3});
    c.expect_errors();
    EXPECT_EQ(c.call(NodeId(1), change)->outcome, Outcome::not_done);
    c.must(1, del("k"), Level::all);
    c.correct_the_decoder();
    EXPECT_EQ(c.must(2, get("k"), Level::all).value, Bytes(merge == Merge::set ? "" : "0"));
    EXPECT_TRUE(c.values(2).empty());
    c.must(1, change, Level::all);
  }
}

TEST(ApUnreadable, ADeleteCountsOnAnOwnerThatHasNotHeardFromAllOthers) {
  Cluster c(Merge::counter);
  c.must(1, increment(5), Level::all);
  c.reject({1, 2, 3});
  c.split(nodes_of({2}), nodes_of({3}));
  c.call(NodeId(1), get("k"));
  ASSERT_TRUE(c.run_until([&] { return c.total(Counter::unreadable_last_copies) == 1; }));
  c.must(1, del("k"), Level::all);
  c.heal_and_see();
  c.correct_the_decoder();
  EXPECT_EQ(c.must(2, get("k"), Level::all).value, Bytes("0"));
}

TEST(ApUnreadable, ADeleteDoesNotCountOnAnOwnerThatCanReadItsRecordAgain) {
  Cluster c(Merge::set);
  c.must(1, to_set(Verb::add, {"milk"}), Level::all);
  c.reject({1, 2, 3});
  c.expect_errors();
  kit::accept_records(c.at(2).store());
  EXPECT_EQ(c.call(NodeId(1), at_level(del("k"), Level::all))->outcome, Outcome::unknown);
  c.run_for(purge_time);
  c.must(1, del("k"), Level::all);
  c.correct_the_decoder();
  EXPECT_TRUE(c.values(2, Level::all).empty());
}

TEST(ApUnreadable, ADeleteWithAContextKeepsTheSiblingsThatItHasNotSeen) {
  Cluster c(Merge::siblings);
  c.must(1, put("k", "seen"), Level::all);
  Request remove = del("k");
  remove.operands.ensure().context = c.must(1, get("k"), Level::all).collection->context;
  c.must(2, put("k", "precious"), Level::all);
  c.reject({1, 2, 3});
  c.expect_errors();
  EXPECT_EQ(c.call(NodeId(1), at_level(remove, Level::all))->outcome, Outcome::not_done);
  c.correct_the_decoder();
  c.must(1, remove, Level::all);
  EXPECT_EQ(c.values(2), std::vector<std::string>{"precious"});

  c.reject({1, 2, 3});
  c.expect_errors();
  c.must(1, del("k"), Level::all);
  c.correct_the_decoder();
  EXPECT_FALSE(c.must(2, get("k"), Level::all).found);
}

// n3 has never had the record, so each of these changes leaves it a state without entries.
TEST(ApUnreadable, AChangeThroughAnOwnerWithoutTheRecordIsNoDelete) {
  for (const Merge merge : {Merge::set, Merge::siblings, Merge::counter}) {
    SCOPED_TRACE(static_cast<int>(merge));
    Cluster c(merge);
    Request precious = to_set(Verb::add, {"milk"});
    Request change = to_set(Verb::remove, {"tea"});
    if (merge == Merge::counter) precious = change = increment(5);
    c.split(nodes_of({1, 2}), nodes_of({3}));
    if (merge == Merge::siblings) {
      c.must(1, put("k", "tea"), Level::majority);
      change = del("k");
      change.operands.ensure().context = c.must(1, get("k")).collection->context;
      precious = put("k", "milk");
    }
    c.must(1, precious, Level::majority);
    c.reject({1, 2});
    c.heal_and_see();
    ASSERT_TRUE(c.run_until([&] { return c.total(Counter::unreadable_last_copies) == 2; }));
    c.must(3, change, Level::one);
    ASSERT_TRUE(c.run_until([&] { return c.total(Counter::unreadable) == 0; }));
    c.correct_the_decoder();
    if (merge == Merge::counter) {
      EXPECT_EQ(c.must(3, get("k"), Level::all).value, Bytes("10"));
    } else {
      EXPECT_EQ(c.values(3), std::vector<std::string>{"milk"});
    }
  }
}

TEST(ApUnreadable, TheOnlyCopyOfAWriteWaitsOnAnOwnerOrAFallback) {
  for (const std::uint32_t node : {1U, 4U}) {
    Cluster c(Merge::set, 4);
    c.split({NodeId(node)}, c.others(NodeId(node)));
    c.must(node, to_set(Verb::add, {"milk"}), Level::any);
    c.reject({node});
    c.heal_and_see();
    c.restart_all();
    EXPECT_EQ(c.counter(node, Counter::unreadable_last_copies), 1U);
    c.correct_the_decoder();
    EXPECT_EQ(c.values(2), std::vector<std::string>{"milk"}) << node;
    EXPECT_TRUE(c.contents(4).empty());
  }
}

TEST(ApUnreadable, TheOnlyCopyAlsoWaitsWhileItsOwnerResyncs) {
  Cluster c;
  c.must(1, put("other", "v"), Level::all);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.must(1, put("k", "precious"), Level::one);
  c.run_for(seconds(2));
  c.reject({1});
  c.drop_block(1, "other");
  c.restart_all();
  c.heal_and_see();
  c.run_for(purge_time);
  c.correct_the_decoder();
  EXPECT_EQ(c.must(2, get("k"), Level::all).value, Bytes("precious"));
}

TEST(ApUnreadable, APartOfACounterDoesNotReplaceTheWhole) {
  Cluster c(Merge::counter, 4);
  c.must(1, increment(5), Level::all);
  c.run_for(purge_time);
  c.reject({1, 2, 3});
  c.must(4, increment(1), Level::any);
  c.run_for(purge_time);
  c.expect_errors();
  c.correct_the_decoder();
  EXPECT_EQ(c.must(2, get("k"), Level::all).value, Bytes("6"));
}

TEST(ApUnreadable, AVersionThatAnOlderCopyHasReplacedComesBack) {
  Cluster c;
  c.must(1, put("k", "old"), Level::all);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  c.must(1, put("k", "new"), Level::majority);
  c.reject({1, 2});
  c.heal_and_see();
  c.run_for(purge_time);
  ASSERT_EQ(c.total(Counter::unreadable), 0U);
  c.correct_the_decoder();
  EXPECT_EQ(c.must(3, get("k")).value, Bytes("new"));
}

TEST(ApUnreadable, ATombstoneThatTheOthersHavePurgedIsLetGo) {
  Cluster c;
  c.must(1, del("k"), Level::all);
  ASSERT_TRUE(c.run_until([&] { return c.total(Counter::tombstones) == 1; }));
  for (const std::uint32_t node : {1U, 2U, 3U}) {
    if (c.counter(node, Counter::tombstones) > 0)
      kit::reject_record(c.at(node).store(), env::Table::state_ap, c.disk_key("k"));
  }
  c.run_for(purge_time);
  EXPECT_EQ(c.total(Counter::damaged_records), 1U);
  EXPECT_FALSE(c.must(1, get("k"), Level::all).found);
}

// Below the horizon, the others would take the element for one that was removed.
TEST(ApUnreadable, TheHorizonWaitsForTheRecord) {
  Cluster c(Merge::set);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.must(1, to_set(Verb::add, {"milk"}));
  c.reject({1});
  c.heal_and_see();
  c.run_for(purge_time);
  kit::accept_records(c.at(1).store());
  c.must(2, to_set(Verb::add, {"tea"}));
  c.run_for(purge_time);
  EXPECT_EQ(c.values(3), (std::vector<std::string>{"milk", "tea"}));
}

TEST(ApUnreadable, AMoveWaitsForTheRecord) {
  Cluster c(Merge::lww, 4);
  c.must(1, put("k", "precious"), Level::all);
  c.run_for(purge_time);
  c.reject({1, 2, 3});
  c.begin_move({4});
  c.run_for(purge_time);
  ASSERT_FALSE(c.may_finish_move());
  c.correct_the_decoder();
  c.finish_move();
  EXPECT_EQ(c.must(4, get("k")).value, Bytes("precious"));
}

// The fallback's write brings the new owner a state without the old element.
TEST(ApUnreadable, ANewOwnerDoesNotTakeItsElementsForRemoved) {
  for (const bool is_recounted : {false, true}) {
    Cluster c(Merge::set, 5);
    c.must(1, to_set(Verb::add, {"milk"}), Level::all);
    c.run_for(purge_time);
    c.reject({1, 2, 3});
    if (is_recounted) c.run_for(2 * quick_tuning.scrub_every);
    c.begin_move({4});
    c.run_for(purge_time);
    c.must(5, to_set(Verb::add, {"tea"}), Level::any);
    c.run_for(purge_time);
    c.correct_the_decoder();
    c.finish_move();
    EXPECT_EQ(c.values(4), (std::vector<std::string>{"milk", "tea"})) << is_recounted;
  }
}

TEST(ApUnreadable, AnOwnerThatHasLostTheRecordWaitsForItOrForADelete) {
  for (const bool deletes : {false, true}) {
    Cluster c;
    c.must(1, put("k", "precious"), Level::all);
    c.run_for(purge_time);
    c.reject({1, 2});
    c.at(3).store().poke(env::Table::state_ap, c.disk_key("k"), std::nullopt);
    c.run_for(2 * quick_tuning.scrub_every);
    EXPECT_EQ(c.ap(3).status().role, ReplicaRole::catching_up);
    if (deletes) c.must(1, del("k"));
    deletes ? c.restart_all() : c.correct_the_decoder();
    EXPECT_EQ(c.must(3, get("k"), Level::all).value, Bytes(deletes ? "" : "precious"));
  }
}

TEST(ApUnreadable, OwnersThatAllRejectARecordStillCatchUp) {
  Cluster c;
  for (int i = 0; i <= 3; ++i) c.must(1, put(key(i), "v"), Level::all);
  c.run_for(purge_time);
  c.reject({1, 2, 3}, key(0));
  c.run_for(quick_tuning.scrub_every);
  for (int i = 1; i <= 3; ++i) c.drop_block(static_cast<std::uint32_t>(i), key(i));
  c.restart_all();
  EXPECT_EQ(c.total(Counter::unreadable), 3U);
  EXPECT_EQ(c.must(1, get(key(1)), Level::all).value, Bytes("v"));
}

TEST(ApUnreadable, MoreRecordsThanMarksAreAllRepaired) {
  Cluster c;
  c.fill(1, Damage::marks_max + 20, 1);
  c.run_for(seconds(1));
  const auto all = c.contents(1);
  c.split(nodes_of({1}), nodes_of({2, 3}));
  for (const auto& [name, version] : all) kit::reject_record(c.at(1).store(), env::Table::state_ap, c.disk_key(name));
  c.run_for(purge_time);
  EXPECT_EQ(c.counter(1, Counter::unreadable), Damage::marks_max);
  c.heal_and_see();
  c.run_for(purge_time);
  ASSERT_EQ(c.counter(1, Counter::unreadable), 0U);
  EXPECT_TRUE(c.contents(1) == all);
}

TEST(ApUnreadable, AMarkedRecordIsSeldomReadAgain) {
  Cluster c;
  Damage damage(c.partition());
  c.at(1).round([&](Replica&, Turn& turn) { damage.mark(turn, "k", {}); });
  int rereads = 0;
  for (int i = 0; i < 3600; ++i) rereads += damage.take_reread("k", Time(seconds(i))) ? 1 : 0;
  EXPECT_GT(rereads, 12);
  EXPECT_LT(rereads, 30);
}

TEST(ApGaps, InDifferentPlacesAreFilledAndClosed) {
  Cluster c;
  for (int i = 1; i <= 3; ++i) c.must(1, put(key(i), "v"), Level::all);
  c.run_for(purge_time);
  for (int i = 1; i <= 3; ++i) c.drop_block(static_cast<std::uint32_t>(i), key(i));
  c.restart_all();
  EXPECT_EQ(c.total(Counter::gaps), 0U);
  EXPECT_EQ(c.total(Counter::keys), 9U);
}

// The new owner catches up first and purges a tombstone, so its sums differ from the others'.
TEST(ApGaps, OwnersThatAreAllBehindCatchUpDuringAMove) {
  Cluster c(Merge::lww, 4);
  c.must(1, put("k", "v"), Level::all);
  c.must(1, del(key(1)), Level::all);
  const auto tombstone = MUST(c.at(1).store().get(env::Table::state_ap, c.disk_key(key(1))));
  c.run_for(purge_time);
  for (int i = 1; i <= 3; ++i) c.drop_block(static_cast<std::uint32_t>(i), key(i));
  c.at(1).store().poke(env::Table::state_ap, c.disk_key(key(1)), tombstone);
  c.set_filter([](NodeId from, const Outgoing& message) { return from == NodeId(4) && is<wire::SumsReply>(message); });
  c.begin_move({1, 2, 4});
  c.restart_all();
  ASSERT_EQ(c.ap(1).status().role, ReplicaRole::catching_up);
  ASSERT_EQ(c.total(Counter::tombstones), 3U);
  c.set_filter({});
  c.finish_move();
  EXPECT_EQ(c.must(4, get("k"), Level::all).value, Bytes("v"));
}

TEST(ApGaps, OnAllOwnersAreAnErrorUntilTheyAreAccepted) {
  Cluster c;
  c.must(1, put("k", "v"), Level::all);
  c.run_for(purge_time);
  for (const std::uint32_t node : {1U, 2U, 3U}) c.drop_block(node, "k");
  c.restart_all();
  c.expect_errors();
  EXPECT_FALSE(c.must(1, get("elsewhere"), Level::all).found);
  for (const std::uint32_t node : {1U, 2U, 3U})
    c.at(node).round([&](Replica&, Turn& turn) { c.ap(node).accept_gaps(turn); });
  EXPECT_FALSE(c.must(1, get("k"), Level::all).found);
}

}  // namespace
}  // namespace rift::ap::unreadable_test
