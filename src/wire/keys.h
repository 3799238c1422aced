// Encodes and parses every key on disk. Keys are big-endian, so that their byte order is the
// order of a scan. Golden-byte tests fix the format, because changing it needs a migration.
// Parsers accept any input. Pure functions, any thread.
//
// A Generation is always 1 in ap. In cp, a snapshot is written into the next generation of the
// state, and each quorum recovery starts the next generation of the log (cp/storage/space.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "causal/version.h"
#include "env/storage.h"

namespace rift::wire {

// Table::meta, node-wide: identity, incarnation, starts, clean_stop, hlc_ceiling, stamp_time,
// founding, map, amnesia, forgot, bulk, and peer_start/NODE/DISK for each known peer.
std::string node_meta_key(std::string_view name);
// Table::meta, per replica. cp and ap: create, tombstone. cp: hard_state, config, generation,
// group, floor, learner, repair, disputed, refounded. ap: all_acked, refill, catching_up, copies,
// sums, scrub, horizon.
std::string partition_meta_key(PartitionId partition, std::string_view name);

// All keys of one partition, of every generation, in meta, log, state_cp and state_ap.
env::Range partition_range(PartitionId partition);
// All keys of one generation in log, state_cp or state_ap.
env::Range state_range(PartitionId partition, Generation generation);

// Table::log: partition, group generation, index.
std::string log_key(PartitionId partition, Generation generation, LogIndex index);
env::Range log_range(PartitionId partition, Generation generation, LogIndex first, LogIndex past_last);
Result<LogIndex> parse_log_key(ByteView key);

// Table::state_cp.
std::string cp_data_key(PartitionId partition, Generation generation, ByteView user_key);
env::Range cp_data_range(PartitionId partition, Generation generation);
Result<ByteView> parse_cp_data_key(ByteView key);  // returns a slice of `key`
// History records, ordered by the first revision in each.
std::string cp_history_key(PartitionId partition, Generation generation, Revision first);
bool is_cp_history_key(ByteView key);  // of any partition, in state_cp
env::Range cp_history_range(PartitionId partition, Generation generation);
Result<Revision> parse_cp_history_key(ByteView key);
// Expiry index: keys that expire at `at` of log time, soonest first.
bool is_cp_expiry_key(ByteView key);                          // of any partition, in state_cp
bool are_cp_expiry_keys(ByteView first, ByteView past_last);  // every key in the range is one
std::string cp_expiry_key(PartitionId partition, Generation generation, Duration at, ByteView user_key);
env::Range cp_expiry_range(PartitionId partition, Generation generation);
// Up to and including `last`.
env::Range cp_expiry_range(PartitionId partition, Generation generation, Duration last);
struct ExpiryKey {
  Duration at{};
  ByteView user_key;  // a slice of the parsed key
};
Result<ExpiryKey> parse_cp_expiry_key(ByteView key);
std::string cp_dedup_key(PartitionId partition, Generation generation, const ClientId& client);
env::Range cp_dedup_range(PartitionId partition, Generation generation);
Result<ClientId> parse_cp_dedup_key(ByteView key);
std::string cp_applied_key(PartitionId partition, Generation generation);
// The pages of row trees, by rows::page_name(), and the stack of rows::Garbage, from 1.
std::string cp_page_key(PartitionId partition, Generation generation, ByteView name);
std::string cp_garbage_key(PartitionId partition, Generation generation, std::uint64_t number);
// Transactions across partitions (two_phase.h): the open ones, and right after them the last
// commits. An abort floor is the participant's highest log index whose vote is void.
std::string cp_txn_key(PartitionId partition, Generation generation, std::uint32_t slot);
env::Range cp_txn_range(PartitionId partition, Generation generation);
Result<std::uint32_t> parse_cp_txn_key(ByteView key);
std::string cp_txn_commit_key(PartitionId partition, Generation generation, std::uint32_t slot);
env::Range cp_txn_commit_range(PartitionId partition, Generation generation);
std::string cp_abort_floor_key(PartitionId partition, Generation generation, PartitionId participant);
// A large value (ValueRef) in the partition and generation of `state_key`.
std::string cp_large_value_key(ByteView state_key, LogIndex index, std::uint32_t number);
// The whole state except its large values, which sort last.
env::Range cp_record_range(PartitionId partition, Generation generation);

// Table::state_ap. Data keys are ordered by a hash of the user key.
std::string ap_data_key(PartitionId partition, Generation generation, ByteView user_key);
env::Range ap_data_range(PartitionId partition, Generation generation);
Result<ByteView> parse_ap_data_key(ByteView key);
// The first data key of those whose hash, in its upper 32 bits, is at least `hash`.
std::string ap_hash_key(PartitionId partition, Generation generation, std::uint32_t hash);
// The sum over one range of hashes (LeafRecord).
std::string ap_merkle_key(PartitionId partition, Generation generation, std::uint32_t leaf);
bool is_ap_merkle_key(ByteView key);  // of any partition, in state_ap
env::Range ap_merkle_range(PartitionId partition, Generation generation);
Result<std::uint32_t> parse_ap_merkle_key(ByteView key);

// Table::hint: target node, partition, key hash, user key.
std::string hint_key(NodeId target, PartitionId partition, ByteView user_key);
env::Range hint_range(NodeId target, PartitionId partition);
env::Range hint_range(NodeId target);
struct HintKey {
  NodeId target;
  PartitionId partition;
  std::string user_key;
};
Result<HintKey> parse_hint_key(ByteView key);
// The bulk hint for (target, partition): every version above a timestamp is pending.
std::string bulk_hint_key(NodeId target, PartitionId partition);
env::Range bulk_hint_range();  // bulk hints for all targets; no hint_range holds them
struct BulkHintKey {
  NodeId target;
  PartitionId partition;
};
Result<BulkHintKey> parse_bulk_hint_key(ByteView key);

// Table::ledger: time of the loss, partition, key hash, dot of the discarded version. The oldest
// rows come first, whatever their partition.
struct LedgerKey {
  WallTime seen_at{};
  PartitionId partition;
  std::uint32_t key_hash = 0;
  causal::Dot loser;
  friend bool operator==(const LedgerKey&, const LedgerKey&) = default;
};
std::string ledger_key(WallTime seen_at, PartitionId partition, ByteView user_key, const causal::Dot& loser);
env::Range ledger_range(WallTime first, WallTime past_last);
Result<LedgerKey> parse_ledger_key(ByteView key);

}  // namespace rift::wire
