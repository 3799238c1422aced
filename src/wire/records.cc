#include "wire/records.h"

#include <algorithm>
#include <functional>

#include "base/limits.h"
#include "wire/causal_fields.h"
#include "wire/checksum.h"
#include "wire/client_fields.h"
#include "wire/node_messages.h"
#include "wire/raft_fields.h"
#include "wire/stored.h"

namespace rift::wire {
namespace proto {

struct Number {
  std::uint64_t value = 0;
};

void fields(auto& io, Is<Number> auto& m) { io.scalar(1, m.value); }

struct Starts {
  std::vector<std::uint64_t> starts;
};

void fields(auto& io, Is<Starts> auto& m) { io.packed(1, m.starts); }

struct ConfigIndexes {
  std::vector<LogIndex> indexes;
};

void fields(auto& io, Is<ConfigIndexes> auto& m) { io.packed(1, m.indexes); }

void fields(auto& io, Is<IdentityRecord> auto& m) {
  io.required(1, m.node);
  io.message(2, m.disk);
  io.message(3, m.cluster);
}

void fields(auto& io, Is<CpValue> auto& m) {
  io.scalar(1, m.deleted);
  io.scalar(2, m.create_revision);
  io.scalar(3, m.modify_revision);
  io.scalar(4, m.version);
  io.bytes(5, m.value);
  io.scalar(6, m.expiry);
  io.scalar(7, m.lock);
  io.bytes(8, m.rows);
}

void fields(auto& io, Is<DedupRow> auto& m) {
  io.scalar(1, m.floor);
  io.scalar(2, m.last_used);
  io.messages(3, m.outcomes, limits::dedup_window_max);
}

void fields(auto& io, Is<AppliedRecord> auto& m) {
  io.scalar(1, m.index);
  io.scalar(2, m.term);
  io.scalar(3, m.revision);
  io.scalar(4, m.log_time);
  io.fixed(5, m.hash);
  io.scalar(6, m.compacted);
  io.scalar(7, m.swept);
  io.scalar(8, m.history_bytes);
  io.scalar(9, m.trees);
  io.scalar(10, m.garbage);
  io.scalar(11, m.txn_commits);
  io.scalar(12, m.txn_records.dropped);
  io.scalar(13, m.txn_records.dropped_index);
  io.scalar(14, m.txn_records.bytes);
}

void fields(auto& io, Is<HintRecord> auto& m) {
  io.fixed(1, m.first_hlc);
  io.fixed(2, m.last_hlc);
  io.message(3, m.dot);
}

void fields(auto& io, Is<causal::State::Writer> auto& m) {
  io.fixed(1, m.newest.hlc);
  io.required(2, m.newest.node);
  io.fixed(3, m.newest.life);
  io.scalar(4, m.sum);
}

void fields(auto& io, Is<causal::State::Entry> auto& m) {
  io.fixed(1, m.write.hlc);
  io.required(2, m.write.node);
  io.fixed(3, m.write.life);
  io.bytes(4, m.value);
  io.scalar(5, m.delta);
}

void fields(auto& io, Is<causal::State> auto& m) {
  io.fixed(1, m.horizon);
  io.scalar(2, m.base);
  io.messages(3, m.writers, limits::merged_entries_max);
  io.messages(4, m.entries, limits::merged_entries_max);
}

void fields(auto& io, Is<LeafRecord> auto& m) {
  io.fixed(1, m.sum);
  io.scalar(2, m.keys);
  io.scalar(3, m.tombstones);
  io.fixed(4, m.due);
}

void fields(auto& io, Is<HorizonRecord> auto& m) {
  io.fixed(1, m.promised);
  io.fixed(2, m.complete);
  io.fixed(3, m.horizon);
  io.scalar(4, m.filled_at);
}

void fields(auto& io, Is<LedgerRecord> auto& m) {
  io.required(1, m.key);
  io.message(2, m.winner);
  io.message(3, m.loser);
  io.required(4, m.seen_by);
  io.scalar(5, m.winner_omitted);
}

}  // namespace proto

Bytes encode(const IdentityRecord& record) { return proto::store(record); }
Result<IdentityRecord> decode_identity(ByteView bytes) {
  return proto::load<IdentityRecord>(bytes, nullptr, "identity");
}

Bytes encode_u64(std::uint64_t value) { return proto::store(proto::Number{value}); }
Result<std::uint64_t> decode_u64(ByteView bytes) {
  return TRY(proto::load<proto::Number>(bytes, nullptr, "number")).value;
}

Bytes encode_starts(const std::vector<std::uint64_t>& starts) { return proto::store(proto::Starts{starts}); }

Result<std::vector<std::uint64_t>> decode_starts(ByteView bytes) {
  auto starts = TRY(proto::load<proto::Starts>(bytes, nullptr, "starts")).starts;
  if (!is_list_of_starts(starts))
    return fail(Code::corruption, "the stored restart history of a node is invalid or out of order");
  return starts;
}

Bytes encode_config_indexes(const std::vector<LogIndex>& list) { return proto::store(proto::ConfigIndexes{list}); }

Result<std::vector<LogIndex>> decode_config_indexes(ByteView bytes) {
  auto indexes = TRY(proto::load<proto::ConfigIndexes>(bytes, nullptr, "Raft configuration indexes")).indexes;
  if (std::adjacent_find(indexes.begin(), indexes.end(), std::greater_equal<>()) != indexes.end() ||
      (!indexes.empty() && indexes.front() == LogIndex(0)))
    return fail(Code::corruption, "the stored log indexes of the Raft configurations are out of order");
  return indexes;
}

Bytes encode(const raft::HardState& state) { return proto::store(state); }
Result<raft::HardState> decode_hard_state(ByteView bytes) {
  return proto::load<raft::HardState>(bytes, nullptr, "hard state");
}

Bytes encode(const raft::Config& config) { return proto::store(config); }

Result<raft::Config> decode_config(ByteView bytes) {
  raft::Config config = TRY(proto::load<raft::Config>(bytes, nullptr, "config"));
  if (const auto valid = raft::validate(config); !valid)
    return fail(Code::corruption, "Raft configuration: " + valid.error().detail);
  return config;
}

Bytes encode(const raft::ConfigAt& config) { return proto::store(config); }

Result<raft::ConfigAt> decode_config_at(ByteView bytes) {
  raft::ConfigAt config = TRY(proto::load<raft::ConfigAt>(bytes, nullptr, "config"));
  if (const auto valid = raft::validate(config.config); !valid)
    return fail(Code::corruption, "Raft configuration: " + valid.error().detail);
  return config;
}

Bytes encode(const raft::SnapshotMeta& meta) { return proto::store(meta); }

Result<raft::SnapshotMeta> decode_snapshot_meta(ByteView bytes) {
  raft::SnapshotMeta meta = TRY(proto::load<raft::SnapshotMeta>(bytes, nullptr, "snapshot meta"));
  if (const auto valid = raft::validate(meta.config.config); !valid)
    return fail(Code::corruption, "snapshot meta: " + valid.error().detail);
  if (meta.config.index > meta.index)
    return fail(Code::corruption, "corrupt snapshot metadata: the Raft configuration is newer than the snapshot");
  return meta;
}

Bytes encode(const CpValue& value) { return proto::store(value); }
Result<CpValue> decode_cp_value(const Bytes& bytes) { return proto::load<CpValue>(bytes, &bytes, "cp value"); }

Bytes encode(const DedupRow& row) { return proto::store(row); }

Result<DedupRow> decode_dedup_row(ByteView bytes) {
  DedupRow row = TRY(proto::load<DedupRow>(bytes, nullptr, "request deduplication record"));
  for (std::size_t i = 1; i < row.outcomes.size(); ++i) {
    if (row.outcomes[i - 1].sequence >= row.outcomes[i].sequence)
      return fail(Code::corruption, "corrupt request deduplication record: sequence numbers are out of order");
  }
  return row;
}

Bytes encode(const AppliedRecord& record) { return proto::store(record); }
Result<AppliedRecord> decode_applied(ByteView bytes) {
  return proto::load<AppliedRecord>(bytes, nullptr, "applied record");
}

Bytes encode(const HintRecord& record) { return proto::store(record); }
Result<HintRecord> decode_hint(ByteView bytes) { return proto::load<HintRecord>(bytes, nullptr, "hint"); }

Bytes encode_log_record(const raft::Entry& entry) { return proto::store_checked(entry); }

Result<raft::Entry> decode_log_record(ByteView bytes, LogIndex expected) {
  raft::Entry entry = TRY(proto::load_checked<raft::Entry>(bytes, nullptr, "log record"));
  if (entry.index != expected) {
    return fail(Code::corruption, "log record: found index " + std::to_string(entry.index.value()) + ", expected " +
                                      std::to_string(expected.value()));
  }
  return entry;
}

Bytes encode(const causal::Envelope& envelope) { return proto::store_checked(envelope); }
Result<causal::Envelope> decode_envelope(const Bytes& bytes) {
  return proto::load_checked<causal::Envelope>(bytes, &bytes, "envelope");
}

Bytes encode(const causal::State& state) { return proto::store(state); }

Result<causal::State> decode_state(const Bytes& bytes) {
  causal::State state = TRY(proto::load<causal::State>(bytes, &bytes, "state"));
  if (!causal::is_well_formed(state))
    return fail(Code::corruption, "CRDT state: entries are out of order or missing from the causal context");
  return state;
}

Bytes encode(const LeafRecord& record) { return proto::store_checked(record); }
Result<LeafRecord> decode_leaf(ByteView bytes) { return proto::load_checked<LeafRecord>(bytes, nullptr, "leaf"); }

Bytes encode(const HorizonRecord& record) { return proto::store_checked(record); }
Result<HorizonRecord> decode_horizon(ByteView bytes) {
  return proto::load_checked<HorizonRecord>(bytes, nullptr, "horizon");
}

Bytes encode(LedgerRecord record) {
  if (record.winner.payload.size() + record.loser.payload.size() > limits::ledger_payload_bytes_max) {
    record.winner.payload = {};
    record.winner_omitted = true;
  }
  return proto::store_checked(record);
}
Result<LedgerRecord> decode_ledger(const Bytes& bytes) {
  return proto::load_checked<LedgerRecord>(bytes, &bytes, "lost-write log record");
}

}  // namespace rift::wire
