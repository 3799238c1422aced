#include "cp/snapshot/snapshot_reader.h"

#include <algorithm>

#include "base/coding.h"
#include "base/hash.h"
#include "cp/storage/large_values.h"
#include "cp/storage/stored_log.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

std::size_t size_of(const wire::StateRecord& record) { return record.key.size() + record.value.size(); }

}  // namespace

std::uint64_t add_to_sum(std::uint64_t sum, const wire::StateRecord& record) {
  std::string parts;
  for (const std::uint64_t part : {sum, xxh3_64(record.key), xxh3_64(record.value)}) put_u64(parts, part);
  return xxh3_64(parts);
}

Result<std::optional<raft::SnapshotMeta>> describe_state(Space space, env::Reader& view) {
  const auto stored = TRY(view.get(env::Table::state_cp, wire::cp_applied_key(space.partition, space.generation)));
  if (!stored) return std::optional<raft::SnapshotMeta>();
  const auto applied = TRY(wire::decode_applied(*stored));
  if (applied.index == LogIndex(0)) return std::optional<raft::SnapshotMeta>();
  const auto config = TRY(config_at(space, applied.index, view));
  if (!config) return std::optional<raft::SnapshotMeta>();
  return std::optional(raft::SnapshotMeta{
      .index = applied.index, .term = applied.term, .log_time = applied.log_time, .config = *config});
}

SnapshotReader::SnapshotReader(Space space, std::shared_ptr<env::Snapshot> view, const SnapshotLimits& limits)
    : space_(space),
      limits_(limits),
      view_(std::move(view)),
      state_(wire::cp_record_range(space.partition, space.generation)) {
  restart();
}

void SnapshotReader::restart() { go_to({.first = state_.first}); }

void SnapshotReader::go_to(Position position) {
  position_ = std::move(position);
  is_at_end_ = false;
}

// A large value that a row shares with the history travels twice.
std::uint64_t SnapshotReader::state_bytes() const {
  const env::Range all = wire::state_range(space_.partition, space_.generation);
  const std::uint64_t large = view_->about_bytes(env::Table::state_cp, {state_.last, all.last});
  const std::uint64_t stored = view_->about_bytes(env::Table::state_cp, all);
  if (large == 0) return stored;
  const auto record = view_->get(env::Table::state_cp, wire::cp_applied_key(space_.partition, space_.generation));
  const auto applied = wire::decode_applied(record.value_or(std::nullopt).value_or(Bytes()));
  return stored + std::min(large, applied ? applied->history_bytes : 0);
}

Result<wire::SnapshotChunk> SnapshotReader::next() {
  const auto rest = [&] { return env::Range{position_.first, state_.last}; };
  auto found =
      TRY(scan_whole(*view_, env::Table::state_cp, rest(), limits_.chunk_records_max + 1, limits_.chunk_bytes));
  wire::SnapshotChunk chunk;
  std::size_t bytes = 0;
  bool took_all = true;
  for (env::KeyValue& pair : found) {
    wire::StateRecord record{.key = Bytes(ByteView(pair.key).substr(state_.first.size())),
                             .value = std::move(pair.value)};
    bytes += size_of(record);
    took_all =
        chunk.records.empty() || (bytes <= limits_.chunk_bytes && chunk.records.size() < limits_.chunk_records_max);
    if (!took_all) break;
    position_.offset += size_of(record);
    position_.sum = add_to_sum(position_.sum, record);
    chunk.records.push_back(std::move(record));
    position_.first = pair.key + std::string(1, '\0');
  }
  chunk.sum = position_.sum;
  is_at_end_ = chunk.last = took_all && TRY(view_->scan(env::Table::state_cp, rest(), 1, 1)).empty();
  return chunk;
}

}  // namespace rift::cp
