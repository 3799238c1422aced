// The part of Members that checks whether acknowledged writes outlive a disk that is replaced.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/members.h"
#include "base/node_list.h"
#include "health/replica_state.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

// True if the node has everything that it has acknowledged. A voter of a cp group has all its data:
// a log that makes its node a voter holds everything before that, or a state that includes it. A
// learner may still lack most of it.
bool is_complete(const Survey& survey, const Group& group, NodeId node) {
  const auto found = group.replicas.find(node);
  if (found == group.replicas.end() || !takes_part(found->second.role)) return false;
  if (is_outdated(survey, group, node) || health::disk_hangs(*survey.status(node))) return false;
  // The group may have moved on while this node was away.
  const auto& voters = found->second.voters;
  return std::none_of(voters.begin(), voters.end(), [&](NodeId n) { return has_lost_vote(survey, group, n); });
}

// Any client may write at LOCAL_MAJORITY. With one replica in the region, that promises only ONE.
bool may_hold_local_writes(const Survey& survey, const Group& group, NodeId node,
                           const std::vector<NodeId>& incomplete) {
  if (group.mode != Mode::ap) return false;
  for (const auto& [region, owners] : topology::by_region(survey.catalog, group.owners)) {
    const auto lacking = std::ranges::count_if(owners, [&](NodeId owner) { return holds(incomplete, owner); });
    if (holds(owners, node) && owners.size() > 1) return std::ssize(owners) / 2 <= lacking;
  }
  return false;
}

// True if the old disk of `node` may hold the only copy of a write that the group has acknowledged.
// `incomplete` is the number of other owners that may lack writes.
bool needs_old_disk(const Survey& survey, const Group& group, NodeId node, std::size_t incomplete) {
  // A majority of the owners has acknowledged each write, and nobody may know any more which owners
  // these were. So the smallest majority must include one more than `node` and the incomplete ones.
  // Next owners do not count: the owners have acknowledged every write too, and the move begins
  // again with the new disk.
  if (group.mode == Mode::ap) {
    return holds(group.owners, node) &&
           topology::majority(static_cast<std::uint32_t>(group.owners.size())) <= incomplete + 1;
  }
  // `_system` has other voters, or nobody could change the map.
  if (group.partition == topology::system_partition) return false;
  // The map says who is to have the data. While a copy moves, the voters may be others.
  bool may_hold = holds(group.owners, node);
  for (const auto& [other, replica] : group.replicas) {
    if (other != node && is_complete(survey, group, other)) return false;
    may_hold = may_hold || holds(replica.voters, node);
  }
  return may_hold;
}

// Returns "bank/0, carts (all 16 partitions), likes (partitions 0, 2)".
std::string partitions_by_keyspace(const Survey& survey, const std::vector<const Group*>& groups) {
  std::map<std::string, std::vector<std::string>> numbers;
  for (const Group* group : groups) numbers[group->keyspace].push_back(group->name.substr(group->name.find('/') + 1));
  std::vector<std::string> parts;
  for (const auto& [keyspace, own] : numbers) {
    if (own.size() == 1) {
      parts.push_back(fmt::format("{}/{}", keyspace, own.front()));
    } else if (std::ssize(own) == std::ranges::count(survey.groups, keyspace, &Group::keyspace)) {
      parts.push_back(fmt::format("{} (all {} partitions)", keyspace, own.size()));
    } else {
      parts.push_back(fmt::format("{} (partitions {})", keyspace, fmt::join(own, ", ")));
    }
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace

Result<void> check_replacement(const Survey& survey, NodeId node) {
  std::vector<const Group*> endangered;
  std::set<NodeId> missing;
  for (const Group& group : survey.groups) {
    std::vector<NodeId> incomplete;
    for (const NodeId owner : group.owners) {
      if (owner != node && !is_complete(survey, group, owner)) incomplete.push_back(owner);
    }
    if (!needs_old_disk(survey, group, node, incomplete.size()) &&
        !may_hold_local_writes(survey, group, node, incomplete))
      continue;
    endangered.push_back(&group);
    missing.insert(incomplete.begin(), incomplete.end());
  }
  if (endangered.empty()) return {};
  return rift::fail(
      Code::invalid,
      fmt::format("{0}: too few other replicas are reachable and up to date{2}, so the old data directory of {1} may "
                  "hold the only copy of acknowledged writes. Restart {1} with that directory, wait until the other "
                  "replicas have caught up, or repeat the command with --accept-loss",
                  partitions_by_keyspace(survey, endangered), to_string(node),
                  missing.empty() ? "" : fmt::format(" (missing: {})", names_of({missing.begin(), missing.end()}))));
}

}  // namespace rift::admin
