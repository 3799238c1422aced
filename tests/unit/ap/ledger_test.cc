#include "tests/unit/ap/ledger_rows.h"

namespace rift::ap {
namespace {

using kit::del;
using kit::get;
using kit::nodes_of;
using kit::put;

TEST(ApLedger, T01BothVersionsOfAConcurrentLossAreKept) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  const auto first = c.call(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  const auto second = c.call(NodeId(2), put("k", "kept"));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  const auto all = losses(c);
  ASSERT_FALSE(all.empty());
  for (const wire::LedgerRecord& loss : all) {
    EXPECT_EQ(loss.key, Bytes("k"));
    EXPECT_EQ(loss.loser.payload, Bytes("lost"));
    EXPECT_EQ(version_of(loss.loser.stamp), first->version);
    EXPECT_EQ(loss.winner.payload, Bytes("kept"));
    EXPECT_EQ(version_of(loss.winner.stamp), second->version);
  }
  EXPECT_EQ(losses(c, 1).size(), 1U);
  EXPECT_EQ(losses(c, 1).front().seen_by, NodeId(1));
  EXPECT_EQ(c.counter(1, Counter::concurrent_losses), 1U);
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  EXPECT_EQ(losses(c, 1).size(), 1U) << "as durable as the copy that won";
}

// n1 receives the winner first and writes again. Its new versions have not seen the lost one
// either, so they must not hide the loss from n3, which also held the lost version.
TEST(ApLedger, T01EveryOwnerThatHeldTheLoserTellsOfIt) {
  ApCluster c;
  c.split(nodes_of({1, 3}), nodes_of({2}));
  ASSERT_EQ(c.call(NodeId(1), at_level(put("k", "lost"), Level::majority))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  ASSERT_EQ(c.call(NodeId(2), put("k", "kept"))->outcome, Outcome::done);
  c.heal();
  c.split(nodes_of({1, 2}), nodes_of({3}));
  ASSERT_TRUE(c.run_until([&] { return c.contents(1).at("k").payload == Bytes("kept"); }, seconds(5)));
  for (const char* value : {"next", "last"})
    ASSERT_EQ(c.call(NodeId(1), at_level(put("k", value), Level::majority))->outcome, Outcome::done);
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  for (const std::uint32_t owner : {1U, 3U}) {
    ASSERT_EQ(losses(c, owner).size(), 1U) << owner;
    EXPECT_EQ(losses(c, owner).front().loser.payload, Bytes("lost"));
  }
}

TEST(ApLedger, WritersWhoSawEachOtherLoseNothing) {
  ApCluster c(5);
  for (std::uint32_t i = 0; i < 100; ++i) {
    c.call(NodeId(1 + i * 3 % 5), i % 7 == 6 ? del("k") : put("k", std::to_string(i)));
    ASSERT_TRUE(c.rest_within(seconds(2)));
  }
  EXPECT_TRUE(losses(c).empty());
}

// n1 writes twice. The first write was superseded by a writer that had seen it, so only the second
// is lost.
TEST(ApLedger, OfAChainOnlyItsEndIsLost) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), put("k", "1"));
  c.call(NodeId(1), put("k", "2"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "3"));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  for (const wire::LedgerRecord& loss : losses(c)) EXPECT_EQ(loss.loser.payload, Bytes("2"));
  EXPECT_FALSE(losses(c).empty());
}

TEST(ApLedger, ADeleteThatLosesAndAValueThatADeleteBeatsAreKept) {
  ApCluster c;
  for (const char* k : {"a", "b"}) c.call(NodeId(1), at_level(put(k, "base"), Level::all));
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), del("a"));
  c.call(NodeId(1), put("b", "lost"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("a", "kept"));
  c.call(NodeId(2), del("b"));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  std::map<std::string, causal::Kind> lost;
  for (const wire::LedgerRecord& loss : losses(c)) lost[loss.key.to_string()] = loss.loser.kind;
  EXPECT_EQ(lost, (std::map<std::string, causal::Kind>{{"a", causal::Kind::tombstone}, {"b", causal::Kind::value}}));
}

TEST(ApLedger, AReadThatBringsTheWinnerKeepsTheLoser) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "kept"));
  c.run_for(milliseconds(10));
  c.heal();
  c.set_filter([](NodeId, const Outgoing& message) {  // no hints: the read has to repair
    const auto decoded = wire::decode<wire::ApMessage>(message.message);
    return decoded && std::holds_alternative<wire::HintOffer>(*decoded);
  });
  c.observe_all(c.nodes());
  const auto read = c.call(NodeId(1), at_level(get("k"), Level::majority));
  EXPECT_EQ(read->value, Bytes("kept"));
  ASSERT_EQ(losses(c, 1).size(), 1U);
  EXPECT_EQ(losses(c, 1).front().loser.payload, Bytes("lost"));
}

TEST(ApLedger, ACopyThatComesAgainIsOneLoss) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "kept"));
  const auto loser = c.contents(1).at("k");
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  const auto before = losses(c, 2).size();
  for (int i = 0; i < 3; ++i) {
    c.at(2).receive(NodeId(1), env::Lane::data,
                    wire::encode_message(wire::Store{
                        .token = 1, .reason = wire::StoreReason::repair, .key = Bytes("k"), .envelope = loser}));
    c.at(2).sync();
  }
  EXPECT_EQ(losses(c, 2).size(), std::max<std::size_t>(before, 1));
}

// n1 learns of the winner and writes again before the loss is on its disk, and then the power
// fails. The loss must still be reported.
TEST(ApLedger, T01ALossIsToldWhateverItsNodeWritesNext) {
  ApCluster c;
  // The stamper's ceiling is on disk, so copies leave at once.
  c.call(NodeId(1), at_level(put("warm", "v"), Level::all));
  c.run_for(milliseconds(20));
  c.split(nodes_of({1}), nodes_of({2, 3}));
  ASSERT_EQ(c.call(NodeId(1), put("k", "lost"))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  ASSERT_EQ(c.call(NodeId(2), put("k", "kept"))->outcome, Outcome::done);
  const causal::Envelope kept = c.contents(2).at("k");
  c.set_filter([](NodeId, const Outgoing& message) { return is<wire::HintOffer>(message); });
  c.heal_and_see();
  c.hold_disk(NodeId(1));
  c.at(1).receive(NodeId(2), env::Lane::data,
                  wire::encode_message(wire::Store{
                      .token = 1, .reason = wire::StoreReason::repair, .key = Bytes("k"), .envelope = kept}));
  c.submit(NodeId(1), put("k", "next"));
  c.run_for(milliseconds(20));
  c.submit(NodeId(3), put("k", "last"));
  c.run_for(milliseconds(20));
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  c.release_disk(NodeId(1));
  ASSERT_EQ(c.contents(1).at("k").payload, Bytes("lost"));
  c.set_filter({});
  ASSERT_TRUE(c.restart(NodeId(1)));
  ASSERT_TRUE(c.rest_within(seconds(10)));
  const auto all = losses(c);
  EXPECT_TRUE(
      std::any_of(all.begin(), all.end(), [](const auto& loss) { return loss.loser.payload == Bytes("lost"); }));
}

// A fallback replica drops its copy when the owner says that it has merged it. From then on the
// owner's ledger has the only copy of the lost write, so it must be durable first.
TEST(ApLedger, T01ALossIsOnDiskBeforeItsBringerForgetsIt) {
  ApCluster c(2, 1, {}, 1);
  const NodeId owner = c.keyspace().partitions.front().owners.front();
  const NodeId stand_in = c.others(owner).front();
  c.split({owner}, {stand_in});
  ASSERT_EQ(c.call(stand_in, at_level(put("k", "lost"), Level::any))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  ASSERT_EQ(c.call(owner, put("k", "kept"))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  c.hold_disk(owner);
  c.heal_and_see();
  c.run_for(seconds(2));
  EXPECT_GE(c.counter(owner.value(), Counter::concurrent_losses), 1U) << "it has come";
  c.crash(owner, kit::TurnHarness::Crash::power_loss);
  c.release_disk(owner);
  ASSERT_TRUE(c.restart(owner));
  EXPECT_TRUE(c.run_until([&] { return c.contents(stand_in).empty(); }, seconds(10)));
  ASSERT_EQ(losses(c, owner.value()).size(), 1U);
  EXPECT_EQ(losses(c, owner.value()).front().loser.payload, Bytes("lost"));
}

// In a keyspace ordered by bare wall clocks, a client's own write may lose at once. The client gets
// its answer only when the loss is on disk.
TEST(ApLedger, T01AWriteThatLosesAtOnceIsAnsweredWhenItsLossIsOnDisk) {
  ApCluster c(1);
  topology::Catalog next = c.catalog();
  next.epoch = MapEpoch(next.epoch.value() + 1);
  next.keyspaces.at("k").wall_clock = true;
  c.change_catalog(std::move(next));
  c.set_wall_offset(NodeId(1), seconds(10));
  ASSERT_EQ(c.call(NodeId(1), put("k", "kept"))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  c.set_wall_offset(NodeId(1), seconds(0));
  c.hold_disk(NodeId(1));
  const auto id = c.submit(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  EXPECT_FALSE(c.take_reply(NodeId(1), id)) << "nobody could tell of it after a power loss";
  c.release_disk(NodeId(1));
  c.run_for(milliseconds(10));
  EXPECT_EQ(c.take_reply(NodeId(1), id)->outcome, Outcome::done);
  EXPECT_EQ(losses(c, 1).size(), 1U);
}

// A delete whose writer had not seen a value moves that value to the ledger, which frees nothing.
// At the end of the reserve that would take the room for votes.
TEST(ApLedger, ALossWaitsUntilAFullDiskHasRoomForIt) {
  ApCluster c;
  for (const char* k : {"unseen", "seen"})
    ASSERT_EQ(c.call(NodeId(1), at_level(put(k, "v"), Level::all))->code, Code::ok);
  c.split(nodes_of({1, 2}), nodes_of({3}));
  const std::string large(500 * limits::kibi, 'l');
  ASSERT_EQ(c.call(NodeId(3), put("unseen", large))->outcome, Outcome::done);
  c.run_for(milliseconds(10));
  for (const char* k : {"unseen", "seen"}) ASSERT_EQ(c.call(NodeId(1), del(k))->outcome, Outcome::done);
  c.at(3).store().set_pressure(env::Pressure::disk_full);
  c.at(3).store().set_space({.free_bytes = 3 * limits::mebi, .reserve_bytes = 100 * limits::mebi});
  c.heal_and_see();
  c.run_for(seconds(5));
  EXPECT_EQ(c.contents(3).at("seen").kind, causal::Kind::tombstone) << "this one frees space";
  EXPECT_EQ(c.contents(3).at("unseen").payload, Bytes(large));
  EXPECT_TRUE(losses(c, 3).empty());
  c.at(3).store().set_pressure(env::Pressure::none);
  ASSERT_TRUE(c.rest_within(seconds(20)));
  ASSERT_EQ(losses(c, 3).size(), 1U);
  EXPECT_EQ(losses(c, 3).front().loser.payload, Bytes(large));
}

}  // namespace
}  // namespace rift::ap
