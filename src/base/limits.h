// Hard limits, and the relations between them. A request beyond a limit is refused, and has no
// effect.
//
// Replicas of a cp partition also use limits when they apply committed entries: those of keys,
// values, entries, batches, transactions, expiry and dedup windows, and request_budget_max. These
// must not change: during an upgrade, replicas of two releases would apply an entry differently.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace rift::limits {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t kibi = 1024;
constexpr std::size_t mebi = kibi * kibi;

constexpr std::size_t key_bytes_max = 4 * kibi;
constexpr std::size_t value_bytes_max = 1 * mebi;
constexpr std::size_t entry_bytes_max = value_bytes_max + key_bytes_max + 4 * kibi;
// A round fills an entry up to this size, then starts the next one.
constexpr std::size_t entry_bytes_soft = 256 * kibi;
constexpr std::size_t frame_bytes_max = entry_bytes_max + 64 * kibi;
// Set explicitly on every channel and server.
constexpr std::size_t grpc_message_bytes_max = 6 * mebi;
constexpr std::size_t keyspace_name_bytes_max = 64;

constexpr std::size_t batch_ops_max = 1024;
constexpr std::size_t batch_bytes_max = 4 * mebi;
// Requests on one connection of a client. Its answers have a limit of the same size.
constexpr std::size_t connection_in_flight_bytes_max = 4 * mebi;
constexpr std::size_t uncommitted_bytes_max = 64 * mebi;  // per group
constexpr std::size_t dedup_window_max = 4096;            // per (client, partition)
constexpr std::size_t dedup_clients_max = 100'000;        // per partition
// Values in the answers that one dedup window keeps.
constexpr std::size_t dedup_seen_value_bytes_max = 256 * kibi;

constexpr std::size_t shard_inbox_requests_max = 64 * kibi;
constexpr std::size_t shard_inbox_bytes_max = 256 * mebi;
// Of the queue to one peer.
constexpr std::size_t lane_control_frames_max = 1024;   // when full, the oldest frame is dropped
constexpr std::size_t lane_data_bytes_max = 32 * mebi;  // when full, the newest frame is refused
// Appends to one peer; less than its queue holds.
constexpr std::size_t peer_in_flight_bytes_max = 16 * mebi;
constexpr std::size_t peer_in_flight_messages_max = 256;
// ap: writes that wait for acknowledgements. Each replica may hold an eighth (ap/options.h).
constexpr std::size_t pending_writes_max = 64 * kibi;
constexpr std::size_t pending_bytes_max = 64 * mebi;
// ap: hint delivery per node, to all owners together.
constexpr std::uint64_t handoff_bytes_per_second = 64 * mebi;
constexpr std::size_t scan_page_keys_max = 1000;
constexpr std::size_t scan_page_bytes_max = 1 * mebi;
constexpr std::size_t txn_operations_max = 128;  // compares, and the steps of both lists
// A bulk txn (kv/bulk.h): its steps, and the stored pages that its splices touch.
constexpr std::size_t bulk_bytes_max = value_bytes_max;
constexpr std::size_t bulk_steps_max = bulk_bytes_max / 16;
constexpr std::size_t bulk_page_bytes_max = 32 * mebi;
constexpr std::size_t watches_per_connection_max = 1024;
constexpr std::size_t watch_events_max = 1024;  // per answer
constexpr std::size_t expired_keys_per_entry_max = 1024;
constexpr std::size_t partitions_per_keyspace_max = 64;
constexpr std::size_t members_max = 64;
constexpr std::size_t context_entries_max = 16;  // per version
// ap keys with siblings, sets or counters. A write that makes the key larger than this is refused.
// Merges go up to value_bytes_max, so that the writes of four sides of a split fit.
constexpr std::size_t merged_bytes_max = value_bytes_max / 4;
// What each sibling, element, request id and writer counts beside its own bytes.
constexpr std::size_t merged_entry_bytes = 40;
constexpr std::size_t merged_entries_max = value_bytes_max / merged_entry_bytes;
constexpr std::size_t siblings_max = 64;
constexpr std::size_t counter_ids_max = 4096;  // request ids that a counter remembers
// Everything but the payload, with a full causal context.
constexpr std::size_t envelope_overhead_bytes_max = 1 * kibi;
constexpr std::size_t ledger_payload_bytes_max = value_bytes_max;  // both versions together
constexpr std::uint64_t ledger_bytes_max = 16 * mebi;              // per node

constexpr Duration heartbeat_interval = milliseconds(75);
constexpr Duration election_timeout_min = milliseconds(500);
constexpr Duration election_timeout_max = milliseconds(1000);
// Timers that wait for another region grow by the round trip to it, up to this.
constexpr Duration round_trip_max = seconds(1);
constexpr Duration staleness_max = std::chrono::hours(24);  // of Request::max_staleness
// ap: an owner that has not acknowledged a write after this time gets a hint.
constexpr Duration hint_after_max = seconds(1);
constexpr Duration ledger_age_max = std::chrono::hours(24);
// ap: a counter remembers the request id of an increment at least this long.
constexpr Duration counter_id_lifetime = std::chrono::minutes(2);
// Hint delivery may send this much at once after a pause.
constexpr Duration handoff_burst = milliseconds(50);
// The time that a request may take.
constexpr Duration request_budget_default = seconds(5);
constexpr Duration request_budget_max = seconds(60);
// A node that forwards a request grants less time than it has left, because the answer must travel
// back. These bound the difference, which is at most half of the time left. The minimum is above
// the 10 ms by which cp may report a timeout late.
constexpr Duration answer_margin_min = milliseconds(15);
constexpr Duration answer_margin_max = milliseconds(250);  // for a distant client or leader
constexpr Duration ttl_max = std::chrono::hours(24 * 36525);
constexpr Duration lock_ttl_default = seconds(10);
// Of a dedup window, since its last use.
constexpr Duration dedup_row_lifetime = std::chrono::hours(1);
// Wall clocks of nodes that differ by more count as wrong.
constexpr Duration clock_drift_max = milliseconds(500);
// Two clocks drift apart by at most one part in this many: time daemons keep each clock accurate to
// 500 ppm. An older measurement of an offset is less accurate by this rate.
constexpr int clock_drift_one_in = 1000;
// How far ahead of a node's clock the `seen` version of a client may be. If the node stamped writes
// further ahead, nodes whose clocks are slightly behind would soon take its clock for wrong.
constexpr Duration token_ahead_max = clock_drift_max / 2;
// Of two wall clocks, each reported in whole milliseconds.
constexpr Duration clock_reading_error = milliseconds(2);

static_assert(entry_bytes_max > value_bytes_max + key_bytes_max);
static_assert(frame_bytes_max > entry_bytes_max);
// The largest context entry takes 30 bytes.
static_assert(envelope_overhead_bytes_max >= context_entries_max * 32 + 128);
static_assert(value_bytes_max + key_bytes_max + envelope_overhead_bytes_max <= entry_bytes_max);
static_assert(ledger_bytes_max / 4 > entry_bytes_max);  // has room for some of the largest entries
static_assert(ledger_payload_bytes_max + key_bytes_max + 2 * envelope_overhead_bytes_max <= entry_bytes_max);
static_assert(grpc_message_bytes_max > frame_bytes_max);
static_assert(grpc_message_bytes_max > batch_bytes_max + batch_ops_max * kibi);
// All operations of a batch may be open in one dedup window.
static_assert(batch_ops_max <= dedup_window_max);
// The events of one revision are delivered together.
static_assert(watch_events_max >= batch_ops_max);
static_assert(watch_events_max >= expired_keys_per_entry_max);
static_assert(peer_in_flight_bytes_max + frame_bytes_max <= lane_data_bytes_max);
static_assert(election_timeout_min > 3 * heartbeat_interval);
static_assert(election_timeout_min <= election_timeout_max);
static_assert(clock_reading_error < clock_drift_max);

}  // namespace rift::limits
