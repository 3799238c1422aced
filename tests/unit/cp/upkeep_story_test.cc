// What a leader proposes on its own: the expiry of keys and the compaction of history.
#include <algorithm>
#include <functional>

#include <gtest/gtest.h>

#include "group.h"

namespace rift::cp {
namespace {

using kit::put;

Request put_for(std::string_view key, Duration ttl) {
  Request request = put(key, "v");
  request.operands.emplace().ttl = ttl;
  return request;
}

bool everybody_lacks(Group& group, std::string_view key) {
  return std::all_of(group.all().begin(), group.all().end(),
                     [&](NodeId n) { return group.read(n, key, Level::one) == "<absent>"; });
}

TEST(Upkeep, AKeyGoesOnEveryReplicaWhenItsTimeHasPassedAndNotBefore) {
  Group group;
  group.elect();
  EXPECT_EQ(group.write(put_for("k", 2s)).outcome, Outcome::done);
  group.write(put("kept", "v"));
  group.run_for(1900ms);
  for (const NodeId n : group.all()) EXPECT_EQ(group.read(n, "k"), "v");
  EXPECT_TRUE(group.run_until([&] { return everybody_lacks(group, "k"); }, 1s));
  EXPECT_EQ(group.read(group.elect(), "kept"), "v");
  group.expect_convergence();
}

// The leader must wake exactly when the first key expires, not at its next heartbeat. Clients that
// wait for a lock would notice the delay.
TEST(Upkeep, ItsLeaderWakesWhenTheFirstKeyIsDue) {
  Group group;
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(group.write(put_for("k", 500ms + i * 7ms)).outcome, Outcome::done);
    group.run_for(520ms + i * 7ms);
    EXPECT_EQ(group.read(group.elect(), "k", Level::one), "<absent>") << i;
  }
}

TEST(Upkeep, ALockIsFreeForTheNextWhenItsHolderIsSilent) {
  Group group;
  const auto lock = [&](std::string_view holder) {
    Request request = put("l", holder);
    request.verb = Verb::lock;
    request.operands.emplace().ttl = 3s;
    return group.write(request);
  };
  const Response first = lock("one");
  EXPECT_EQ(first.outcome, Outcome::done);
  for (int i = 0; i < 5; ++i) {
    group.run_for(1s);
    EXPECT_EQ(lock("two").code, Code::condition_failed);
    EXPECT_EQ(lock("one").version.create_revision, first.version.create_revision);
  }
  group.run_for(3200ms);
  const Response second = lock("two");
  EXPECT_EQ(second.outcome, Outcome::done);
  EXPECT_GT(second.version.create_revision, first.version.create_revision);
}

// The log time stands still without a leader, so a key may live longer, but never shorter.
TEST(Upkeep, TimeWithoutALeaderDoesNotCount) {
  Group group;
  EXPECT_EQ(group.write(put_for("k", 5s)).outcome, Outcome::done);
  for (const NodeId n : group.all()) group.isolate(n);
  group.observe_all({});
  group.run_for(60s);
  group.rejoin();
  group.elect();
  group.run_for(3s);
  for (const NodeId n : group.all()) EXPECT_EQ(group.read(n, "k"), "v");
  EXPECT_TRUE(group.run_until([&] { return everybody_lacks(group, "k"); }, 3s));
}

// Returns how much longer a key with a time to live of 30 s lives if `change` happens 25 s after
// the write.
Duration prolonged_by(Group& group, const std::function<void()>& change) {
  EXPECT_EQ(group.write(put_for("k", 30s)).outcome, Outcome::done);
  const Time written = group.now();
  group.run_for(25s);
  change();
  const auto lacks = [&](NodeId n) {
    return group.at(n).running() && group.replica(n).applied().revision > Revision(1);
  };
  EXPECT_TRUE(group.run_until([&] { return std::any_of(group.all().begin(), group.all().end(), lacks); }, 60s));
  return group.now() - written - 30s;
}

TEST(Upkeep, AChangeOfLeaderProlongsNothingByMoreThanTwoSeconds) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Group::Options options;
    options.seed = seed;
    Group group(options);
    const Duration late = prolonged_by(group, [&] { group.crash(group.elect()); });
    EXPECT_GE(late, -1ms) << seed;
    EXPECT_LE(late, 2s) << seed;
  }
}

// After a restart of all nodes none of them remembers how long there was a leader. Only the log can
// tell.
TEST(Upkeep, ARestartOfAllProlongsNothingByMoreThanTwoSeconds) {
  for (const std::uint32_t nodes : {1U, 3U}) {
    Group::Options options;
    options.nodes = nodes;
    Group group(options);
    group.elect();
    const Duration late = prolonged_by(group, [&] {
      for (const NodeId n : group.all()) group.crash(n);
      for (const NodeId n : group.all()) MUST(group.restart(n));
    });
    EXPECT_GE(late, -1ms) << nodes;
    EXPECT_LE(late, 2500ms) << nodes << ": and the time without a leader";
  }
}

// Leaders are killed, cut off and paused at any moment, and several in a row.
TEST(Upkeep, NoScheduleEndsAKeyEarly) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    Group::Options options;
    options.seed = seed;
    Group group(options);
    Rng random(seed);
    group.elect();
    EXPECT_EQ(group.write(put_for("k", 12s)).outcome, Outcome::done);
    const Time written = group.now();
    bool is_gone = false;
    while (!is_gone && group.now() < written + 60s) {
      const auto leader = group.with_role(ReplicaRole::leader);
      const auto what = random.below(4);
      const Duration lasts = random.between(Duration(1ms), Duration(2500ms));
      if (leader && what == 0) group.crash(*leader, kit::TurnHarness::Crash::power_loss);
      if (leader && what == 1) group.isolate(*leader);
      if (leader && what == 2) group.pause(*leader);
      for (const Time end = group.now() + lasts; group.now() < end && !is_gone; group.run_for(1ms)) {
        for (const NodeId n : group.all())
          is_gone = is_gone || (group.at(n).running() && group.replica(n).applied().revision > Revision(1));
      }
      if (is_gone) break;
      if (leader && what == 0) MUST(group.restart(*leader));
      if (leader && what == 2) group.resume(*leader);
      group.heal();
    }
    EXPECT_TRUE(is_gone) << seed;
    EXPECT_GE(group.now() - written, 12s - 2ms) << seed;
  }
}

// The next leader continues the log time, and must also expire keys that it has never written.
TEST(Upkeep, TheNextLeaderEndsWhatTheLastOneBegan) {
  Group group;
  EXPECT_EQ(group.write(put_for("k", 3s)).outcome, Outcome::done);
  const NodeId old = group.elect();
  group.crash(old);
  group.run_for(1s);
  EXPECT_EQ(group.read(group.follower_of(old), "k", Level::one), "v");
  EXPECT_TRUE(group.restart(old).has_value());
  EXPECT_TRUE(group.run_until([&] { return everybody_lacks(group, "k"); }, 10s));
  group.expect_convergence();
}

TEST(Upkeep, HistoryIsKeptWithinItsLimit) {
  CpReplica::Options options;
  options.history.revisions_max = 40;
  Group group({}, options);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(group.write(put("k", std::to_string(i))).outcome, Outcome::done);
  const auto floor = [&] { return group.replica(group.elect()).applied().compacted.value(); };
  EXPECT_TRUE(group.run_until([&] { return floor() >= 55; }, 5s));
  EXPECT_LE(floor(), 60U);  // removes only the excess
  group.run_for(2s);
  group.expect_convergence();
  EXPECT_EQ(group.replica(group.elect()).applied().swept.value(), floor());
}

TEST(Upkeep, HistoryOfLargeValuesIsBoundedByItsBytes) {
  CpReplica::Options options;
  options.history.bytes_max = 64 * limits::kibi;
  Group group({}, options);
  for (int i = 0; i < 40; ++i)
    EXPECT_EQ(group.write(put("k", std::string(8 * limits::kibi, 'v'))).outcome, Outcome::done);
  EXPECT_TRUE(
      group.run_until([&] { return group.replica(group.elect()).applied().history_bytes <= 80 * limits::kibi; }, 10s));
  EXPECT_GT(group.replica(group.elect()).applied().history_bytes, 32 * limits::kibi);
  group.run_for(2s);
  group.expect_convergence();
}

// A steady load: there are always uncommitted writes, and others in the write queue.
class UpkeepUnderLoad : public testing::Test {
 protected:
  static CpReplica::Options options() {
    CpReplica::Options options;
    options.history.revisions_max = 40;
    return options;
  }
  void write_for(Duration duration) {
    const NodeId leader = group_.elect();
    for (const Time end = group_.now() + duration; group_.now() < end; group_.run_for(100us)) {
      const RequestId id = group_.submit(leader, kit::with_budget(kit::del("absent"), 20s));
      group_.take_reply(leader, id);
    }
  }
  Group group_{{}, options()};
};

TEST_F(UpkeepUnderLoad, AKeyWhoseTimeHasPassedGoes) {
  EXPECT_EQ(group_.write(put_for("k", 1s)).outcome, Outcome::done);
  write_for(1100ms);
  EXPECT_EQ(group_.read(group_.elect(), "k", Level::one), "<absent>");
  EXPECT_TRUE(group_.at(group_.elect()).recorder().marks().contains("cp.writes_held"));
}

TEST_F(UpkeepUnderLoad, OldHistoryGoes) {
  for (int i = 0; i < 300; ++i) EXPECT_EQ(group_.write(put("k", std::to_string(i))).outcome, Outcome::done);
  write_for(1s);
  const auto applied = group_.replica(group_.elect()).applied();
  EXPECT_GE(applied.compacted.value(), 255U);
  EXPECT_EQ(applied.swept, applied.compacted);
}

// One entry expires up to a thousand keys. The next one must follow as soon as it is applied.
TEST(Upkeep, ThousandsOfKeysThatAreDueAtOnceGoWithoutAPause) {
  constexpr int keys = 5000;
  Group group;
  const NodeId leader = group.elect();
  const Time begin = group.now();
  std::vector<Request> writes;
  for (int i = 0; i < keys; ++i) writes.push_back(put_for("k" + std::to_string(i), begin + 2s - group.now()));
  const auto ids = group.submit(leader, std::move(writes));
  ASSERT_TRUE(group.run_until([&] { return group.take_reply(leader, ids.back()).has_value(); }));
  ASSERT_LT(group.now(), begin + 1s);
  const auto revision = [&] { return group.replica(leader).applied().revision.value(); };
  group.run_for(begin + 1999ms - group.now());
  const auto before = revision();
  group.run_for(50ms);
  EXPECT_GE(revision(), before + keys / limits::expired_keys_per_entry_max);
  EXPECT_EQ(group.read(leader, "k0", Level::one), "<absent>");
  EXPECT_EQ(group.read(leader, "k4999", Level::one), "<absent>");
  EXPECT_EQ(group.read(leader, "k2500", Level::one), "<absent>");
}

// The leader of an idle group must propose nothing for keys without a time to live, nor for deleted
// keys that had one.
TEST(Upkeep, WithoutAReasonNothingIsProposed) {
  Group group;
  EXPECT_EQ(group.write(put("stays", "v")).outcome, Outcome::done);
  EXPECT_EQ(group.write(put_for("k", 1h)).outcome, Outcome::done);
  group.write(kit::del("k"));
  group.run_for(2s);
  const NodeId leader = group.elect();
  const LogIndex last = group.at(leader).replica().status().last;
  group.run_for(20s);
  EXPECT_EQ(group.at(leader).replica().status().last, last);
}

// Log time needs one entry a second. Those entries must not change revisions, the state hash or the
// history.
TEST(Upkeep, WhileAKeyCanExpireTheLogGrowsByAnEntryASecond) {
  CpReplica::Options options;
  options.compaction.entries_max = 16;
  Group group({}, options);
  EXPECT_EQ(group.write(put_for("k", 1h)).outcome, Outcome::done);
  group.run_for(1s);
  const NodeId leader = group.elect();
  const auto before = group.replica(leader).applied();
  group.run_for(100s);
  const auto after = group.replica(leader).applied();
  EXPECT_GE(after.index - before.index, 99U);
  EXPECT_LE(after.index - before.index, 101U);
  EXPECT_EQ(after.revision, before.revision);
  EXPECT_EQ(after.hash, before.hash);
  EXPECT_EQ(after.history_bytes, before.history_bytes);
  EXPECT_LE(group.replica(leader).status().counters.at(Counter::log_entries), 32U);
}

// An entry of a few bytes may delete a thousand keys. A follower that has many of them to apply
// must do so in parts, and answer messages in between.
TEST(Upkeep, AFollowerThatWasAwayAppliesManyExpiriesInPieces) {
  constexpr std::size_t keys = 40'000;
  Group group;
  const NodeId leader = group.elect();
  for (std::size_t i = 0; i < keys; i += 1000) {
    std::vector<Request> puts;
    for (std::size_t k = i; k < i + 1000; ++k) puts.push_back(put_for("key" + std::to_string(k), 60s));
    group.submit(leader, std::move(puts));
    group.run_for(50ms);
  }
  group.expect_convergence();
  const NodeId away = group.follower_of(group.elect());
  const std::size_t written = group.at(away).store().largest_batch();
  group.split({away});
  group.run_for(70s);
  group.rejoin();
  group.expect_convergence();
  EXPECT_EQ(group.read(away, "key1", Level::one), "<absent>");
  EXPECT_LE(group.at(away).store().largest_batch(), std::max(written, 2 * limits::mebi));
}

// A leader that is not the preferred one transfers its leadership as soon as the preferred node can
// be elected at once.
struct Spreading : ::testing::Test {
  static CpReplica::Options soon() {
    CpReplica::Options options;
    options.spread_after = 1s;
    return options;
  }
  static NodeId preferred(const Group& group) { return group.keyspace().partitions.front().owners.front(); }
  // Tries seeds until another node than the preferred one wins the election.
  static std::unique_ptr<Group> led_by_another(Group::Options options) {
    for (;; ++options.seed) {
      auto group = std::make_unique<Group>(options, soon());
      if (group->elect() != preferred(*group)) return group;
    }
  }
};

TEST_F(Spreading, OverALongLineTheLeaderStays) {
  Group::Options options;
  options.delay_min = options.delay_max = 300ms;
  const auto group = led_by_another(options);
  const NodeId leader = group->elect();
  const Term term = group->replica(leader).status().term;
  group->run_for(120s);
  EXPECT_EQ(group->with_role(ReplicaRole::leader), leader);
  EXPECT_EQ(group->replica(leader).status().term, term);
}

TEST_F(Spreading, ALeaderThatIsAskedToLeadStaysForAWholeCalmTime) {
  const auto group = led_by_another({});
  const NodeId leader = group->elect();
  for (int i = 0; i < 10; ++i) {
    group->move_leadership(leader);
    group->run_for(900ms);
    ASSERT_EQ(group->with_role(ReplicaRole::leader), leader) << "after request " << i;
  }
  EXPECT_TRUE(group->run_until([&] { return group->with_role(ReplicaRole::leader) == preferred(*group); }, 1s));
}

TEST_F(Spreading, ALeaderThatIsHandingOverDoesNotPromiseToStay) {
  const auto group = led_by_another({});
  const NodeId leader = group->elect();
  group->at(leader).round([&](Replica&, Turn& turn) {
    MUST(group->replica(leader).transfer(preferred(*group), turn));
    const auto stays = group->replica(leader).transfer(leader, turn);
    EXPECT_EQ(stays ? Code::ok : stays.error().code, Code::overloaded);
  });
}

TEST_F(Spreading, OneSlowWriteOfAQuietGroupIsNotHeldAgainstItForEver) {
  const auto group = led_by_another({});
  const NodeId leader = group->elect();
  group->hold_disk(leader);
  group->submit(leader, put("k", "v"));
  group->run_for(300ms);
  group->release_disk(leader);
  EXPECT_TRUE(group->run_until([&] { return group->with_role(ReplicaRole::leader) == preferred(*group); }, 30s));
}

}  // namespace
}  // namespace rift::cp
