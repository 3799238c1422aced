// A commit needs only a majority, so the leader need not send to every voter at once. The voters
// that are furthest ahead and complete a majority get each entry and read round at once. Each other
// voter is a standby: after a message it rests, and then gets all that has gathered. That saves it
// and the leader most messages and syncs.
//
// This only delays messages, so it cannot affect safety. If a needed voter is slow or gone, the
// rest ends early. Then the standby is ahead of that voter, and takes its place.
#include <algorithm>
#include <tuple>

#include "raft/raft.h"

namespace rift::raft {
namespace {

constexpr int intervals_per_long_rest = 5;

}  // namespace

void Raft::hurry(NodeId peer) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return;
  for (auto& [node, progress] : leader->peers) {
    if (peer == NodeId(0) || peer == node) progress.hurry(log_.last_index(), leader->read_position);
  }
}

void Raft::note_load(Time at) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr || at <= leader->loaded_at) return;
  leader->loaded_at = at;
  for (auto& [node, progress] : leader->peers) {
    if (at >= progress.rests_until()) let_rest(progress, at);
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

// A rest lasts until the end of the Options::standby_interval. Under load it goes on for a few
// more, while the other voters acknowledge in their usual time.
Time Raft::end_of_rest(const Progress& standby) const {
  const Time shortest = standby.rests_until();
  if (shortest == Time::min() || is_owed_round(standby)) return shortest;
  const Duration span = options_.standby_interval * intervals_per_long_rest;
  if (std::get<Leader>(state_).loaded_at < shortest - span) return shortest;
  Time end((shortest.time_since_epoch() + span - Duration(1)) / span * span);
  for (const auto& [node, its] : std::get<Leader>(state_).peers) {
    if (const auto since = its.awaited_since(commit_))
      end = std::min(end, *since + std::max(options_.standby_interval, 3 * its.ack_time().value_or(Duration())));
  }
  return std::max(end, shortest);
}

// True if the peer was not sent the newest read round, and a read still waits for an echo.
bool Raft::is_owed_round(const Progress& progress) const {
  const auto& leader = std::get<Leader>(state_);
  const bool is_awaited = !leader.reads.empty() && leader.reads.front().number <= leader.sent_position();
  return progress.read_sent() < leader.sent_position() && (is_awaited || progress.is_hurried());
}

// Call it after sending to any peer: the rest applies only while the peer is a standby. A peer that
// is catching up does not rest. All rests of a node end together, so that messages share a frame.
void Raft::let_rest(Progress& progress, Time now) const {
  const Duration interval = options_.standby_interval;
  if (interval <= Duration::zero() || progress.next() <= log_.last_index()) return;
  progress.rest(Time((now.time_since_epoch() / interval + 1) * interval));
}

}  // namespace rift::raft
