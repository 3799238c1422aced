// A commit needs only a majority, so the leader need not send to every voter at once. The voters
// that are furthest ahead and complete a majority get each entry and read round at once. Each other
// voter is a standby: after a message it rests, and then gets all that has gathered. That saves it
// and the leader most messages and syncs.
//
// This only delays messages, so it cannot affect safety. If a needed voter is slow or gone, the
// standby is ahead of it after its rest, and takes its place. The Context says when rests end.
#include <algorithm>
#include <tuple>

#include "raft/raft.h"

namespace rift::raft {

void Raft::hurry(NodeId peer) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return;
  for (auto& [node, progress] : leader->peers) {
    if (peer == NodeId(0) || peer == node) progress.hurry(log_.last_index(), leader->read_position);
  }
}

bool Raft::is_standby(NodeId node, const Progress& progress) const {
  const auto follows = [this](NodeId peer, const Progress& its) {
    return its.state() == Progress::State::replicate && config()->is_voter(peer);
  };
  if (!follows(node, progress) || progress.is_hurried() || !config_settled() || is_transferring()) return false;
  // Of two that have acknowledged the same, the one that was sent more stays in front.
  const auto rank = [](NodeId peer, const Progress& its) {
    return std::tuple(its.match(), its.read_position(), its.next(), its.read_sent(), peer);
  };
  std::size_t ahead = config()->is_voter(options_.self) ? 1 : 0;
  for (const auto& [peer, its] : std::get<Leader>(state_).peers) {
    if (follows(peer, its) && rank(peer, its) > rank(node, progress)) ++ahead;
  }
  return 2 * ahead > config()->voters.size();
}

// True if the peer was not sent the newest read round, and a read still waits for an echo.
bool Raft::is_owed_round(const Progress& progress) const {
  const auto& leader = std::get<Leader>(state_);
  const bool is_awaited = !leader.reads.empty() && leader.reads.front().number <= leader.sent_position();
  return progress.read_sent() < leader.sent_position() && (is_awaited || progress.is_hurried());
}

// The rest applies only while the peer is a standby. A peer that lacks entries does not begin one.
void Raft::let_rest(Progress& progress, Time until) const {
  if (options_.has_standbys && progress.next() > log_.last_index()) progress.rest(until);
}

}  // namespace rift::raft
