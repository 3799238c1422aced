#include "ap/placement.h"

#include <algorithm>

#include "base/node_list.h"
#include "causal/clock.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/region_copies.h"

namespace rift::ap {
namespace {

struct Found {
  const topology::Keyspace* keyspace = nullptr;
  const topology::Partition* partition = nullptr;
};

Found find(const topology::Catalog& catalog, PartitionId partition) {
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const auto& candidate : keyspace.partitions) {
      if (candidate.id == partition) return Found{.keyspace = &keyspace, .partition = &candidate};
    }
  }
  return {};
}

}  // namespace

void Placement::observe(const topology::ViewPtr& view, const Now& now) {
  const bool was_ahead = view_ != nullptr && view_->stamp_lead;
  follow_map(view);
  const bool is_ahead = view_ != nullptr && view_->stamp_lead;
  if (is_ahead && !was_ahead) set_back_to_ = causal::drift_limit(clock(now));
}

void Placement::follow_map(const topology::ViewPtr& view) {
  const bool same_catalog = view_ != nullptr && view_->catalog == view->catalog;
  if (same_catalog) {
    view_ = view;
    return;
  }
  const Found found = find(*view->catalog, id_);
  std::vector<NodeId> holders;
  if (found.partition != nullptr)
    holders = found.partition->is_move_queued ? found.partition->owners : topology::holders_of(*found.partition);
  // An owner whose partition has moved away becomes a fallback replica, and hands its records over.
  // Without a move it was given up for lost, and nobody takes them.
  was_owner_ = was_owner_ || owner_;
  owner_ = holds(holders, view->self);
  is_fallback_ = !owner_ && found.partition != nullptr && (!was_owner_ || found.partition->placement > 0) &&
                 topology::may_keep_copies(*view->catalog, *found.keyspace, *found.partition, view->self);
  if (!serves()) return;
  view_ = view;
  keyspace_ = found.keyspace;
  partition_ = found.partition;
  next_owners_ = partition_->is_move_queued ? std::vector<NodeId>() : partition_->next_owners;
  if (!owners_ || *owners_ != holders) owners_ = std::make_shared<const std::vector<NodeId>>(holders);
  lost_ = topology::lost_owners_of(*keyspace_, *partition_);
  regions_ = RegionQuorums(*view->catalog, partition_->owners, self());
  next_regions_ = RegionQuorums(*view->catalog, next_owners_, self());
  other_speakers_.clear();
  for (const auto& [node, member] : view->catalog->members) {
    if (node != self() && may_speak(node)) other_speakers_.push_back(node);
  }
}

std::size_t Placement::full_copies() const { return topology::full_copies_of(*keyspace_, *partition_); }

bool Placement::joins(NodeId node) const { return holds(next_owners(), node) && !holds(partition_->owners, node); }

bool Placement::awaits_queued_move() const { return is_fallback_ && holds(partition_->next_owners, self()); }

Level Placement::level_of(Level asked, Level own) const {
  const Level level = asked == Level::unspecified ? own : asked;
  return keyspace_->atomic ? std::max(level, Level::majority, is_weaker) : level;
}

bool Placement::owns(NodeId node) const { return holds(*owners_, node); }

bool Placement::may_speak(NodeId node) const {
  return owns(node) || topology::may_keep_copies(*view_->catalog, *keyspace_, *partition_, node);
}

bool Placement::may_store(NodeId node) const { return topology::may_store(*view_->catalog, *keyspace_, node); }

bool Placement::has_younger_disk() const {
  const topology::Member* member = view_->catalog->member(self());
  return member != nullptr && id_ < member->first_partition;
}

WallTime Placement::clock(const Now& now) const {
  return view_->clock_skew ? now.wall - view_->clock_skew->ahead : now.wall;
}

WallTime Placement::time_of(causal::Hlc stamp, const Now& now) const {
  return view_->stamp_lead && stamp > set_back_to_ ? time(now) : clock(now);
}

std::size_t Placement::reachable(const std::vector<NodeId>& nodes) const {
  return static_cast<std::size_t>(
      std::count_if(nodes.begin(), nodes.end(), [this](NodeId node) { return reaches(node); }));
}

Owners Placement::counted_nodes() const {
  if (owner_ && (!sloppy() || reachable(*owners_) >= copies())) return owners_;
  auto nodes = std::make_shared<std::vector<NodeId>>(*owners_);
  if (!owner_) nodes->push_back(self());
  if (!sloppy()) return nodes;
  const auto beside = fallbacks_beside(*nodes, copies() - std::min(copies(), reachable(*nodes)));
  nodes->insert(nodes->end(), beside.begin(), beside.end());
  return nodes;
}

// Starts at a member that depends on the partition, to spread the load of fallback replicas.
std::vector<NodeId> Placement::fallbacks_beside(const std::vector<NodeId>& nodes, std::size_t most) const {
  const std::vector<NodeId> members = topology::active_members(*view_->catalog);
  std::vector<NodeId> chosen;
  for (std::size_t i = 0; i < members.size() && chosen.size() < most; ++i) {
    const NodeId node = members[(id_.value() + i) % members.size()];
    if (reaches(node) && !holds(nodes, node) && may_store(node)) chosen.push_back(node);
  }
  return chosen;
}

}  // namespace rift::ap
