#include "health/readiness.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "health/symptoms.h"

namespace rift::health {
namespace {

std::size_t replicas_needed(const topology::Keyspace& keyspace, std::size_t copies) {
  const Level level = std::max(keyspace.read, keyspace.write, is_weaker);
  if (level == Level::all) return copies;
  return level == Level::majority || keyspace.mode == Mode::cp ? copies / 2 + 1 : 1;
}

// The functions below return the reason, or an empty text.
std::string why_too_few(const topology::Keyspace& keyspace, const std::vector<NodeId>& replicas,
                        const std::vector<NodeId>& usable) {
  const auto reached =
      static_cast<std::size_t>(std::ranges::count_if(replicas, [&](NodeId node) { return holds(usable, node); }));
  const std::size_t needed = replicas_needed(keyspace, replicas.size());
  if (replicas.empty() || reached >= needed) return {};
  return fmt::format("this node reaches {} of {} replicas, but needs {}", reached, replicas.size(), needed);
}

std::string why_not_cp(const NodeStatus& status, const topology::Keyspace& keyspace, const ReplicaStatus& replica) {
  const bool is_learner = replica.role == ReplicaRole::learner && !replica.voters.empty();
  if (!takes_part(replica.role) && !is_learner)
    return fmt::format("this node's replica does not serve (role: {})", to_string(replica.role));
  if (!holds(status.reachable, replica.leader)) return "this node reaches no leader";
  if (counter(replica, "lags") > 0) return "this node is catching up";
  // A leader without a quorum steps down.
  const bool needs_all = keyspace.read == Level::all || keyspace.write == Level::all;
  return needs_all ? why_too_few(keyspace, replica.voters, status.reachable) : "";
}

std::string why_not_served(const NodeStatus& status, const topology::Keyspace& keyspace,
                           const topology::Partition& partition) {
  const auto replica = std::ranges::find(status.replicas, partition.id, &ReplicaStatus::partition);
  const ReplicaRole role = replica == status.replicas.end() ? ReplicaRole::none : replica->role;
  if (keyspace.mode == Mode::cp && role != ReplicaRole::none) return why_not_cp(status, keyspace, *replica);
  if (is_damaged(role)) return "this node's replica has stopped";
  if (keyspace.sloppy && status.reachable.size() >= replicas_needed(keyspace, partition.owners.size())) return {};
  std::vector<NodeId> usable = status.reachable;
  if (!takes_part(role)) std::erase(usable, status.identity.node);
  const std::string why = why_too_few(keyspace, partition.owners, usable);
  return why.empty() ? why_too_few(keyspace, partition.next_owners, status.reachable) : why;
}

}  // namespace

Result<void> check_serves(const NodeStatus& status, const topology::Catalog& map, std::string_view name) {
  if (!status.ready) return fail(Code::not_ready, status.not_ready_because);
  const topology::Keyspace* keyspace = map.find(std::string(name));
  if (keyspace == nullptr) return fail(Code::unknown_keyspace, "this node knows no keyspace of that name");
  if (keyspace->is_restoring) return fail(Code::not_ready, keyspace->name + " is being restored");
  if (disk_hangs(status)) return fail(Code::not_ready, "the disk hangs: " + describe_sync(*status.sync));
  if (keyspace->mode == Mode::ap && !keyspace->wall_clock && status.clock_skew)
    return fail(Code::not_ready, "the clock is " + topology::to_string(*status.clock_skew));
  for (const topology::Partition& partition : keyspace->partitions) {
    if (const std::string why = why_not_served(status, *keyspace, partition); !why.empty())
      return fail(Code::not_ready, topology::partition_name(*keyspace, partition) + ": " + why);
  }
  return {};
}

}  // namespace rift::health
