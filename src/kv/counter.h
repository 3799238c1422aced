// The numbers that replicas and nodes report in their status. Code names a counter by its
// enumerator. The tables in counter.cc give the released names, which JSON, metrics and the admin
// protocol use. The values of the enumerators never leave the process.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rift {

// Of a replica.
enum class Counter : std::uint8_t {
  // both modes
  writes,
  messages_dropped,
  unreadable,
  // cp
  commands_applied,
  compactions,
  dedup_clients,
  entries_applied,
  entries_proposed,
  healed,
  last_term,
  log_entries,
  malformed_commands,
  read_retries,
  read_rounds,
  reads_linearizable,
  reads_local,
  refounded,
  refused,
  revision,
  role_changes,
  snapshots_damaged,
  snapshots_installed,
  snapshots_sent,
  state_hash,
  superseded,
  unknown,
  watch_answers,
  watches,
  // cp, only while the replica lags, receives a snapshot, is unreadable or is superseded
  lags,
  snapshot_bytes,
  snapshot_size,
  checking,
  kept_index,
  kept_term,
  awaits_successor,
  // cp, once the partition has met a transaction across partitions
  intents,
  intents_stuck,
  intent_age_ms,
  intent_home,
  txn_commits,
  txn_conflicts,
  txn_decisions,
  txn_waiting,
  // ap
  awaited_after_loss,
  beyond_drift,
  clock_skew_refused,
  concurrent_losses,
  copies_stored,
  copies_superseded,
  dirty_marks,
  gaps,
  has_region_data,
  hints_delivered,
  hints_made,
  levels_missed,
  reads,
  reads_degraded,
  reads_hedged,
  repairs_sent,
  scans,
  tokens_not_met,
  unreadable_last_copies,
  // ap owners
  compare_bytes,
  comparisons,
  damaged_records,
  filled_percent,
  horizon_ms,
  keys,
  keys_fetched,
  purged,
  scrubs,
  tombstones,
  // ap owners: the sampled reads at ONE (stale_ages and stale_versions in status.h)
  reads_sampled,
  reads_stale,
  reads_unchecked,
  stale_1ms,
  stale_10ms,
  stale_100ms,
  stale_1s,
  stale_10s,
  stale_1m,
  stale_longer,
  behind_1,
  behind_2,
  behind_10,
  behind_more,

  end,  // not a counter: the number of those above
};

enum class NodeCounter : std::uint8_t {
  // the event loop
  batches,
  cache_hits,
  cache_misses,
  frames_refused,
  frames_sent,
  messages,
  messages_dropped,
  parallel_rounds,
  requests,
  rounds,
  shards,
  sleeping_replicas,
  slow_rounds,
  stopped_replicas,
  store_keys,
  syncs,
  timers,
  // routing and transactions
  forwarded,
  forwards_repeated,
  open_requests,
  refused_overloaded,
  txn_done,
  txn_not_done,
  txn_recovered,
  txn_retries,
  txn_unknown,
  // peers
  frames_malformed,
  frames_unknown_sender,
  hellos_malformed,
  hellos_refused,
  messages_malformed,
  messages_other_generation,
  messages_unknown_partition,
  protocol_demanded,
  recent_reconnects,
  // the cluster map and its replicas
  map_pulls,
  refoundings,
  refoundings_failed,
  replicas_buried,
  replicas_not_started,
  // the process and its ports
  certificate_failures,
  connections_refused,
  corrupt_reads,
  protocol,
  refused_batch_size,
  refused_bytes_in_flight,
  refused_client_connections,
  refused_client_rate,
  refused_denied,
  refused_slow_reader,
  refused_streams,

  end,  // not a counter: the number of those above
};

std::string_view name_of(Counter counter);
std::string_view name_of(NodeCounter counter);
// `Id` is Counter or NodeCounter. Returns nothing for a name that this release does not know.
template <class Id>
std::optional<Id> counter_named(std::string_view name);

// Whether the counter can fall, because it counts what exists at present.
bool is_gauge(NodeCounter counter);

}  // namespace rift
