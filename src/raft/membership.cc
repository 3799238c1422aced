// Membership changes by joint consensus. The configuration in force is the newest one in the log,
// from the moment it is appended, and the leader's list of peers follows it.
#include <algorithm>

#include "raft/raft.h"

namespace rift::raft {

// Refuses every change until this leader has committed an entry of its own term: before that, the
// change of an older leader may still be committed without its knowledge. One change at a time: a
// joint configuration is left before the next change begins.
Result<LogIndex> Raft::change_config(const Config& target, const Context& context) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr || leader->transfer_to != NodeId(0))
    return fail(Code::not_leader, "this replica is not the leader");
  if (target.is_joint())
    return fail(Code::invalid, "the target of a membership change must not be a joint configuration");
  TRY(validate(target));
  if (commit_ < leader->term_start) {
    MARK(context.recorder, "raft.change_refused_before_noop");
    return fail(Code::overloaded, "the leader has not yet committed an entry in its term");
  }
  if (!config_settled()) {
    MARK(context.recorder, "raft.change_refused_unsettled");
    return fail(Code::overloaded, "another membership change is in progress");
  }
  Config step = TRY(step_towards(target, context));
  if (step != *config()) append_config(step, context);
  maybe_check_invariants();
  return config_index();
}

// A voter without the log stalls every commit, and one without a configuration grants no vote. So
// a new voter is a learner first, until it has nearly the whole log. It must also have acknowledged
// the newest configuration, which a late acknowledgement of an earlier replica on its node never
// covers: see follow_members().
Result<Config> Raft::step_towards(const Config& target, const Context& context) const {
  const auto& leader = std::get<Leader>(state_);
  Config learning = *config();
  for (const NodeId voter : target.voters) {
    if (config()->is_member(voter)) continue;
    learning.learners.insert(std::upper_bound(learning.learners.begin(), learning.learners.end(), voter), voter);
  }
  if (learning != *config()) {
    TRY(validate(learning));
    return learning;
  }
  for (const NodeId voter : target.voters) {
    if (config()->is_voter(voter)) continue;
    const LogIndex match = leader.peers.at(voter).match();
    const std::uint64_t lag_max = promotion_lag_max * (1 + extra_in_flight());
    if (match >= config_index() && match.value() + lag_max >= log_.last_index().value()) continue;
    MARK(context.recorder, "raft.promotion_refused_lagging");
    return fail(Code::overloaded, to_string(voter) + " has not caught up");
  }
  Config step = target;
  if (target.voters != config()->voters) step.outgoing = config()->voters;
  return step;
}

void Raft::append_config(const Config& config, const Context& context) {
  MARK(context.recorder, config.is_joint() ? "raft.joint_entered" : "raft.config_appended");
  append_own(EntryKind::config, log_.last_log_time(), encode(config));
  follow_members(context.now);
}

// Finishes what the configuration in force has begun. The leader leaves a joint configuration as
// soon as it is committed, whichever leader entered it. It gives up its leadership if it is no
// voter of the configuration that it has committed.
void Raft::continue_change(const Context& context) {
  const auto& leader = std::get<Leader>(state_);
  if (configs_.back().index > commit_ || commit_ < leader.term_start || leader.transfer_to != NodeId(0)) return;
  if (config()->is_joint()) {
    MARK(context.recorder, "raft.joint_left");
    append_config({.voters = config()->voters, .outgoing = {}, .learners = config()->learners}, context);
  } else if (!config()->is_voter(options_.self)) {
    MARK(context.recorder, "raft.removed_leader_goes");
    const NodeId next_leader = successor(context.now);
    if (next_leader != NodeId(0)) return start_transfer(next_leader, Reason::removed, context.now);
    become_follower(hard_state_.term, NodeId(0), Reason::removed, context.now);
  }
}

// A removed peer is still sent the entry that removes it, and nothing after it. If the peer is
// added again with an empty disk, a late acknowledgement of its earlier incarnation can then
// claim no more than that entry.
void Raft::follow_members(Time now) {
  auto& leader = std::get<Leader>(state_);
  for (const auto& [node, progress] : leader.peers) {
    if (config()->is_member(node)) continue;
    leader.leaving.emplace(node, Leaving{.last = log_.last_index(), .until = now + leaving_time});
  }
  const auto add = [&](NodeId node) {
    if (node == options_.self) return;
    if (leader.leaving.erase(node) != 0) leader.peers.erase(node);
    leader.peers.try_emplace(node, next(log_.last_index()), now, config_index());
  };
  std::for_each(config()->voters.begin(), config()->voters.end(), add);
  std::for_each(config()->outgoing.begin(), config()->outgoing.end(), add);
  std::for_each(config()->learners.begin(), config()->learners.end(), add);
}

void Raft::forget_leaving(Time now) {
  auto& leader = std::get<Leader>(state_);
  for (auto it = leader.leaving.begin(); it != leader.leaving.end();) {
    auto& [node, leaving] = *it;
    // The peer must also learn that its removal is committed.
    if (commit_ < leaving.last) leaving.until = now + leaving_time;
    if (now < leaving.until) {
      ++it;
      continue;
    }
    leader.peers.erase(node);
    it = leader.leaving.erase(it);
  }
}

// The last entry that the peer may get. For a removed peer, that is the entry which removes it.
LogIndex Raft::last_index_for(NodeId peer) const {
  const auto& leader = std::get<Leader>(state_);
  if (leader.leaving.empty()) return log_.last_index();
  const auto leaving = leader.leaving.find(peer);
  return leaving == leader.leaving.end() ? log_.last_index() : leaving->second.last;
}

bool Raft::config_settled() const {
  return !configs_.empty() && configs_.back().index <= commit_ && !configs_.back().config.is_joint();
}

// The configuration in force at `index`; null if it is not known.
const Config* Raft::config_at(LogIndex index) const {
  const auto found =
      std::find_if(configs_.rbegin(), configs_.rend(), [&](const ConfigAt& at) { return at.index <= index; });
  return found == configs_.rend() ? nullptr : &found->config;
}

// Keeps the configuration at the applied index, which a snapshot needs, and all later ones. A
// truncation never goes back further.
void Raft::forget_old_configs() {
  while (configs_.size() > 1 && configs_[1].index <= applied_) configs_.erase(configs_.begin());
}

}  // namespace rift::raft
