#include "health/readiness.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/node_list.h"
#include "health/levels.h"
#include "health/replica_state.h"
#include "topology/regions.h"

namespace rift::health {
namespace {

// The nodes that this one reaches, without those whose disks hang, and those that `is_behind`.
std::vector<NodeId> usable_peers(const NodeStatus& status,
                                 const std::function<bool(const Shortcomings&)>& is_behind = {}) {
  std::vector<NodeId> usable = status.reachable;
  for (const LinkStatus& link : status.links) {
    if (link.shortcomings.disk_hangs || (is_behind && is_behind(link.shortcomings))) std::erase(usable, link.peer);
  }
  return usable;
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
  if (replica[Counter::lags] > 0) return "this node is catching up";
  const std::vector<NodeId> usable = usable_peers(status);
  const std::size_t voters = replica.voters.size();
  if (has_default_level(keyspace, Level::all))
    return why_too_few({{.replicas = replica.voters, .needed = voters}}, usable);
  // A leader without a quorum steps down. But a voter whose disk hangs still answers it.
  const auto hangs = [&](NodeId voter) { return holds(status.reachable, voter) && !holds(usable, voter); };
  if (std::ranges::none_of(replica.voters, hangs)) return {};
  return why_too_few({{.replicas = replica.voters, .needed = voters / 2 + 1}}, usable);
}

// A replica that is catching up takes writes, but counts toward no read. `own` may be null.
std::string why_not_at(Level level, bool hears, const NodeStatus& status, const topology::Catalog& map,
                       const topology::Keyspace& keyspace, const topology::Partition& partition,
                       const ReplicaStatus* own) {
  const NodeId self = status.identity.node;
  const std::string& region = topology::region_of(map, self);
  const bool is_local = level == Level::local_majority && topology::has_regions(map);
  const bool is_owner = own != nullptr && holds(partition.owners, self);
  const bool has_resynced = is_owner && own->counters[Counter::awaited_after_loss] == 0;
  const auto quorums = quorums_of(map, partition.owners, level, region,
                                  hears && !has_resynced ? lost_owners_of(keyspace, partition) : Losses());
  if (keyspace.sloppy && status.reachable.size() >= quorums.front().needed) return {};
  std::vector<NodeId> usable = usable_peers(status, [&](const Shortcomings& told) {
    return (hears || keyspace.mode == Mode::cp) &&
           std::ranges::count(is_local ? told.behind_in_region : told.behind, partition.id) > 0;
  });
  const bool catches_up = is_owner && own->role == ReplicaRole::catching_up;
  if (!is_owner || !(takes_part(own->role) || (catches_up && (!hears || (is_local && has_region_data(*own))))))
    std::erase(usable, self);
  if (std::string why = why_too_few(quorums, usable); !why.empty()) return why;
  if (partition.next_owners.empty() || partition.is_move_queued || level == Level::one) return {};
  // A region that is losing all its replicas needs a majority of the next ones.
  const bool is_emptied = is_local && !topology::by_region(map, partition.next_owners).contains(region);
  return why_too_few(quorums_of(map, partition.next_owners, is_emptied ? Level::majority : level, region),
                     usable_peers(status));
}

std::string why_not_served(const NodeStatus& status, const topology::Catalog& map, const topology::Keyspace& keyspace,
                           const topology::Partition& partition) {
  const auto replica = std::ranges::find(status.replicas, partition.id, &ReplicaStatus::partition);
  const ReplicaRole role = replica == status.replicas.end() ? ReplicaRole::none : replica->role;
  if (keyspace.mode == Mode::cp && role != ReplicaRole::none) return why_not_cp(status, keyspace, *replica);
  if (is_damaged(role)) return "this node's replica has stopped";
  const ReplicaStatus* own = role == ReplicaRole::none ? nullptr : &*replica;
  const std::string why = why_not_at(keyspace.read, true, status, map, keyspace, partition, own);
  return why.empty() ? why_not_at(write_level_of(keyspace), keyspace.atomic, status, map, keyspace, partition, own)
                     : why;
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
