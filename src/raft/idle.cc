// An idle group only repeats one heartbeat and one reply for each follower. These change nothing
// but timers. So the owner may exchange them without the core, and tell it the times afterwards.
#include "raft/raft.h"

namespace rift::raft {

std::optional<Idle> Raft::idle(Time now) const {
  if (applied_ != log_.last_index() || hard_state_pending_ || !config_settled()) return std::nullopt;
  if (const auto* leader = std::get_if<Leader>(&state_)) return idle_leader(*leader, now);
  const auto* follower = std::get_if<Follower>(&state_);
  if (follower == nullptr || !leader_is_live(now)) return std::nullopt;
  if (election_timer_.deadline() < leader_heard_ + options_.election_timeout_min) return std::nullopt;
  const Heartbeat& last = follower->last_heartbeat;
  if (last.commit != commit_ || verified_ != commit_) return std::nullopt;
  const HeartbeatAck ack{.term = hard_state_.term, .read_position = last.read_position, .verified = verified_};
  return Idle{.exchanges = {{.peer = follower->leader, .sends = ack, .expects = last, .heard = leader_heard_}}};
}

std::optional<Idle> Raft::idle_leader(const Leader& leader, Time now) const {
  if (!leader.reads.empty() || !leader.leaving.empty() || is_transferring() || is_retired()) return std::nullopt;
  const Heartbeat beat{.term = hard_state_.term, .commit = commit_, .read_position = leader.read_position};
  const HeartbeatAck ack{.term = hard_state_.term, .read_position = leader.read_position, .verified = commit_};
  Idle idle{.next_heartbeat = leader.next_heartbeat};
  for (const auto& [node, peer] : leader.peers) {
    const bool has_all = peer.state() == Progress::State::replicate && peer.match() == commit_ &&
                         peer.commit_sent() == commit_ && peer.read_position() == leader.read_position;
    if (!has_all || now - peer.last_contact() >= options_.election_timeout_min) return std::nullopt;
    idle.exchanges.push_back({.peer = node, .sends = beat, .expects = ack, .heard = peer.last_contact()});
  }
  return idle;
}

void Raft::heard_while_idle(NodeId peer, const Context& then) {
  if (auto* leader = std::get_if<Leader>(&state_)) {
    leader->peers.at(peer).contacted(then.now);
  } else if (then.now > leader_heard_) {
    const auto followed = follow(peer, hard_state_.term, then);
    ASSERT(followed.has_value());
  }
}

void Raft::sent_while_idle(Time next_heartbeat) { std::get<Leader>(state_).next_heartbeat = next_heartbeat; }

}  // namespace rift::raft
