#include "cp/members/membership.h"

#include <algorithm>

#include "base/node_list.h"
#include "topology/regions.h"

namespace rift::cp {
namespace {

using Nodes = std::vector<NodeId>;

Nodes sorted(Nodes nodes) {
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

template <class Keep>
Nodes filtered(const Nodes& nodes, Keep keep) {
  Nodes kept;
  std::copy_if(nodes.begin(), nodes.end(), std::back_inserter(kept), keep);
  return sorted(std::move(kept));
}

const GroupPeer* find_peer(const GroupState& state, NodeId node) {
  const auto it =
      std::find_if(state.peers.begin(), state.peers.end(), [&](const GroupPeer& p) { return p.node == node; });
  return it == state.peers.end() ? nullptr : &*it;
}

bool is_active(const GroupState& state, NodeId node) {
  if (node == state.self) return true;
  const GroupPeer* peer = find_peer(state, node);
  return peer != nullptr && peer->lives;
}

// True when `is_able` holds for a majority of these voters.
bool can_decide(const GroupState& state, const Nodes& voters, bool (*is_able)(const GroupState&, NodeId)) {
  const auto able = std::count_if(voters.begin(), voters.end(), [&](NodeId n) { return is_able(state, n); });
  return static_cast<std::size_t>(able) >= voters.size() / 2 + 1;
}

// Learners affect no quorum, so all missing ones are added at once, and all unwanted ones
// removed.
Nodes next_learners(const raft::Config& config, const topology::GroupSpec& spec) {
  Nodes learners;
  for (const Nodes* wanted : {&spec.voters, &spec.learners}) {
    for (const NodeId node : *wanted) {
      if (!config.is_voter(node)) learners.push_back(node);
    }
  }
  return sorted(std::move(learners));
}

Nodes eligible_leaders(const topology::Catalog& catalog, const topology::Keyspace& keyspace, Nodes voters) {
  if (!keyspace.leader_region.empty()) {
    Nodes at_home = topology::by_region(catalog, voters)[keyspace.leader_region];
    if (!at_home.empty()) return at_home;
  }
  voters.resize(std::min<std::size_t>(voters.size(), 1));
  return voters;
}

}  // namespace

bool is_caught_up(const GroupState& state, NodeId node) {
  if (node == state.self) return true;
  const GroupPeer* peer = find_peer(state, node);
  return peer != nullptr && peer->lives && peer->match.value() + caught_up_entries_max >= state.last.value() &&
         peer->match > LogIndex(0);
}

std::optional<raft::Config> next_change(const GroupState& state, const topology::GroupSpec& spec) {
  const raft::Config& config = state.config;
  if (spec.voters.empty() || config.is_joint()) return std::nullopt;
  raft::Config next{.voters = config.voters, .outgoing = {}, .learners = next_learners(config, spec)};
  if (next != config) return next;

  const auto is_ready = [&](NodeId n) { return config.is_voter(n) || is_caught_up(state, n); };
  const bool all_ready = std::all_of(spec.voters.begin(), spec.voters.end(), is_ready);
  // An unwanted voter stays until all of its replacements have caught up. An evicted node goes at
  // once, because its disk is lost. A silent one goes for the first replacement: beside it, the new
  // voter would only enlarge the quorum.
  next.voters = filtered(spec.voters, is_ready);
  auto joining = std::ranges::count_if(next.voters, [&](NodeId n) { return !config.is_voter(n); }) -
                 std::ranges::count_if(spec.gone, [&](NodeId n) { return config.is_voter(n); });
  for (const NodeId voter : config.voters) {
    if (holds(spec.voters, voter) || all_ready || holds(spec.gone, voter)) continue;
    if (is_active(state, voter) || joining-- <= 0) next.voters.push_back(voter);
  }
  next.voters = sorted(std::move(next.voters));
  next.learners = filtered(config.learners, [&](NodeId n) { return !holds(next.voters, n); });
  for (const NodeId learner : spec.learners) {
    if (config.is_voter(learner) && !holds(next.voters, learner)) next.learners.push_back(learner);
  }
  next.learners = sorted(std::move(next.learners));
  if (next.voters == config.voters) return std::nullopt;
  // A new majority that first has to catch up would commit nothing meanwhile.
  if (!can_decide(state, config.voters, is_active) || !can_decide(state, next.voters, is_caught_up))
    return std::nullopt;
  return next;
}

bool MembershipReconciler::names(NodeId node) const { return holds(owners_, node); }

void MembershipReconciler::observe(const topology::View& view, Time now) {
  if (view.catalog && view.catalog->epoch != epoch_) {
    epoch_ = view.catalog->epoch;
    spec_.reset();
    owners_.clear();
    eligible_.clear();
    for (const auto& [name, keyspace] : view.catalog->keyspaces) {
      for (const topology::Partition& partition : keyspace.partitions) {
        if (partition.id != options_.partition) continue;
        spec_ = topology::group_spec(keyspace, partition);
        owners_ = partition.owners;
        eligible_ = eligible_leaders(*view.catalog, keyspace, spec_->voters);
      }
    }
    next_check_ = now;
    next_ask_ = now;
  }
  const auto able = std::ranges::find_if(eligible_, [&](NodeId node) {
    return view.reaches(node) && !view.full.contains(node) && !view.worse_connected.contains(node);
  });
  const bool is_able = able != eligible_.end();
  const NodeId preferred = is_able ? *able : NodeId();
  if (preferred != preferred_ || !is_able) preferred_since_ = is_able ? now : Time::max();
  if (is_able && preferred_since_ == Time::max()) preferred_since_ = now;
  preferred_ = preferred;
}

bool MembershipReconciler::check_due(Time now) {
  if (!spec_ || now < next_check_) return false;
  next_check_ = now + options_.check_interval;
  return true;
}

// Waits for a while after an election, and after the preferred leader has come back: the group
// has more urgent work then.
std::optional<NodeId> MembershipReconciler::successor(const GroupState& state, Time now) const {
  if (preferred_ == NodeId() || preferred_ == options_.self || preferred_since_ == Time::max()) return std::nullopt;
  if (now < calm_since_ + options_.calm || now < preferred_since_ + options_.calm || now < next_spread_)
    return std::nullopt;
  if (!state.config.is_voter(preferred_) || !is_caught_up(state, preferred_)) return std::nullopt;
  return preferred_;
}

void MembershipReconciler::delay_next_spread(Time now) {
  spread_pause_ = std::min(spread_pause_ * 2, options_.spread_pause_max);
  next_spread_ = now + spread_pause_;
}

bool MembershipReconciler::check_removal_due(Time now) {
  if (!is_unwanted() || now < next_ask_) return false;
  next_ask_ = now + options_.ask_interval;
  return true;
}

}  // namespace rift::cp
