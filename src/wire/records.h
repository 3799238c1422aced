// The values on disk, as plain structs with their codecs. Every value starts with a format byte
// (record_format). A record that does not decode, or whose checksum does not match, leads to
// Code::corruption. Golden-byte tests fix the format. Comments such as "meta create" and "state_cp,
// tag d" name the table, and the name or the letter in the record's key (keys.h, keys.cc).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "causal/state.h"
#include "causal/version.h"
#include "kv/request.h"
#include "raft/types.h"
#include "topology/catalog.h"

namespace rift::wire {

constexpr std::uint8_t record_format = 1;

// The node's own records.

// meta node/identity: written when the data directory is created and when the node enters a
// cluster.
struct IdentityRecord {
  NodeId node;
  DiskId disk;
  ClusterId cluster;  // zero until the cluster is founded
  friend bool operator==(const IdentityRecord&, const IdentityRecord&) = default;
};
Bytes encode(const IdentityRecord& record);
Result<IdentityRecord> decode_identity(ByteView bytes);

Bytes encode_u64(std::uint64_t value);  // for single numbers, such as hlc_ceiling or generation
Result<std::uint64_t> decode_u64(ByteView bytes);

// meta node/starts: one number for each start from this disk. They show other nodes that the disk
// was copied; see Hello::starts and is_list_of_starts() in node_messages.h.
Bytes encode_starts(const std::vector<std::uint64_t>& starts);
Result<std::vector<std::uint64_t>> decode_starts(ByteView bytes);

// The cluster map: the value in `_system`, meta node/founding, and MapPush::catalog.
Bytes encode(const topology::Catalog& catalog);
Result<topology::Catalog> decode_catalog(ByteView bytes);

// Raft.

Bytes encode(const raft::HardState& state);
Result<raft::HardState> decode_hard_state(ByteView bytes);
// meta create: the first configuration of a new group. Configurations in log entries have another
// form, that of raft::encode().
Bytes encode(const raft::Config& config);
Result<raft::Config> decode_config(ByteView bytes);
// Only tests call these two: nodes write a ConfigAt only as a part of SnapshotMeta.
Bytes encode(const raft::ConfigAt& config);
Result<raft::ConfigAt> decode_config_at(ByteView bytes);
// meta config: the indexes of the group's configurations, ascending (cp/storage/stored_log.h).
Bytes encode_config_indexes(const std::vector<LogIndex>& indexes);
Result<std::vector<LogIndex>> decode_config_indexes(ByteView bytes);
Bytes encode(const raft::SnapshotMeta& meta);  // meta floor: where the log begins
Result<raft::SnapshotMeta> decode_snapshot_meta(ByteView bytes);

// One log entry, with a checksum over term, index, kind, log time and payload. `expected` is the
// index in the record's key; an entry with another one is corrupt.
Bytes encode_log_record(const raft::Entry& entry);
Result<raft::Entry> decode_log_record(ByteView bytes, LogIndex expected);

// cp keyspaces.

// One operation in the payload of a log entry, which carries many.
struct Command {
  Verb verb = Verb::put;
  Bytes key;
  Bytes value;
  Condition condition;
  std::optional<OpId> op;  // none: not checked against the dedup window
  Boxed<Operands> operands{};
  friend bool operator==(const Command&, const Command&) = default;
};
// The bytes that `command` takes in a payload, so that a round can fill entries up to their limit.
std::size_t encoded_size(const Command& command);
Bytes encode_commands(std::span<const Command> commands);
// Keys and values are slices of `payload`. If this fails, the applier treats the entry as a no-op.
// So no command may use a field that a replica of its group does not know.
Result<std::vector<Command>> decode_commands(const Bytes& payload);

// Names a large value (state_cp, tag z), which is stored as it is, without a format byte.
struct ValueRef {
  LogIndex index{};            // of the entry that stored it
  std::uint32_t number = 0;    // among the large values of that entry
  std::uint32_t position = 0;  // among the values of the record that holds this reference
  std::uint64_t hash = 0;      // XXH3
  friend bool operator==(const ValueRef&, const ValueRef&) = default;
};

struct CpValue {  // state_cp, tag d
  // A deleted key keeps its record until the history is compacted, so that a read can name the
  // delete.
  bool deleted = false;
  Bytes value;
  Revision create_revision;
  Revision modify_revision;
  std::uint64_t version = 0;
  Duration expiry{};  // log time of the expiry; zero: never
  bool lock = false;  // held by `value`; written only by lock, unlock and expire
  Bytes rows{};       // an encoded rows::Head, or empty
  // Set if the row was read from a SplitRecord. It is no part of the encoding.
  std::optional<ValueRef> ref{};
  friend bool operator==(const CpValue&, const CpValue&) = default;
};
Bytes encode(const CpValue& value);
Result<CpValue> decode_cp_value(const Bytes& bytes);  // the value is a slice

struct DedupOutcome {
  std::uint64_t sequence = 0;
  Code code = Code::ok;
  Revision revision;          // of the write, or of the value that a failed cas saw
  bool seen_found = false;    // a failed condition found a value
  bool seen_omitted = false;  // `seen`, and what `results` had read, were too large to keep
  Bytes seen;                 // what a failed condition saw, or the result of an increment
  Revision create_revision{};
  std::uint64_t version = 0;
  Boxed<Results> results{};  // of a txn or del_range
  friend bool operator==(const DedupOutcome&, const DedupOutcome&) = default;
};
struct DedupRow {                      // state_cp, tag c: the dedup window of one client
  std::uint64_t floor = 1;             // the client needs no outcome below this sequence
  Duration last_used{};                // log time
  std::vector<DedupOutcome> outcomes;  // by ascending sequence
  friend bool operator==(const DedupRow&, const DedupRow&) = default;
};
Bytes encode(const DedupRow& row);
Result<DedupRow> decode_dedup_row(ByteView bytes);

// One change in the history. Events of one revision are in the same record.
struct HistoryEvent {
  Event::Kind kind = Event::Kind::put;
  Revision revision;
  Bytes key;
  Bytes value;
  Revision create_revision;
  std::uint64_t version = 0;
  friend bool operator==(const HistoryEvent&, const HistoryEvent&) = default;
};
// state_cp, tag h: the changes of one entry, or a part of them if the entry is very large.
struct HistoryRecord {
  std::vector<HistoryEvent> events;  // in the order of revisions
  friend bool operator==(const HistoryRecord&, const HistoryRecord&) = default;
};
std::size_t encoded_size(std::span<const HistoryEvent> events);
Bytes encode_history(std::span<const HistoryEvent> events);
Result<HistoryRecord> decode_history(const Bytes& bytes);  // keys and values are slices
Event to_event(HistoryEvent event);

// Which commit records a partition keeps (cp/txn/commit_records.h). All zero: nobody has counted.
struct TxnRecords {
  std::uint64_t dropped = 0;  // so many of the first commits have no record
  LogIndex dropped_index{};   // each commit after this entry has one
  std::uint64_t bytes = 0;
  friend bool operator==(const TxnRecords&, const TxnRecords&) = default;
};

struct AppliedRecord {  // state_cp, tag a: written once a round
  LogIndex index;
  Term term;
  Revision revision;
  Duration log_time{};
  std::uint64_t hash = 0;           // rolling, over all applied changes
  Revision compacted{};             // clients cannot read history up to here
  Revision swept{};                 // history is erased up to here; follows `compacted`
  std::uint64_t history_bytes = 0;  // of the records that are kept
  std::uint64_t trees = 0;          // the id of the newest row tree
  std::uint64_t garbage = 0;        // the number of records under cp_garbage_key()
  std::uint64_t txn_commits = 0;    // transactions across partitions that have written here
  TxnRecords txn_records{};
  friend bool operator==(const AppliedRecord&, const AppliedRecord&) = default;
};
Bytes encode(const AppliedRecord& record);
Result<AppliedRecord> decode_applied(ByteView bytes);

// ap keyspaces.

Bytes encode(const causal::Envelope& envelope);  // with a checksum
Result<causal::Envelope> decode_envelope(const Bytes& bytes);

// The payload of an envelope with is_state, and the body of a client's context.
Bytes encode(const causal::State& state);
Result<causal::State> decode_state(const Bytes& bytes);  // the values are slices

// state_ap, tag m: what the records in one range of key hashes add up to (ap/repair/sums.h).
struct LeafRecord {
  std::uint64_t sum = 0;  // of their fingerprints
  std::uint64_t keys = 0;
  std::uint64_t tombstones = 0;
  causal::Hlc due;  // no record can be purged before the horizon is here; 0: none ever
  friend bool operator==(const LeafRecord&, const LeafRecord&) = default;
};
Bytes encode(const LeafRecord& record);  // with a checksum
Result<LeafRecord> decode_leaf(ByteView bytes);

struct HorizonRecord {  // meta horizon; ap/purge/horizon.h explains the fields
  causal::Hlc promised;
  causal::Hlc complete;
  causal::Hlc horizon;
  std::uint32_t filled_at = 0;  // the placement of the last move whose data this copy has fetched
  friend bool operator==(const HorizonRecord&, const HorizonRecord&) = default;
};
Bytes encode(const HorizonRecord& record);  // with a checksum
Result<HorizonRecord> decode_horizon(ByteView bytes);

struct HintRecord {  // a reference: delivery sends the key's current state
  // Of the oldest pending write. Under bulk_hint_key() (keys.h), everything above it is pending.
  std::uint64_t first_hlc = 0;
  std::uint64_t last_hlc = 0;
  causal::Dot dot;  // of the newest write that is pending
  friend bool operator==(const HintRecord&, const HintRecord&) = default;
};
Bytes encode(const HintRecord& record);
Result<HintRecord> decode_hint(ByteView bytes);

// Two versions of a key whose writers had not seen each other. The merge discarded the loser,
// which had been acknowledged.
struct LedgerRecord {
  Bytes key;
  causal::Envelope winner;
  causal::Envelope loser;
  NodeId seen_by;  // the owner that merged them
  // The winner's payload is left out, because both together would be too large. The owners hold it.
  bool winner_omitted = false;
  friend bool operator==(const LedgerRecord&, const LedgerRecord&) = default;
};
// With a checksum. Leaves out the winner's payload if both would be too large.
Bytes encode(LedgerRecord record);
Result<LedgerRecord> decode_ledger(const Bytes& bytes);  // key and payloads are slices

}  // namespace rift::wire
