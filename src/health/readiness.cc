#include "health/readiness.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include <fmt/format.h>

#include "base/node_list.h"
#include "health/levels.h"
#include "health/symptoms.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

// The quorums of reads and writes through this node, the largest first.
std::vector<Quorum> default_quorums(const topology::Catalog& map, const topology::Keyspace& keyspace,
                                    const std::vector<NodeId>& replicas, NodeId node) {
  std::vector<Quorum> all;
  if (replicas.empty()) return all;
  for (const Level level : {keyspace.read, write_level_of(keyspace)})
    std::ranges::move(quorums_of(map, replicas, level, topology::region_of(map, node)), std::back_inserter(all));
  std::ranges::stable_sort(all, std::greater(), &Quorum::needed);
  return all;
}

// The functions below return the reason, or an empty text.
std::string why_too_few(const std::vector<Quorum>& quorums, const std::vector<NodeId>& usable) {
  for (const Quorum& quorum : quorums) {
    if (quorum.is_met_by(usable)) continue;
    if (quorum.replicas.empty()) return "LOCAL_MAJORITY needs a replica in " + quorum.region;
    return fmt::format("this node reaches {} of {} replicas{}, but needs {}", quorum.count_among(usable),
                       quorum.replicas.size(), quorum.region.empty() ? "" : " in " + quorum.region, quorum.needed);
  }
  return {};
}

std::string why_not_cp(const NodeStatus& status, const topology::Keyspace& keyspace, const ReplicaStatus& replica) {
  const bool is_learner = replica.role == ReplicaRole::learner && !replica.voters.empty();
  if (!takes_part(replica.role) && !is_learner)
    return fmt::format("this node's replica does not serve (role: {})", to_string(replica.role));
  if (!holds(status.reachable, replica.leader)) return "this node reaches no leader";
  if (counter(replica, "lags") > 0) return "this node is catching up";
  // A leader without a quorum steps down.
  if (!has_default_level(keyspace, Level::all)) return {};
  return why_too_few({{.replicas = replica.voters, .needed = replica.voters.size()}}, status.reachable);
}

std::string why_not_served(const NodeStatus& status, const topology::Catalog& map, const topology::Keyspace& keyspace,
                           const topology::Partition& partition) {
  const auto replica = std::ranges::find(status.replicas, partition.id, &ReplicaStatus::partition);
  const ReplicaRole role = replica == status.replicas.end() ? ReplicaRole::none : replica->role;
  if (keyspace.mode == Mode::cp && role != ReplicaRole::none) return why_not_cp(status, keyspace, *replica);
  if (is_damaged(role)) return "this node's replica has stopped";
  const NodeId self = status.identity.node;
  const std::vector<Quorum> quorums = default_quorums(map, keyspace, partition.owners, self);
  if (keyspace.sloppy && status.reachable.size() >= quorums.front().needed) return {};
  std::vector<NodeId> usable = status.reachable;
  if (!takes_part(role)) std::erase(usable, self);
  const std::string why = why_too_few(quorums, usable);
  return why.empty() ? why_too_few(default_quorums(map, keyspace, partition.next_owners, self), status.reachable) : why;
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
    if (const std::string why = why_not_served(status, map, *keyspace, partition); !why.empty())
      return fail(Code::not_ready, topology::partition_name(*keyspace, partition) + ": " + why);
  }
  return {};
}

}  // namespace rift::health
