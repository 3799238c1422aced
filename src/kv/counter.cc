#include "kv/counter.h"

#include <cstddef>
#include <span>

namespace rift {
namespace {

enum class Trend : std::uint8_t { total, gauge };

// A released name must never change: dashboards and other releases of `rift` read it.
template <class Id>
struct CounterRow {
  Id counter;
  std::string_view name;
  Trend trend = Trend::total;  // of node counters only
};

constexpr CounterRow<Counter> replica_counter_rows[] = {
    {Counter::writes, "writes"},
    {Counter::messages_dropped, "messages_dropped"},
    {Counter::unreadable, "unreadable"},
    {Counter::commands_applied, "commands_applied"},
    {Counter::compactions, "compactions"},
    {Counter::dedup_clients, "dedup_clients"},
    {Counter::entries_applied, "entries_applied"},
    {Counter::entries_proposed, "entries_proposed"},
    {Counter::healed, "healed"},
    {Counter::last_term, "last_term"},
    {Counter::log_entries, "log_entries"},
    {Counter::malformed_commands, "malformed_commands"},
    {Counter::read_retries, "read_retries"},
    {Counter::read_rounds, "read_rounds"},
    {Counter::reads_linearizable, "reads_linearizable"},
    {Counter::reads_local, "reads_local"},
    {Counter::refounded, "refounded"},
    {Counter::refused, "refused"},
    {Counter::revision, "revision"},
    {Counter::role_changes, "role_changes"},
    {Counter::snapshots_damaged, "snapshots_damaged"},
    {Counter::snapshots_installed, "snapshots_installed"},
    {Counter::snapshots_sent, "snapshots_sent"},
    {Counter::state_hash, "state_hash"},
    {Counter::superseded, "superseded"},
    {Counter::unknown, "unknown"},
    {Counter::watch_answers, "watch_answers"},
    {Counter::watches, "watches"},
    {Counter::lags, "lags"},
    {Counter::snapshot_bytes, "snapshot_bytes"},
    {Counter::snapshot_size, "snapshot_size"},
    {Counter::checking, "checking"},
    {Counter::kept_index, "kept_index"},
    {Counter::kept_term, "kept_term"},
    {Counter::awaits_successor, "awaits_successor"},
    {Counter::intents, "intents"},
    {Counter::intents_stuck, "intents_stuck"},
    {Counter::intent_age_ms, "intent_age_ms"},
    {Counter::intent_home, "intent_home"},
    {Counter::txn_commits, "txn_commits"},
    {Counter::txn_conflicts, "txn_conflicts"},
    {Counter::txn_decisions, "txn_decisions"},
    {Counter::txn_waiting, "txn_waiting"},
    {Counter::awaited_after_loss, "awaited_after_loss"},
    {Counter::beyond_drift, "beyond_drift"},
    {Counter::clock_skew_refused, "clock_skew_refused"},
    {Counter::concurrent_losses, "concurrent_losses"},
    {Counter::copies_stored, "copies_stored"},
    {Counter::copies_superseded, "copies_superseded"},
    {Counter::dirty_marks, "dirty_marks"},
    {Counter::gaps, "gaps"},
    {Counter::has_region_data, "has_region_data"},
    {Counter::hints_delivered, "hints_delivered"},
    {Counter::hints_made, "hints_made"},
    {Counter::levels_missed, "levels_missed"},
    {Counter::reads, "reads"},
    {Counter::reads_degraded, "reads_degraded"},
    {Counter::reads_hedged, "reads_hedged"},
    {Counter::repairs_sent, "repairs_sent"},
    {Counter::scans, "scans"},
    {Counter::tokens_not_met, "tokens_not_met"},
    {Counter::unreadable_last_copies, "unreadable_last_copies"},
    {Counter::compare_bytes, "compare_bytes"},
    {Counter::comparisons, "comparisons"},
    {Counter::damaged_records, "damaged_records"},
    {Counter::filled_percent, "filled_percent"},
    {Counter::horizon_ms, "horizon_ms"},
    {Counter::keys, "keys"},
    {Counter::keys_fetched, "keys_fetched"},
    {Counter::purged, "purged"},
    {Counter::scrubs, "scrubs"},
    {Counter::tombstones, "tombstones"},
    {Counter::reads_sampled, "reads_sampled"},
    {Counter::reads_stale, "reads_stale"},
    {Counter::reads_unchecked, "reads_unchecked"},
    {Counter::stale_1ms, "stale_1ms"},
    {Counter::stale_10ms, "stale_10ms"},
    {Counter::stale_100ms, "stale_100ms"},
    {Counter::stale_1s, "stale_1s"},
    {Counter::stale_10s, "stale_10s"},
    {Counter::stale_1m, "stale_1m"},
    {Counter::stale_longer, "stale_longer"},
    {Counter::behind_1, "behind_1"},
    {Counter::behind_2, "behind_2"},
    {Counter::behind_10, "behind_10"},
    {Counter::behind_more, "behind_more"},
};

constexpr CounterRow<NodeCounter> node_counter_rows[] = {
    {NodeCounter::batches, "batches"},
    {NodeCounter::cache_hits, "cache_hits"},
    {NodeCounter::cache_misses, "cache_misses"},
    {NodeCounter::frames_refused, "frames_refused"},
    {NodeCounter::frames_sent, "frames_sent"},
    {NodeCounter::messages, "messages"},
    {NodeCounter::messages_dropped, "messages_dropped"},
    {NodeCounter::parallel_rounds, "parallel_rounds"},
    {NodeCounter::requests, "requests"},
    {NodeCounter::rounds, "rounds"},
    {NodeCounter::shards, "shards", Trend::gauge},
    {NodeCounter::sleeping_replicas, "sleeping_replicas", Trend::gauge},
    {NodeCounter::slow_rounds, "slow_rounds"},
    {NodeCounter::stopped_replicas, "stopped_replicas"},
    {NodeCounter::store_keys, "store_keys"},
    {NodeCounter::syncs, "syncs"},
    {NodeCounter::timers, "timers", Trend::gauge},
    {NodeCounter::forwarded, "forwarded"},
    {NodeCounter::forwards_repeated, "forwards_repeated"},
    {NodeCounter::open_requests, "open_requests", Trend::gauge},
    {NodeCounter::refused_overloaded, "refused_overloaded"},
    {NodeCounter::txn_done, "txn_done"},
    {NodeCounter::txn_not_done, "txn_not_done"},
    {NodeCounter::txn_recovered, "txn_recovered"},
    {NodeCounter::txn_retries, "txn_retries"},
    {NodeCounter::txn_unknown, "txn_unknown"},
    {NodeCounter::frames_malformed, "frames_malformed"},
    {NodeCounter::frames_unknown_sender, "frames_unknown_sender"},
    {NodeCounter::hellos_malformed, "hellos_malformed"},
    {NodeCounter::hellos_refused, "hellos_refused"},
    {NodeCounter::messages_malformed, "messages_malformed"},
    {NodeCounter::messages_other_generation, "messages_other_generation"},
    {NodeCounter::messages_unknown_partition, "messages_unknown_partition"},
    {NodeCounter::protocol_demanded, "protocol_demanded", Trend::gauge},
    {NodeCounter::recent_reconnects, "recent_reconnects", Trend::gauge},
    {NodeCounter::map_pulls, "map_pulls"},
    {NodeCounter::refoundings, "refoundings"},
    {NodeCounter::refoundings_failed, "refoundings_failed"},
    {NodeCounter::replicas_buried, "replicas_buried"},
    {NodeCounter::replicas_not_started, "replicas_not_started"},
    {NodeCounter::certificate_failures, "certificate_failures", Trend::gauge},
    {NodeCounter::connections_refused, "connections_refused"},
    {NodeCounter::corrupt_reads, "corrupt_reads"},
    {NodeCounter::protocol, "protocol", Trend::gauge},
    {NodeCounter::refused_batch_size, "refused_batch_size"},
    {NodeCounter::refused_bytes_in_flight, "refused_bytes_in_flight"},
    {NodeCounter::refused_client_connections, "refused_client_connections"},
    {NodeCounter::refused_client_rate, "refused_client_rate"},
    {NodeCounter::refused_denied, "refused_denied"},
    {NodeCounter::refused_slow_reader, "refused_slow_reader"},
    {NodeCounter::refused_streams, "refused_streams"},
};

constexpr std::span<const CounterRow<Counter>> table_of(Counter) { return replica_counter_rows; }
constexpr std::span<const CounterRow<NodeCounter>> table_of(NodeCounter) { return node_counter_rows; }

template <class Id>
constexpr const CounterRow<Id>& counter_row(Id counter) {
  return table_of(counter)[static_cast<std::size_t>(counter)];
}

// Each enumerator has one row, and the rows are in the order of the enum.
template <class Id>
constexpr bool has_a_row_for_each() {
  std::size_t next = 0;
  for (const CounterRow<Id>& row : table_of(Id())) {
    if (static_cast<std::size_t>(row.counter) != next++) return false;
  }
  return next == static_cast<std::size_t>(Id::end);
}
static_assert(has_a_row_for_each<Counter>());
static_assert(has_a_row_for_each<NodeCounter>());

}  // namespace

std::string_view name_of(Counter counter) { return counter_row(counter).name; }

std::string_view name_of(NodeCounter counter) { return counter_row(counter).name; }

template <class Id>
std::optional<Id> counter_named(std::string_view name) {
  for (const CounterRow<Id>& row : table_of(Id())) {
    if (row.name == name) return row.counter;
  }
  return std::nullopt;
}
template std::optional<Counter> counter_named(std::string_view name);
template std::optional<NodeCounter> counter_named(std::string_view name);

bool is_gauge(NodeCounter counter) { return counter_row(counter).trend == Trend::gauge; }

}  // namespace rift
