#include "node/data_loss.h"

#include <algorithm>
#include <limits>

#include "ap/repair/gaps.h"
#include "base/coding.h"
#include "base/limits.h"
#include "cp/repair/repair.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

// Under this key is the id of the first partition that cannot have been forgotten.
std::string forgot_key() { return wire::node_meta_key("forgot"); }
constexpr std::uint64_t all_partitions = ~std::uint64_t{0};

// The partitions that have a bootstrap record, as in replica_factory.cc. A replica that began as a
// learner may have become a voter.
Result<std::vector<PartitionId>> stored_partitions(env::Reader& reader) {
  std::vector<PartitionId> found;
  env::Range rest{.first = wire::partition_range(PartitionId(1)).first, .last = {}};
  while (true) {
    const auto page = TRY(reader.scan(env::Table::meta, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return found;
    for (const env::KeyValue& record : page) {
      const PartitionId partition(TRY(KeyReader(record.key).u32()));
      for (const std::string_view name : {"create", "learner"}) {
        if (record.key == wire::partition_meta_key(partition, name)) found.push_back(partition);
      }
    }
    rest.first = page.back().key + std::string(1, '\0');
  }
}

}  // namespace

std::string data_loss_key() { return wire::node_meta_key("amnesia"); }
std::string gap_prefix() { return wire::node_meta_key("gap/"); }

std::vector<env::Range> only_copies(const topology::Catalog& catalog, NodeId self) {
  std::vector<env::Range> ranges;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (keyspace.mode == Mode::ap && partition.owners == std::vector{self})
        ranges.push_back(wire::partition_range(partition.id));
    }
  }
  return ranges;
}

// A gap may span the number of a cp partition. That one gets a mark too, which nothing reads.
Result<void> take_gaps(env::Reader& reader, env::WriteBatch& batch) {
  const env::Range list{.first = gap_prefix(), .last = wire::node_meta_key("gap0")};
  constexpr auto all = std::numeric_limits<std::size_t>::max();  // the engine bounds the list
  const auto gaps = TRY(reader.scan(env::Table::meta, list, all, all));
  if (gaps.empty()) return {};
  for (const PartitionId partition : TRY(stored_partitions(reader))) {
    const env::Range keys = wire::partition_range(partition);
    for (const env::KeyValue& row : gaps) {
      const env::Range gap{.first = row.key.substr(list.first.size()), .last = row.value.to_string()};
      if (gap.first < keys.last && (gap.last.empty() || gap.last > keys.first)) ap::mark_gap(partition, gap, batch);
    }
  }
  batch.erase_range(env::Table::meta, list.first, list.last);
  return {};
}

Result<bool> take_data_loss(env::Reader& reader, env::WriteBatch& batch) {
  if (!TRY(reader.get(env::Table::meta, data_loss_key()))) return false;
  for (const PartitionId partition : TRY(stored_partitions(reader))) cp::put_recovering(partition, batch);
  batch.put(env::Table::meta, forgot_key(), wire::encode_u64(all_partitions));
  batch.erase(env::Table::meta, data_loss_key());
  return true;
}

Result<bool> may_be_forgotten(PartitionId partition, Turn& turn) {
  const auto stored = TRY(turn.get(env::Table::meta, forgot_key()));
  return stored && partition.value() < TRY(wire::decode_u64(*stored));
}

Result<bool> lacks_forgotten_limit(Turn& turn) {
  const auto stored = TRY(turn.get(env::Table::meta, forgot_key()));
  return stored && TRY(wire::decode_u64(*stored)) == all_partitions;
}

void set_forgotten_limit(PartitionId next_partition, Turn& turn) {
  turn.put(env::Table::meta, forgot_key(), wire::encode_u64(next_partition.value()));
}

}  // namespace rift::node
