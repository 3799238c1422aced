#include "admin/damage.h"

#include <algorithm>
#include <thread>
#include <tuple>

#include <fmt/format.h>

#include "base/node_list.h"
#include "health/symptoms.h"

namespace rift::admin {
namespace {

// The node reads the whole state of the partition.
constexpr auto damage_recovery_limit = std::chrono::minutes(10);

std::vector<NodeId> nodes_where(const Group& group, bool (*test)(const ReplicaStatus&)) {
  std::vector<NodeId> nodes;
  for (const auto& [node, replica] : group.replicas) {
    if (test(replica)) nodes.push_back(node);
  }
  return nodes;
}

bool casts_no_vote(const ReplicaStatus& replica) { return is_damaged(replica.role) && !knows_its_log(replica.role); }

bool has_given_up(const ReplicaStatus& replica) {
  return casts_no_vote(replica) || (replica.role == ReplicaRole::quarantined && replica[Counter::checking] == 0);
}

// The replica has resynced, and no other owner has closed the gap.
bool has_open_gap(const ReplicaStatus& replica) {
  return replica.role == ReplicaRole::owner && replica[Counter::gaps] > 0;
}

// Orders replicas as an election would, except that a diverged state comes last.
auto damage_rank(const ReplicaStatus& replica) {
  const bool has_diverged = replica.role == ReplicaRole::quarantined && replica[Counter::unreadable] == 0;
  return std::tuple(replica[Counter::refounded], !has_diverged,
                    std::max(replica[Counter::last_term], replica[Counter::kept_term]),
                    std::max(replica.last.value(), replica[Counter::kept_index]), !has_given_up(replica));
}

// No leader can send a snapshot: too few replicas vote, or none has a state.
bool is_stuck(const Group& group) {
  if (group.mode != Mode::cp || group.leader != NodeId()) return false;
  const ReplicaStatus* newest = nullptr;
  for (const auto& [node, replica] : group.replicas) {
    if (!replica.voters.empty() && (newest == nullptr || damage_rank(replica) > damage_rank(*newest)))
      newest = &replica;
  }
  const std::vector<NodeId>& voters = newest != nullptr ? newest->voters : group.owners;
  const auto count = [&](bool (*test)(const ReplicaStatus&)) {
    return std::ranges::count_if(nodes_where(group, test), [&](NodeId node) { return holds(voters, node); });
  };
  return !voters.empty() &&
         (2 * count(casts_no_vote) >= std::ssize(voters) || count(has_given_up) == std::ssize(voters));
}

bool has_gaps_everywhere(const Group& group) {
  const std::vector<NodeId> nodes = nodes_where(group, has_open_gap);
  return !nodes.empty() && std::ranges::all_of(group.owners, [&](NodeId owner) { return holds(nodes, owner); });
}

// The previous step has changed the map. A node that does not get it in time refuses the next one.
void await_epoch(AdminClient& node, MapEpoch epoch) {
  constexpr int looks_max = 100;
  for (int look = 0; look < looks_max; ++look) {
    if (const auto reply = node.status(); !reply || reply->status.epoch >= epoch) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

Diagnosis damage_finding(Diagnosis::Severity severity, std::string cause, std::string remedy) {
  return {.topic = {}, .severity = severity, .cause = std::move(cause), .remedy = std::move(remedy)};
}

}  // namespace

std::vector<Diagnosis> diagnose_damage(const Group& group) {
  constexpr auto problem = Diagnosis::Severity::problem;
  std::vector<Diagnosis> found;
  if (is_stuck(group)) {
    const std::string nodes = names_of(nodes_where(group, has_given_up));
    found.push_back(damage_finding(
        problem, fmt::format("{} is down: its data is corrupt or incomplete on {}", group.name, nodes),
        fmt::format("look for the cause in the log, and restart {} to read the data again, which loses nothing; if "
                    "that does not help: rift members recover --damaged",
                    nodes)));
  }
  const auto last = nodes_where(group, [](const ReplicaStatus& it) { return it[Counter::unreadable_last_copies] > 0; });
  if (!last.empty()) {
    found.push_back(damage_finding(
        problem,
        fmt::format("{} has corrupt records on {}, and no replica has a sound copy", group.name, names_of(last)),
        "ap.damaged in the log names the keys; keep these data directories, and remove the cause, or else overwrite or "
        "delete those keys"));
  }
  if (has_gaps_everywhere(group)) {
    found.push_back(damage_finding(problem, group.name + " has lost keys in corrupt blocks on all its replicas",
                                   "restore a backup, or give those keys up: rift members recover --damaged"));
  }
  const auto waiting = nodes_where(group, health::has_unreadable);
  if (found.empty() && !waiting.empty()) {
    found.push_back(damage_finding(Diagnosis::Severity::warning,
                                   fmt::format("{} is repairing corrupt records on {}", group.name, names_of(waiting)),
                                   "keep its other replicas running, and check the disks"));
  }
  const auto hit = nodes_where(
      group, [](const ReplicaStatus& it) { return it[Counter::damaged_records] + it[Counter::healed] > 0; });
  if (found.empty() && !hit.empty()) {
    found.push_back(
        damage_finding(Diagnosis::Severity::warning,
                       fmt::format("{} had corrupt records on {}, and has none left", group.name, names_of(hit)),
                       "check the disks; a restart of the node ends this warning"));
  }
  return found;
}

Result<std::vector<DamagedReplica>> plan_damage(const Survey& survey, NodeId preferred) {
  if (preferred != NodeId() && survey.catalog.member(preferred) == nullptr)
    return rift::fail(Code::invalid, to_string(preferred) + " is not a member of this cluster");
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply && survey.catalog.member(node)->state != topology::MemberState::lost)
      return rift::fail(
          Code::invalid,
          to_string(node) + " is unreachable and may have sound data; start it, or declare it lost with --lost first");
  }
  std::vector<DamagedReplica> plan;
  for (const Group& group : survey.groups) {
    if (has_gaps_everywhere(group)) {
      for (const NodeId owner : group.owners)
        plan.push_back({group.partition, owner,
                        fmt::format("{}: the keys that {} lost in corrupt blocks will count as absent", group.name,
                                    to_string(owner))});
    }
    if (!is_stuck(group)) continue;
    const NodeId best = group.replicas.contains(preferred)
                            ? preferred
                            : std::ranges::max_element(group.replicas, {}, [](const auto& it) {
                                return damage_rank(it.second);
                              })->first;
    plan.insert(
        group.partition == topology::system_partition ? plan.begin() : plan.end(),
        {group.partition, best,
         fmt::format("{0}: recovery uses the replica on {1}; keys that {1} cannot read are deleted, and its log "
                     "names them (cp.record_given_up); the last writes to them may end otherwise than reported "
                     "(cp.write_in_doubt); writes that it lacks are lost; the other replicas are "
                     "replaced, so back up their data directories first; --from chooses another replica",
                     group.name, to_string(best))});
  }
  if (plan.empty()) return rift::fail(Code::invalid, "no partition needs this recovery; see `rift doctor`");
  return plan;
}

Result<topology::Catalog> accept_damage(topology::Catalog map, const std::vector<DamagedReplica>& plan) {
  for (const DamagedReplica& replica : plan) {
    const topology::Member* member = map.member(replica.node);
    if (member == nullptr) return rift::fail(Code::invalid, to_string(replica.node) + " is no longer a member");
    AdminClient node(member->client_address, damage_recovery_limit);
    await_epoch(node, map.epoch);
    map = TRY(node.recover({.epoch = map.epoch, .lost = {}, .survivors = {{replica.partition, replica.node}}}));
  }
  return map;
}

}  // namespace rift::admin
