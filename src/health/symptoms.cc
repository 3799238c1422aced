#include "health/symptoms.h"

#include "health/wording.h"
#include "kv/health_limits.h"

namespace rift::health {

bool disk_hangs(const NodeStatus& status) {
  return status.sync && (status.sync->wait >= limits::sync_hangs_from || status.sync->age > limits::sync_age_max);
}

std::string describe_sync(const SyncStatus& sync) {
  if (sync.wait < limits::sync_slow_from) return "no sync has finished for " + short_time(sync.age);
  return "a sync has taken " + short_time(sync.wait);
}

bool has_unreadable(const ReplicaStatus& replica) {
  return counter(replica, "unreadable") + counter(replica, "gaps") > 0;
}

bool has_flapping_link(const NodeStatus& status) {
  constexpr std::uint64_t reconnects_min = 3;  // as in cluster/deploy/alerts.yaml
  const auto found = status.counters.find("recent_reconnects");
  return found != status.counters.end() && found->second >= reconnects_min;
}

}  // namespace rift::health
