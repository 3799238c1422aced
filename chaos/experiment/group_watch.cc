#include "chaos/experiment/group_watch.h"

#include <algorithm>

namespace rift::chaos::experiment {

void GroupWatch::begin_fault(Time now) {
  fault_began_ = now;
  first_leader_ = leader_;
  first_term_ = highest_;
}

void GroupWatch::end_fault(Time now) { healed_ = now; }

const ReplicaStatus* GroupWatch::replica_of(const Statuses& statuses, NodeId node) const {
  const auto status = statuses.find(node);
  if (status == statuses.end()) return nullptr;
  const auto& replicas = status->second.replicas;
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [this](const ReplicaStatus& replica) { return replica.partition == partition_; });
  return found == replicas.end() ? nullptr : &*found;
}

void GroupWatch::observe(Time now, const Statuses& statuses, const std::optional<topology::Keyspace>& keyspace) {
  if (keyspace) {
    for (const topology::Partition& partition : keyspace->partitions) {
      if (partition.id == partition_) owners_ = partition.owners;
    }
  }
  std::optional<NodeId> leads;
  Term term;
  LogIndex committed;
  claimants_.clear();
  for (const auto& [node, status] : statuses) {
    const ReplicaStatus* replica = replica_of(statuses, node);
    if (replica == nullptr) continue;
    highest_ = std::max(highest_, replica->term);
    committed = std::max(committed, replica->commit);
    if (replica->role == ReplicaRole::leader) claimants_.push_back(node);
    if (replica->role == ReplicaRole::leader && replica->term >= term) leads = node, term = replica->term;
  }
  leader_ = leads;
  if (!fault_began_) return;
  if (leads && leads != first_leader_) facts_.leader_changed = true;
  const ReplicaStatus* first = first_leader_ ? replica_of(statuses, *first_leader_) : nullptr;
  const bool has_stepped_down = first_leader_ && (first == nullptr || first->role != ReplicaRole::leader);
  if (has_stepped_down && !facts_.stepped_down_after) facts_.stepped_down_after = now - *fault_began_;
  if (!healed_) return;
  if (!committed_at_heal_) committed_at_heal_ = committed;
  if (!facts_.caught_up_after && have_caught_up(statuses)) facts_.caught_up_after = now - *healed_;
  if (!facts_.config_equal_after && keyspace && match_spec(statuses, *keyspace))
    facts_.config_equal_after = now - *healed_;
}

bool GroupWatch::have_caught_up(const Statuses& statuses) const {
  return std::all_of(owners_.begin(), owners_.end(), [&](NodeId owner) {
    const ReplicaStatus* replica = replica_of(statuses, owner);
    return replica != nullptr && replica->applied >= *committed_at_heal_;
  });
}

// Whether each owner names exactly the owners as voters, and no other node has a replica.
bool GroupWatch::match_spec(const Statuses& statuses, const topology::Keyspace& keyspace) const {
  std::vector<NodeId> wanted;
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.id == partition_) wanted = topology::group_spec(keyspace, partition).voters;
  }
  std::sort(wanted.begin(), wanted.end());
  return std::all_of(statuses.begin(), statuses.end(), [&](const auto& entry) {
    const ReplicaStatus* replica = replica_of(statuses, entry.first);
    const bool is_voter = std::binary_search(wanted.begin(), wanted.end(), entry.first);
    if (replica == nullptr) return !is_voter;
    auto voters = replica->voters;
    std::sort(voters.begin(), voters.end());
    return is_voter && replica->settled && voters == wanted;
  });
}

void GroupWatch::add_to(check::RowFacts& facts) const {
  facts.stepped_down_after = facts_.stepped_down_after;
  facts.caught_up_after = facts_.caught_up_after;
  facts.config_equal_after = facts_.config_equal_after;
  facts.leader_changed = facts_.leader_changed;
  facts.terms_grown = fault_began_ ? highest_.value() - first_term_.value() : 0;
}

}  // namespace rift::chaos::experiment
