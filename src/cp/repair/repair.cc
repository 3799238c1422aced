#include "cp/repair/repair.h"

#include <algorithm>

#include "raft/quorum.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr std::size_t helpers_min = 2;  // of two owners, one is no majority

constexpr std::string_view disputed = "disputed";

std::string key_of(PartitionId partition) { return wire::partition_meta_key(partition, "repair"); }
std::string accepted_key(PartitionId partition) { return wire::partition_meta_key(partition, "damage_accepted"); }

// The record holds the health, this flag, and above it a log index. Earlier releases take every
// record with the flag for recovering.
constexpr std::uint64_t unreadable_flag = 4;
constexpr std::uint64_t index_unit = 8;

}  // namespace

Result<Health> read_health(PartitionId partition, Turn& turn) {
  const auto stored = TRY(turn.get(env::Table::meta, key_of(partition)));
  if (!stored) return Health::good;
  // An unreadable record counts as recovering, which promises the least.
  const auto value = wire::decode_u64(*stored);
  return value && *value % unreadable_flag == static_cast<std::uint64_t>(Health::quarantined) ? Health::quarantined
                                                                                              : Health::recovering;
}

void put_health(PartitionId partition, Health health, Turn& turn) {
  if (health == Health::good) {
    turn.erase(env::Table::meta, key_of(partition));
  } else {
    turn.put(env::Table::meta, key_of(partition), wire::encode_u64(static_cast<std::uint64_t>(health)));
  }
}

void put_unreadable(PartitionId partition, Health health, LogIndex durable, Turn& turn) {
  turn.put(env::Table::meta, key_of(partition),
           wire::encode_u64(durable.value() * index_unit + unreadable_flag + static_cast<std::uint64_t>(health)));
}

Result<std::optional<LogIndex>> read_unreadable(PartitionId partition, Turn& turn) {
  const auto stored = TRY(turn.get(env::Table::meta, key_of(partition)));
  const std::uint64_t value = stored ? wire::decode_u64(*stored).value_or(0) : 0;
  return (value & unreadable_flag) != 0 ? std::optional(LogIndex(value / index_unit)) : std::nullopt;
}

Result<void> put_gave_up(PartitionId partition, LogIndex durable, Turn& turn) {
  const auto before = TRY(read_unreadable(partition, turn));
  const bool was_trusted = before || TRY(read_health(partition, turn)) == Health::good;
  if (was_trusted && !TRY(read_disputed(partition, turn))) {
    put_unreadable(partition, Health::recovering, std::max(durable, before.value_or(durable)), turn);
  } else {
    put_health(partition, Health::recovering, turn);
  }
  return {};
}

void put_damage_accepted(PartitionId partition, std::uint32_t times, Turn& turn) {
  turn.put(env::Table::meta, accepted_key(partition), wire::encode_u64(times));
}

Result<bool> is_damage_accepted(PartitionId partition, std::uint32_t times, Turn& turn) {
  const auto stored = TRY(turn.get(env::Table::meta, accepted_key(partition)));
  return stored && *stored == wire::encode_u64(times);
}

void put_recovering(PartitionId partition, env::WriteBatch& batch) {
  batch.put(env::Table::meta, key_of(partition), wire::encode_u64(static_cast<std::uint64_t>(Health::recovering)));
  batch.erase(env::Table::meta, accepted_key(partition));  // the lost batches may have used it
}

Result<bool> read_disputed(PartitionId partition, Turn& turn) {
  return TRY(turn.get(env::Table::meta, wire::partition_meta_key(partition, disputed))).has_value();
}

void put_disputed(PartitionId partition, bool is_disputed, Turn& turn) {
  const std::string key = wire::partition_meta_key(partition, disputed);
  if (is_disputed) {
    turn.put(env::Table::meta, key, wire::encode_u64(1));
  } else {
    turn.erase(env::Table::meta, key);
  }
}

bool others_can_decide(const raft::Config* known, const std::vector<NodeId>& helpers, NodeId self) {
  if (known == nullptr) return helpers.size() >= helpers_min;
  return raft::is_quorum(*known, [self](NodeId node) { return node != self; });
}

}  // namespace rift::cp
