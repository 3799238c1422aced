#include "health/symptoms.h"

#include "health/wording.h"
#include "kv/health_limits.h"
#include "topology/regions.h"

namespace rift::health {

bool disk_hangs(const NodeStatus& status) {
  return status.sync && (status.sync->wait >= limits::sync_hangs_from || status.sync->age > limits::sync_age_max);
}

std::string describe_sync(const SyncStatus& sync) {
  if (sync.wait < limits::sync_slow_from) return "no sync has finished for " + short_time(sync.age);
  return "a sync has taken " + short_time(sync.wait);
}

bool has_unreadable(const ReplicaStatus& replica) { return replica[Counter::unreadable] + replica[Counter::gaps] > 0; }

bool has_flapping_link(const NodeStatus& status) {
  constexpr std::uint64_t reconnects_min = 3;  // as in cluster/deploy/alerts.yaml
  return status[NodeCounter::recent_reconnects] >= reconnects_min;
}

bool crosses_regions(const topology::Catalog& map, NodeId a, NodeId b) {
  return topology::region_of(map, a) != topology::region_of(map, b) && topology::has_regions(map);
}

Duration slow_round_trip(const topology::Catalog& map, NodeId a, NodeId b) {
  return crosses_regions(map, a, b) ? limits::round_trip_max : limits::round_trip_slow_from;
}

}  // namespace rift::health
