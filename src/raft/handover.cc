// Leadership transfer to a chosen voter, without waiting for an election timeout. The target's side
// is in election.cc.
#include "raft/raft.h"

namespace rift::raft {

Result<void> Raft::transfer(NodeId to, const Context& context, Reason why) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return fail(Code::not_leader, "this replica is not the leader");
  if (to == options_.self || !config()->stays_voter(to))
    return fail(
        Code::invalid,
        to_string(to) + " cannot take over leadership: the target must be another voter that stays in the Raft group");
  start_transfer(to, why, context.now);
  maybe_check_invariants();
  return {};
}

void Raft::start_transfer(NodeId to, Reason why, Time now) {
  auto& leader = std::get<Leader>(state_);
  leader.transfer_to = to;
  leader.transfer_why = why;
  leader.transfer_sent = false;
  leader.transfer_deadline = now + options_.election_timeout_min + 2 * round_trip();
}

// Tells the target to campaign once it has the whole log. No proposals are accepted meanwhile, so
// nothing can put it behind again.
void Raft::continue_transfer(const Context& context) {
  auto& leader = std::get<Leader>(state_);
  if (leader.transfer_to == NodeId(0) || leader.transfer_sent) return;
  if (leader.peers.at(leader.transfer_to).match() != log_.last_index()) return;
  MARK(context.recorder, "raft.timeout_now_sent");
  leader.transfer_sent = true;
  leader.transfer_ever_sent = true;
  pending_.send_now.push_back({.to = leader.transfer_to, .message = TimeoutNow{.term = hard_state_.term}});
}

// Allows TimeoutNow to be repeated after each heartbeat, because it may be late or lost. A
// duplicate finds its target in a later term and does nothing. Gives the transfer up after its
// deadline.
void Raft::watch_transfer(const Context& context) {
  auto& leader = std::get<Leader>(state_);
  if (leader.transfer_to == NodeId(0)) return;
  leader.transfer_sent = false;
  if (context.now < leader.transfer_deadline) return;
  MARK(context.recorder, "raft.transfer_gave_up");
  leader.transfer_to = NodeId(0);
  leader.transfer_ever_sent = false;
  if (is_retired()) become_follower(hard_state_.term, NodeId(0), Reason::removed, context.now);
}

bool Raft::is_retired() const { return config_settled() && !config()->is_voter(options_.self); }

// The voter with the most of the log among those that have answered recently; 0: none.
NodeId Raft::successor(Time now) const {
  const auto& leader = std::get<Leader>(state_);
  NodeId best{};
  LogIndex most{};
  for (const NodeId voter : config()->voters) {
    const auto peer = leader.peers.find(voter);
    if (peer == leader.peers.end() || !peer->second.has_answered() || is_silent(peer->second, now)) continue;
    if (best != NodeId(0) && peer->second.match() <= most) continue;
    best = voter;
    most = peer->second.match();
  }
  return best;
}

}  // namespace rift::raft
