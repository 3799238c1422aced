// Snapshots and the receiver's disk: slow syncs, crashes between batches, and lack of space.
#include <limits>
#include <map>
#include <set>

#include "snapshot_story.h"

namespace rift::cp {
namespace {

using kit::put;

TEST_F(Snapshots, TheReceiverNeverOwesItsDiskMuch) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  std::size_t bytes = 0;
  std::size_t chunks = 0;
  group.set_filter([&](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    if (const auto* chunk = std::get_if<wire::SnapshotChunk>(&*decoded); chunk != nullptr) {
      ++chunks;
      for (const auto& record : chunk->records) bytes += record.key.size() + record.value.size();
    }
    return false;
  });
  ASSERT_TRUE(group.run_until([&] { return chunks == 1; }));
  group.hold_disk(away);
  group.run_for(2s);
  EXPECT_GT(chunks, 3U);
  EXPECT_LE(bytes, small_logs().snapshot.ahead_bytes_max() + 100U);
  group.release_disk(away);
  expect_caught_up(away);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 1U);
  EXPECT_GT(bytes, 1000U);
}

// The receiver's disk hangs before the first chunk, so everything that it receives stays in memory.
// The sender must not send the whole state.
TEST_F(Snapshots, AReceiverWhoseDiskStandsStillGetsNoWholeState) {
  const NodeId away = leave_one_behind(0);
  for (int i = 0; i < 100; ++i)
    ASSERT_EQ(group.write(put("k" + std::to_string(i % 20), std::string(200, 'v'))).outcome, Outcome::done);
  MUST(group.restart(away));
  std::size_t offers = 0;
  std::size_t bytes = 0;
  group.set_filter([&](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    offers += std::holds_alternative<wire::SnapshotOffer>(*decoded) ? 1 : 0;
    if (const auto* chunk = std::get_if<wire::SnapshotChunk>(&*decoded); chunk != nullptr) {
      for (const auto& record : chunk->records) bytes += record.key.size() + record.value.size();
    }
    return false;
  });
  ASSERT_TRUE(group.run_until([&] { return offers == 1; }));
  group.hold_disk(away);
  group.run_for(400ms);
  EXPECT_GT(bytes, 300U);
  EXPECT_LE(bytes, small_logs().snapshot.ahead_bytes_max() + 300U);
  group.release_disk(away);
  group.elect();
  group.expect_convergence();
  EXPECT_GT(bytes, 4000U);
}

// The log of an old leader reaches beyond the snapshot that replaces it. A restart must not find
// those entries (trap 20).
TEST_F(Snapshots, NothingOfTheLogThatItReplacesComesBack) {
  CpReplica::Options options = small_logs();
  options.uncommitted_entries_max = 1000;
  Group deep({}, options);
  const NodeId old_leader = deep.elect();
  deep.split({old_leader});
  for (int i = 0; i < 400; ++i) deep.submit(old_leader, put("lost" + std::to_string(i), "x"));
  deep.run_for(50ms);
  const LogIndex long_end = deep.replica(old_leader).status().last;
  for (int i = 0; i < 100; ++i) ASSERT_EQ(deep.write(put("k", std::to_string(i))).outcome, Outcome::done);
  deep.rejoin();
  deep.elect();
  deep.expect_convergence();
  ASSERT_EQ(deep.replica(old_leader).status().counters.at(Counter::snapshots_installed), 1U);
  ASSERT_LT(deep.replica(old_leader).status().last, long_end);
  deep.crash(old_leader, Crash::kill);
  MUST(deep.restart(old_leader));
  EXPECT_LT(deep.replica(old_leader).status().last, long_end);
  deep.elect();
  EXPECT_EQ(deep.read(old_leader, "k"), "99");
  EXPECT_EQ(deep.read(old_leader, "lost399"), "<absent>");
}

// The receiver dies after each possible number of batches, by a kill, and by a power loss that
// keeps each possible number of unsynced batches. Whatever is left must start and catch up.
TEST_F(Snapshots, TheReceiverMayDieBetweenAnyTwoBatches) {
  for (const Crash crash : {Crash::kill, Crash::power_loss}) {
    bool more = true;
    for (std::size_t batches = 0; more; ++batches) {
      ASSERT_LT(batches, 100U);
      Group fresh({}, small_logs());
      const NodeId away = fresh.follower_of(fresh.elect());
      fresh.crash(away, Crash::kill);
      for (int i = 0; i < 100; ++i) fresh.write(put("k" + std::to_string(i % 20), "v" + std::to_string(i)));
      MUST(fresh.restart(away));
      const std::size_t before = fresh.at(away).store().applied();
      more = fresh.run_until([&] { return fresh.at(away).store().applied() >= before + batches; }, 3s);
      if (!more) {
        ASSERT_EQ(fresh.replica(away).status().counters.at(Counter::snapshots_installed), 1U);
        // The chunks, the switch to the new state, the log behind it, and the removal of the old
        // state.
        ASSERT_GT(batches, 6U);
      }
      fresh.crash(away, crash);
      MUST(fresh.restart(away));
      fresh.elect();
      fresh.expect_convergence();
      for (int i = 80; i < 100; ++i)
        EXPECT_EQ(fresh.read(away, "k" + std::to_string(i % 20), Level::one), "v" + std::to_string(i)) << batches;
    }
  }
}

// Trap 17: a group of one whose disk syncs only on request. It writes until its log has been
// compacted `compactions` times, and loses power while the batch of the last compaction is not yet
// durable.
class AroundACompaction {
 public:
  AroundACompaction(std::uint64_t compactions, std::size_t kept) : group_(alone(), small_logs()) {
    group_.elect();
    group_.hold_disk(self);
    store().finish_syncs();
    for (int i = 0; done() < compactions && i < 200; ++i) write_one(compactions, i);
    EXPECT_EQ(done(), compactions);
    // This write also stores what the round of the compaction has held back.
    group_.submit(self, put("behind", "v"));
    group_.run_for(1ms);
    window_ = store().applied() - store().synced();
    if (kept > window_) return;
    const std::string cut = floor();
    store().lose_power(store().synced() + kept);
    group_.crash(self, Crash::kill);
    was_kept_ = floor() == cut;
    group_.release_disk(self);
    MUST(group_.restart(self));
    group_.elect();
    for (const auto& [key, value] : values_) EXPECT_EQ(group_.read(self, key), value) << kept;
  }
  std::size_t window() const { return window_; }  // how many batches the power loss may take
  // Whether the compaction survived.
  bool was_kept() const { return was_kept_; }

 private:
  static constexpr NodeId self{1};
  static Group::Options alone() {
    Group::Options options;
    options.nodes = 1;
    return options;
  }
  kit::MapStore& store() { return group_.at(self).store(); }
  std::uint64_t done() { return group_.replica(self).status().counters.at(Counter::compactions); }
  std::string floor() {
    const auto record = MUST(store().get(env::Table::meta, wire::partition_meta_key(group_.partition(), "floor")));
    return record ? record->to_string() : "";
  }
  // Writes and syncs step by step until the write is answered or the log is compacted. Whatever has
  // been applied must be durable, answered or not.
  void write_one(std::uint64_t compactions, int i) {
    const std::string key = "k" + std::to_string(i % 20);
    const std::string value = "v" + std::to_string(i);
    const RequestId id = group_.submit(self, put(key, value));
    values_[key] = value;
    for (int step = 0; step < 50 && done() < compactions; ++step) {
      group_.run_for(1ms);
      if (done() >= compactions) return;
      if (const auto reply = group_.take_reply(self, id)) {
        EXPECT_EQ(reply->outcome, Outcome::done);
        return;
      }
      group_.at(self).sync_one();
    }
  }

  Group group_;
  std::map<std::string, std::string> values_;
  std::size_t window_ = 0;
  bool was_kept_ = false;
};

TEST_F(Snapshots, APowerLossAroundACompactionLosesNothing) {
  for (const std::uint64_t compactions : {1U, 3U}) {
    const std::size_t window = AroundACompaction(compactions, std::numeric_limits<std::size_t>::max()).window();
    ASSERT_GE(window, 1U);
    std::size_t kept = 0;
    for (std::size_t batches = 0; batches <= window; ++batches) {
      if (AroundACompaction(compactions, batches).was_kept()) ++kept;
    }
    EXPECT_GE(kept, 1U) << "of " << window;
    EXPECT_LE(kept, window) << "the compaction was never in the window";
  }
}

// A new state needs space beside the old one. The disk's reserve must stay free for the work that
// frees space.
TEST_F(Snapshots, AReceiverTakesNoStateForWhichItHasNoRoom) {
  const NodeId away = leave_one_behind();
  group.at(away).store().set_space({.free_bytes = 1100, .reserve_bytes = 1000});
  MUST(group.restart(away));
  group.run_for(5s);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 0U);
  EXPECT_EQ(leftovers(away), 0U);
  EXPECT_LE(counter(group.elect(), Counter::snapshots_sent), 10U) << "it asks once a second";
  group.at(away).store().set_space({.free_bytes = 100'000, .reserve_bytes = 1000});
  expect_caught_up(away);
}

TEST_F(Snapshots, ADiskThatFillsMeanwhileIsFreedOfWhatHasCome) {
  const NodeId away = leave_one_behind();
  MUST(group.restart(away));
  ASSERT_TRUE(group.run_until([&] { return leftovers(away) > 0; }));
  group.at(away).store().set_space({.free_bytes = 900, .reserve_bytes = 1000});
  EXPECT_TRUE(group.run_until([&] { return leftovers(away) == 0; }, 1s));
  group.at(away).store().set_space({});
  group.run_for(50s);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 0U) << "it may fill the disk again";
  group.run_for(10s);
  expect_caught_up(away);
}

// The other replicas have deleted much meanwhile, and the old state fills this disk. The new state
// is small, so the replica must accept it.
TEST_F(Snapshots, AFullDiskTakesASmallStateInThePlaceOfALargeOne) {
  const NodeId away = leave_one_behind();
  group.at(away).store().set_space({.free_bytes = 900'000, .reserve_bytes = 1'000'000});
  MUST(group.restart(away));
  expect_caught_up(away);
}

// Every second offer of a snapshot has no size (SnapshotSender::offer_due).
class OffersWithoutSize : public Snapshots {
 protected:
  void drop_offers(const std::function<bool(const wire::SnapshotOffer&)>& is_lost) {
    group.set_filter([is_lost](NodeId, const Outgoing& message) {
      const auto decoded = wire::decode<wire::CpMessage>(message.message);
      const auto* offer = std::get_if<wire::SnapshotOffer>(&*decoded);
      return offer != nullptr && is_lost(*offer);
    });
  }
  // The first offer has the size, so the first one that arrives has none.
  void drop_the_first_offer_of_each_snapshot() {
    drop_offers([this](const wire::SnapshotOffer& offer) { return ids_.insert(offer.id).second; });
  }

 private:
  std::set<std::uint64_t> ids_;
};

TEST_F(OffersWithoutSize, DoNotHideThatTheStateIsTooLarge) {
  const NodeId away = leave_one_behind();
  group.at(away).store().set_space({.free_bytes = 1100, .reserve_bytes = 1000});
  drop_the_first_offer_of_each_snapshot();
  MUST(group.restart(away));
  group.run_for(10s);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 0U);
  EXPECT_EQ(leftovers(away), 0U);
}

TEST_F(OffersWithoutSize, DoNotHideThatTheStateIsSmall) {
  const NodeId away = leave_one_behind();
  group.at(away).store().set_space({.free_bytes = 900'000, .reserve_bytes = 1'000'000});
  drop_the_first_offer_of_each_snapshot();
  MUST(group.restart(away));
  expect_caught_up(away);
}

// A node of the first release sends no others.
TEST_F(OffersWithoutSize, AreTakenFromAnOlderNode) {
  const NodeId away = leave_one_behind();
  group.at(away).store().set_space({.free_bytes = 100'000, .reserve_bytes = 1000});
  drop_offers([](const wire::SnapshotOffer& offer) { return offer.bytes > 0; });
  MUST(group.restart(away));
  expect_caught_up(away);
  EXPECT_EQ(counter(away, Counter::snapshots_installed), 1U);
}

}  // namespace
}  // namespace rift::cp
