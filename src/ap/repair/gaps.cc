#include "ap/repair/gaps.h"

#include <algorithm>

#include "ap/core.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

// remove_ap_replica() in node/map/replica_factory.cc deletes this record by name.
std::string mark_key(PartitionId partition) { return wire::partition_meta_key(partition, "gap"); }

}  // namespace

void mark_gap(PartitionId partition, const env::Range& gap, env::WriteBatch& batch) {
  const env::Range data = wire::ap_data_range(partition, Generation(1));
  const env::Range lost{std::max(gap.first, data.first), gap.last.empty() ? data.last : std::min(gap.last, data.last)};
  if (lost.first < lost.last) Damage::add_gap(partition, lost, batch);
  batch.put(env::Table::meta, mark_key(partition), wire::encode_u64(1));
  batch.erase(env::Table::meta, wire::partition_meta_key(partition, "sums"));  // count them again
}

Result<void> take_gap(Core& core, Turn& turn) {
  const std::string key = mark_key(core.options.partition);
  if (!TRY(turn.get(env::Table::meta, key))) return {};
  const Error lost{Code::corruption, "records were lost in a corrupt block of the store"};
  if (!core.on_damage(lost, turn) && core.placement.owner())
    return fail(
        lost.code,
        lost.detail + ", and this is the only replica: restore the node's data directory, or drop the keyspace");
  turn.erase(env::Table::meta, key);
  return {};
}

}  // namespace rift::ap
