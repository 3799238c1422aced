// When rows leave the ledger: by size, by age under wrong clocks, and with their partition.
#include "tests/unit/ap/ledger_rows.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::nodes_of;
using kit::put;

TEST(ApLedger, TheOldestGoWhenItIsFull) {
  Ledger ledger(NodeId(1), {.bytes_max = 16 * limits::kibi});
  ApCluster c(3, 1, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(1)) options.ledger = &ledger;
  });
  c.split(nodes_of({1}), nodes_of({2, 3}));
  for (int i = 0; i < 60; ++i) c.call(NodeId(1), put(key(i), std::string(500, 'l')));
  c.run_for(milliseconds(10));
  for (int i = 0; i < 60; ++i) c.call(NodeId(2), put(key(i), std::string(500, 'w')));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  EXPECT_EQ(c.counter(1, Counter::concurrent_losses), 60U);
  const auto kept = losses(c, 1);
  EXPECT_GT(kept.size(), 10U);
  EXPECT_LT(kept.size(), 16U) << "1.1 kB each";
}

// A replica meets a damaged key in the round in which a loss has deleted the oldest rows. The
// loop drops all that the replica wrote, so the rows are still there, and `rift conflicts` must
// show them.
TEST(ApLedger, RowsWhoseDeletionIsDroppedWithAStoppedReplicaAreStillShown) {
  Ledger ledger(NodeId(1), {.bytes_max = 16 * limits::kibi});
  ApCluster c(1, 1, [&](NodeId, ap::Options& options) { options.ledger = &ledger; });
  std::uint64_t count = 0;
  const auto lose = [&](Turn& turn) {
    causal::Envelope loser;
    loser.stamp.dot = {.node = NodeId(2), .incarnation = 1, .sequence = ++count};
    loser.payload = Bytes(std::string(1000, 'l'));
    const WallTime wall = turn.now().wall;
    MUST(ledger.keep(turn, {.latest = wall, .earliest = wall},
                     {.partition = c.partition(), .key = "k", .winner = {}, .loser = loser}));
  };
  const auto pass = [&] {
    const Now now = c.at(1).now();
    c.at(1).set_now({.steady = now.steady + milliseconds(1), .wall = now.wall + milliseconds(1)});
  };
  for (int i = 0; i < 10; ++i, pass()) c.at(1).round([&](Replica&, Turn& turn) { lose(turn); });
  ASSERT_EQ(losses(c, 1).size(), 10U);
  const WallTime oldest = ledger.oldest();

  c.at(1).store().poke(env::Table::state_ap, wire::ap_data_key(c.partition(), Generation(1), "bad") + "key",
                       Bytes("rot"));
  c.at(1).round([&](Replica& replica, Turn& turn) {
    for (int i = 0; i < 10; ++i) lose(turn);
    EXPECT_GT(ledger.oldest(), oldest) << "the ledger is full";
    Request read = kit::with_id(get("bad"), 1);
    read.verb = Verb::scan;
    read.partition = c.partition();
    replica.submit({&read, 1}, turn);
  });
  ASSERT_TRUE(c.at(1).failure());
  EXPECT_EQ(losses(c, 1).size(), 10U);
  EXPECT_LE(ledger.oldest(), oldest);
}

// The clock was a day ahead and is right again, and the node has restarted. Its old rows are dated
// tomorrow, and it counts them a page at a time. `rift conflicts` begins at oldest(), so a loss of
// today must not be older than that.
TEST(ApLedger, LossesOfTodayAreShownBesideMoreThanAPageOfTomorrow) {
  ApCluster c;
  std::uint64_t count = 0;
  const auto lose = [&](Ledger& ledger, WallTime at) {
    causal::Envelope loser;
    loser.stamp.dot = {.node = NodeId(2), .incarnation = 1, .sequence = ++count};
    c.at(1).round([&](Replica&, Turn& turn) {
      MUST(ledger.keep(turn, {.latest = at, .earliest = at},
                       {.partition = PartitionId(7), .key = "k", .winner = {}, .loser = loser}));
    });
  };
  const WallTime today = c.at(1).now().wall;
  Ledger ahead(NodeId(1));
  for (std::size_t i = 0; i <= limits::scan_page_keys_max; ++i) lose(ahead, today + std::chrono::hours(24));
  Ledger restarted(NodeId(1));
  for (int i = 0; i < 3; ++i) lose(restarted, today + seconds(i));
  EXPECT_EQ(losses(c, 1).size(), limits::scan_page_keys_max + 4);
  EXPECT_EQ(restarted.oldest(), today);
}

TEST(ApLedger, ADayLaterALossIsForgottenWithOneOfTheNext) {
  ApCluster c;
  const auto lose = [&](const std::string& k) {
    c.split(nodes_of({1}), nodes_of({2, 3}));
    c.call(NodeId(1), put(k, "lost"));
    c.run_for(milliseconds(10));
    c.call(NodeId(2), put(k, "kept"));
    c.heal_and_see();
    ASSERT_TRUE(c.rest_within(seconds(5)));
  };
  lose("old");
  c.run_for(std::chrono::hours(23));
  lose("young");
  EXPECT_EQ(losses(c, 1).size(), 2U);
  c.crash(NodeId(1), kit::TurnHarness::Crash::power_loss);
  ASSERT_TRUE(c.restart(NodeId(1)));
  c.run_for(std::chrono::hours(2));
  lose("new");
  EXPECT_EQ(losses(c, 1).size(), 3U) << "the clock may have leapt";
  c.run_for(std::chrono::minutes(1));
  lose("newer");
  const auto kept = losses(c, 1);
  ASSERT_EQ(kept.size(), 3U);
  EXPECT_EQ(kept.front().key, Bytes("young"));
}

// Old losses expire regularly. That must not make a clock that has leapt ahead more credible.
TEST(ApLedger, ALeapEndsNothingWhereLossesAreRegular) {
  ApCluster c;
  Ledger ledger(NodeId(1));
  std::uint64_t count = 0;
  Now now = c.at(1).now();
  const auto lose = [&](Duration ahead) {
    causal::Envelope loser;
    loser.stamp.dot = {.node = NodeId(2), .incarnation = 1, .sequence = ++count};
    c.at(1).round([&](Replica&, Turn& turn) {
      const WallTime told = now.wall + std::chrono::duration_cast<WallTime::duration>(ahead);
      MUST(ledger.keep(turn, {.latest = told, .earliest = told},
                       {.partition = PartitionId(7), .key = "k", .winner = {}, .loser = loser}));
    });
  };
  for (Duration passed{}; passed < std::chrono::hours(26); passed += std::chrono::minutes(20)) {
    lose({});
    now = {.steady = now.steady + std::chrono::minutes(20), .wall = now.wall + std::chrono::minutes(20)};
    c.at(1).set_now(now);
  }
  const std::size_t of_a_day = losses(c, 1).size();
  EXPECT_LT(of_a_day, count);
  lose(std::chrono::hours(25));
  EXPECT_GE(losses(c, 1).size(), of_a_day);
}

TEST(ApLedger, ALossIsDatedByWhenTheTwoVersionsMet) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "kept"));
  c.run_for(seconds(8));
  const WallTime before = c.at(1).now().wall;
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  const auto since = wire::ledger_range(before, WallTime::max());
  EXPECT_EQ(MUST(c.at(1).store().scan(env::Table::ledger, since, 10, limits::mebi)).size(), 1U);
}

// The other members decide how much time has passed. If a node trusted its own clock, a leap would
// expire all losses, and a clock that starts in 1970 would hide them.
TEST(ApLedger, ItsOwnClockAloneEndsNoLoss) {
  ApCluster c;
  const auto lose = [&](const std::string& k) {
    c.split(nodes_of({1, 2}), nodes_of({3}));
    c.call(NodeId(2), put(k, "lost"));
    c.run_for(seconds(1));  // a node with a skewed clock gets the write as a hint
    c.call(NodeId(3), put(k, "kept"));
    c.heal_and_see();
    ASSERT_TRUE(c.rest_within(seconds(5)));
  };
  const WallTime wall = c.at(1).now().wall;
  lose("a");
  ASSERT_EQ(losses(c, 1).size(), 1U);
  c.set_wall_offset(NodeId(1), std::chrono::hours(25));
  for (const std::string k : {"b", "c", "d"}) {
    lose(k);
    c.run_for(std::chrono::minutes(2));  // longer than the time after which a leap is believed
  }
  EXPECT_EQ(losses(c, 1).size(), 4U);
  c.set_wall_offset(NodeId(1), -wall.time_since_epoch());
  lose("e");
  c.set_wall_offset(NodeId(1), milliseconds(0));
  lose("f");
  EXPECT_EQ(losses(c, 1).size(), 6U);
}

// After the clock is corrected the node's own stamps stay ahead for as long as the clock was. They
// must not count as proof of the time either.
TEST(ApLedger, T66ANodeThatHasStampedAheadEndsNoLoss) {
  ApCluster c;
  const auto lose = [&](const std::string& k) {
    c.split(nodes_of({1, 2}), nodes_of({3}));
    c.call(NodeId(2), put(k, "lost"));
    c.run_for(seconds(1));
    c.call(NodeId(3), put(k, "kept"));
    c.heal_and_see();
    ASSERT_TRUE(c.rest_within(seconds(5)));
  };
  lose("a");
  c.set_wall_offset(NodeId(1), std::chrono::hours(25));
  ASSERT_EQ(c.call(NodeId(1), put("ahead", "v"))->outcome, Outcome::done);
  ASSERT_TRUE(c.rest_within(seconds(5)));
  lose("b");
  EXPECT_EQ(losses(c, 1).size(), 2U) << "nobody has told it yet that its clock is off";
  c.set_wall_offset(NodeId(1), milliseconds(0));
  lose("c");
  EXPECT_EQ(losses(c, 1).size(), 3U);
  // Its own far-future writes lose too, each after more time than it takes for a leap to be
  // believed.
  for (const std::string k : {"d", "e", "f"}) {
    c.set_wall_offset(NodeId(1), std::chrono::hours(25));
    c.split(nodes_of({1}), nodes_of({2, 3}));
    ASSERT_EQ(c.call(NodeId(1), put(k, "lost"))->outcome, Outcome::done);
    c.set_wall_offset(NodeId(1), milliseconds(0));
    c.set_wall_offset(NodeId(2), std::chrono::hours(26));
    ASSERT_EQ(c.call(NodeId(2), put(k, "kept"))->outcome, Outcome::done);
    c.set_wall_offset(NodeId(2), milliseconds(0));
    c.heal_and_see();
    ASSERT_TRUE(c.rest_within(seconds(5)));
    c.run_for(std::chrono::minutes(2));
  }
  EXPECT_EQ(losses(c, 1).size(), 6U);
}

// All clocks leap a day ahead together for one second, and the time for stamps stays ahead for
// days. No loss may expire early.
TEST(ApLedger, T66ALeapThatIsSetRightEndsNoLoss) {
  ApCluster c;
  std::uint64_t count = 0;
  const auto lose = [&](const std::string& k) {
    ASSERT_EQ(c.call(NodeId(1), put(k, "kept"))->outcome, Outcome::done);
    causal::Envelope loser = c.contents(1).at(k);
    loser.stamp = {.hlc = causal::Hlc(loser.stamp.hlc.bits() - 1),
                   .dot = {.node = NodeId(2), .incarnation = 9, .sequence = ++count}};
    c.at(1).receive(NodeId(2), env::Lane::data,
                    wire::encode_message(wire::Store{
                        .token = 1, .reason = wire::StoreReason::repair, .key = Bytes(k), .envelope = loser}));
    c.run_for(std::chrono::minutes(2));  // longer than the time after which a leap is believed
  };
  lose("a");
  ASSERT_EQ(losses(c, 1).size(), 1U);
  c.set_wall_offsets(std::chrono::hours(25));
  c.run_for(seconds(1));
  c.set_clocks_back(milliseconds(0));
  for (const std::string k : {"b", "c", "d"}) lose(k);
  EXPECT_EQ(losses(c, 1).size(), 4U);
}

// Expiring losses occupies the shard's thread, and on a full disk it needs space that may be
// missing. So one step removes only a bounded number.
TEST(ApLedger, ManyLossesThatHaveAgedGoInPiecesOfBoundedWork) {
  ApCluster c;
  Ledger ledger(NodeId(1));
  std::uint64_t count = 0;
  const auto lose = [&] {
    causal::Envelope loser;
    loser.stamp.dot = {.node = NodeId(2), .incarnation = 1, .sequence = ++count};
    std::size_t bytes = 0;
    c.at(1).round([&](Replica&, Turn& turn) {
      const WallTime wall = turn.now().wall;
      MUST(ledger.keep(turn, {.latest = wall, .earliest = wall},
                       {.partition = PartitionId(7), .key = "k", .winner = {}, .loser = loser}));
      bytes = turn.unstored_bytes();
    });
    return bytes;
  };
  const auto pass = [&](Duration by) {
    const Now now = c.at(1).now();
    c.at(1).set_now({.steady = now.steady + by, .wall = now.wall + std::chrono::floor<WallTime::duration>(by)});
  };
  constexpr std::size_t aged = 5'000;
  for (std::size_t i = 0; i < aged; ++i) lose();
  pass(std::chrono::hours(25));
  std::size_t before = losses(c, 1).size();
  ASSERT_EQ(before, aged);
  lose();
  pass(std::chrono::minutes(2));
  int pieces = 0;
  for (; losses(c, 1).size() > 100; ++pieces) {
    ASSERT_LT(pieces, 50) << "they go with the losses that come, not once in a minute";
    EXPECT_LE(lose(), 4 * limits::kibi);
    const std::size_t now = losses(c, 1).size();
    EXPECT_LE(before - std::min(before, now), limits::scan_page_keys_max);
    before = now;
    pass(milliseconds(1));
  }
  EXPECT_GE(pieces, 5);
}

// A clock of the year 2037 has written a key, and all later versions of that key get stamps above
// that. Their losses must count as losses of today, or they would displace all others from a full
// ledger.
TEST(ApLedger, T03AKeyFromTheFarFutureKeepsNoOtherLossOut) {
  Ledger ledger(NodeId(2), {.bytes_max = 16 * limits::kibi});
  ApCluster c(3, 1, [&](NodeId node, ap::Options& options) {
    if (node == NodeId(2)) options.ledger = &ledger;
  });
  c.set_wall_offset(NodeId(1), std::chrono::hours(24 * 365 * 11));
  ASSERT_EQ(c.call(NodeId(1), put("far", "v"))->outcome, Outcome::done);
  ASSERT_TRUE(c.rest_within(seconds(5)));
  const auto lose = [&](const std::string& k) {
    c.split(nodes_of({2}), nodes_of({1, 3}));
    ASSERT_EQ(c.call(NodeId(2), put(k, std::string(500, 'l')))->outcome, Outcome::done);
    c.run_for(milliseconds(10));
    for (int i = 0; i < 2; ++i) ASSERT_EQ(c.call(NodeId(3), put(k, std::string(500, 'w')))->outcome, Outcome::done);
    c.heal_and_see();
    ASSERT_TRUE(c.rest_within(seconds(5)));
  };
  for (int i = 0; i < 20; ++i) lose("far");
  lose("today");
  for (int i = 0; i < 5; ++i) lose("far");
  const auto all = losses(c, 2);
  EXPECT_GT(all.size(), 10U);
  EXPECT_TRUE(std::any_of(all.begin(), all.end(), [](const auto& loss) { return loss.key == Bytes("today"); }));
}

TEST(ApLedger, ADroppedPartitionsLossesAreForgotten) {
  ApCluster c;
  c.split(nodes_of({1}), nodes_of({2, 3}));
  c.call(NodeId(1), put("k", "lost"));
  c.run_for(milliseconds(10));
  c.call(NodeId(2), put("k", "kept"));
  c.heal_and_see();
  ASSERT_TRUE(c.rest_within(seconds(5)));
  Ledger ledger(NodeId(1));
  const auto forget = [&](const topology::Catalog& catalog) {
    EXPECT_TRUE(ledger.forget_dropped());
    EXPECT_FALSE(ledger.forget_dropped()) << "one walk for all of them";
    bool more = true;
    while (more) c.at(1).round([&](Replica&, Turn& turn) { more = MUST(ledger.forget_some(catalog, turn)); });
  };
  topology::Catalog catalog = c.catalog();
  forget(catalog);
  EXPECT_EQ(losses(c, 1).size(), 1U);
  catalog.keyspaces.clear();
  catalog.next_partition = c.partition();
  forget(catalog);
  EXPECT_EQ(losses(c, 1).size(), 1U) << "this map is from before the partition was created";
  catalog.next_partition = PartitionId(c.partition().value() + 1);
  forget(catalog);
  EXPECT_TRUE(losses(c, 1).empty());
}

}  // namespace
}  // namespace rift::ap
