#include "kv/counter.h"

#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "kv/counter_set.h"

namespace rift {
namespace {

// Users and other releases read these names. Add to the lists; never change a name.
constexpr const char* released_replica_counters =
    "awaited_after_loss awaits_successor behind_1 behind_10 behind_2 behind_more beyond_drift checking "
    "clock_skew_refused commands_applied compactions compare_bytes comparisons concurrent_losses "
    "copies_stored copies_superseded damaged_records dedup_clients dirty_marks entries_applied "
    "entries_proposed filled_percent gaps has_region_data healed hints_delivered hints_made horizon_ms "
    "intent_age_ms intent_home intents intents_stuck kept_index kept_term keys keys_fetched lags "
    "last_term levels_missed log_entries malformed_commands messages_dropped purged read_retries "
    "read_rounds reads reads_degraded reads_hedged reads_linearizable reads_local reads_sampled "
    "reads_stale reads_unchecked refounded refused repairs_sent revision role_changes scans scrubs "
    "snapshot_bytes snapshot_size snapshots_damaged snapshots_installed snapshots_sent stale_100ms "
    "stale_10ms stale_10s stale_1m stale_1ms stale_1s stale_longer state_hash superseded tokens_not_met "
    "tombstones txn_commits txn_conflicts txn_decisions txn_waiting unknown unreadable "
    "unreadable_last_copies watch_answers watches writes ";
constexpr const char* released_node_counters =
    "batches cache_hits cache_misses certificate_failures connections_refused corrupt_reads forwarded "
    "forwards_repeated frames_malformed frames_refused frames_sent frames_unknown_sender hellos_malformed "
    "hellos_refused map_pulls messages messages_dropped messages_malformed messages_other_generation "
    "messages_unknown_partition open_requests parallel_rounds protocol protocol_demanded "
    "recent_reconnects refoundings refoundings_failed refused_batch_size refused_bytes_in_flight "
    "refused_client_connections refused_client_rate refused_denied refused_overloaded refused_slow_reader "
    "refused_streams replicas_buried replicas_not_started requests rounds shards sleeping_replicas "
    "slow_rounds stopped_replicas store_keys syncs timers txn_done txn_not_done txn_recovered txn_retries "
    "txn_unknown ";
constexpr const char* released_node_gauges =
    "certificate_failures open_requests protocol protocol_demanded recent_reconnects shards "
    "sleeping_replicas timers ";

using CounterNames = std::multiset<std::string>;
using CountsByName = std::map<std::string, std::uint64_t>;

CounterNames split_names(const char* text) {
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()};
}

// Also checks that each name leads back to its enumerator, so that no two share one.
template <class Id>
CounterNames all_counter_names() {
  CounterNames names;
  for (int i = 0; i < static_cast<int>(Id::end); ++i) {
    const auto counter = static_cast<Id>(i);
    EXPECT_EQ(counter_named<Id>(name_of(counter)), counter) << name_of(counter);
    names.emplace(name_of(counter));
  }
  return names;
}

TEST(Counters, EachHasOneNameAndItIsTheReleasedOne) {
  EXPECT_EQ(all_counter_names<Counter>(), split_names(released_replica_counters));
  EXPECT_EQ(all_counter_names<NodeCounter>(), split_names(released_node_counters));
}

TEST(Counters, TheGaugesAreTheReleasedOnes) {
  CounterNames gauges;
  for (const std::string& name : all_counter_names<NodeCounter>()) {
    if (is_gauge(counter_named<NodeCounter>(name).value())) gauges.insert(name);
  }
  EXPECT_EQ(gauges, split_names(released_node_gauges));
}

TEST(Counters, AnAbsentOneReadsAsZeroAndIsNotListed) {
  ReplicaCounters counters = {{Counter::writes, 0}, {Counter::lags, 1}};
  counters.erase(Counter::lags);
  EXPECT_EQ(counters[Counter::lags], 0U);
  EXPECT_FALSE(counters.contains(Counter::lags));
  EXPECT_EQ(counters.by_name(), (CountsByName{{"writes", 0}}));
}

TEST(Counters, ThoseOfAnotherReleasePassThrough) {
  const CountsByName reported = {{"a_later_one", 7}, {"last_term", 3}, {"resync_percent_n3", 40}};
  ReplicaCounters counters;
  for (const auto& [name, value] : reported) counters.set_by_name(name, value);
  EXPECT_EQ(counters[Counter::last_term], 3U);
  EXPECT_EQ(counters.resync_percent(NodeId(3)), 40U);
  EXPECT_EQ(counters.resync_percent(NodeId(2)), std::nullopt);
  EXPECT_EQ(counters.by_name(), reported);
}

TEST(Counters, ASumListsWhatEitherSetLists) {
  NodeCounters sum = {{NodeCounter::rounds, 2}};
  sum.add(NodeCounters{{NodeCounter::rounds, 3}, {NodeCounter::forwarded, 0}});
  EXPECT_EQ(sum.by_name(), (CountsByName{{"forwarded", 0}, {"rounds", 5}}));
}

}  // namespace
}  // namespace rift
