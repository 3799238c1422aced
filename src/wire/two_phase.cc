#include "wire/two_phase.h"

#include <algorithm>

#include "base/limits.h"
#include "kv/bulk.h"
#include "wire/client_fields.h"
#include "wire/stored.h"

namespace rift::wire {
namespace proto {

void fields(auto& io, Is<TxnParticipant> auto& m) {
  io.required(1, m.partition);
  io.scalar(2, m.index);
  io.bytes(3, m.key);
}

void fields(auto& io, Is<TxnMessage> auto& m) {
  io.enumeration(1, m.phase);
  io.message(2, m.id);
  io.scalar(3, m.home);
  io.scalar(4, m.patience);
  io.scalar(5, m.waits);
  io.enumeration(6, m.branch);
  io.messages(7, m.participants, limits::partitions_per_keyspace_max);
  io.maybe_message(8, m.outcome);
  io.messages(9, m.forgotten, txn_forgotten_max);
  io.scalar(10, m.write_bytes);
  io.scalar(11, m.writers);
}

void fields(auto& io, Is<TxnTrial> auto& m) {
  io.enumeration(1, m.code);
  io.bytes(2, m.why);
  io.scalar(3, m.failed_step);
  io.messages(4, m.items, limits::batch_ops_max);
}

void fields(auto& io, Is<TxnReply> auto& m) {
  io.scalar(1, m.index);
  io.scalar(2, m.holds);
  io.maybe_message(3, m.then_trial);
  io.maybe_message(4, m.else_trial);
  io.scalar(5, m.is_committed);
  io.enumeration(6, m.branch);
  io.messages(7, m.participants, limits::partitions_per_keyspace_max);
  io.scalar(8, m.revision);
}

void fields(auto& io, Is<TxnRecord> auto& m) {
  io.enumeration(1, m.kind);
  io.message(2, m.id);
  io.scalar(3, m.home);
  io.scalar(4, m.index);
  io.scalar(5, m.patience);
  io.message(6, m.part);
  io.enumeration(7, m.branch);
  io.messages(8, m.participants, limits::partitions_per_keyspace_max);
  io.scalar(9, m.revision);
  io.scalar(10, m.writers);
}

}  // namespace proto

Bytes encode(const TxnMessage& message) { return proto::store(message); }
Result<TxnMessage> decode_txn_message(ByteView bytes) {
  return proto::load<TxnMessage>(bytes, nullptr, "transaction message");
}

Bytes encode(const TxnReply& reply) { return proto::store(reply); }
Result<TxnReply> decode_txn_reply(const Bytes& bytes) {
  return proto::load<TxnReply>(bytes, &bytes, "transaction reply");
}

Bytes encode(const TxnRecord& record) { return proto::store_checked(record); }
Result<TxnRecord> decode_txn_record(const Bytes& bytes) {
  return proto::load_checked<TxnRecord>(bytes, &bytes, "transaction record");
}

std::uint32_t count_writers(const std::vector<TxnParticipant>& participants) {
  return static_cast<std::uint32_t>(std::ranges::count_if(participants, &TxnParticipant::writes));
}

std::vector<TxnParticipant> writers_named_by(PartitionId partition, std::vector<TxnParticipant> participants) {
  std::erase_if(participants, [](const TxnParticipant& one) { return !one.writes(); });
  if (participants.size() <= txn_writers_named_max) return participants;
  const auto own = std::ranges::find(participants, partition, &TxnParticipant::partition);
  if (own == participants.end()) return {};
  return {*own, own + 1 == participants.end() ? participants.front() : *(own + 1)};
}

const std::vector<Step>& steps_of(const Operands& txn, TxnBranch branch) {
  static const std::vector<Step> none;
  if (branch == TxnBranch::none) return none;
  return branch == TxnBranch::then_steps ? txn.then_steps : txn.else_steps;
}

// A splice may rewrite many pages, so it takes a whole entry.
std::uint64_t write_bytes_of(const Operands& part) {
  std::uint64_t bytes = 0;
  for (const auto* steps : {&part.then_steps, &part.else_steps}) {
    for (const Step& step : *steps) bytes += step.rows_of.empty() ? bulk_size(step) : limits::entry_bytes_soft;
  }
  return bytes;
}

void fill_pending_revision(Version& version, Revision revision) {
  if (version.create_revision == pending_revision) version.create_revision = revision;
  if (version.modify_revision == pending_revision) version.modify_revision = revision;
}

}  // namespace rift::wire
