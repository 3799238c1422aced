// ReadIndex: the leader answers a read once a quorum has confirmed its leadership after the read
// arrived. The number of a read round grows within a term. Heartbeats carry the newest number and
// followers echo it, so a late echo of an older round cannot confirm a newer read.
#include <algorithm>

#include "raft/quorum.h"
#include "raft/raft.h"

namespace rift::raft {

// The index is at least that of this term's no-op: everything that earlier leaders committed lies
// below it.
Result<ReadRound> Raft::read(const Context& context) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return fail(Code::not_leader, "this replica is not the leader");
  const LogIndex index = std::max(commit_, leader->term_start);
  if (!leader->read_open) {
    if (leader->reads.size() >= reads_pending_max) {
      MARK(context.recorder, "raft.read_refused_pending");
      return fail(Code::overloaded, "too many linearizable reads are waiting for a quorum");
    }
    leader->read_open = true;
    leader->reads.push_back({.number = ++leader->read_position, .index = index});
  }
  // The round has not been sent yet, so a later read may raise its index.
  leader->reads.back().index = index;
  maybe_check_invariants();
  return ReadRound{.term = hard_state_.term, .number = leader->read_position};
}

// The query takes the place of an echo: neither of the two had seen a later term when the reads
// arrived, so no later leader had been elected.
std::optional<LogIndex> Raft::read_with(NodeId asker, Term term) const {
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return std::nullopt;
  if (term != hard_state_.term) return std::nullopt;
  if (commit_ < leader->term_start) return std::nullopt;
  if (!config_settled()) return std::nullopt;
  if (!config()->stays_voter(asker)) return std::nullopt;
  if (!config()->stays_voter(options_.self)) return std::nullopt;
  if (config()->quorum() > 2) return std::nullopt;
  return commit_;
}

std::size_t Raft::extra_in_flight() const {
  constexpr Duration spacing = std::chrono::milliseconds(2);
  return std::min(static_cast<std::size_t>(round_trip() / spacing), reads_pending_max / 2);
}

Result<void> Raft::on(NodeId from, const HeartbeatAck& message, const Context& context) {
  if (message.term > hard_state_.term) {
    become_follower(message.term, NodeId(0), Reason::higher_term, context.now);
    return {};
  }
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr || message.term != hard_state_.term) return {};
  const auto peer = leader->peers.find(from);
  if (peer == leader->peers.end()) return {};
  if (message.read_position > leader->read_position)
    return fail(Code::invalid, "a follower acknowledged a ReadIndex request that was never sent");
  Progress& progress = peer->second;
  progress.contacted(context.now);
  progress.echoed(message.read_position);
  release_reads();
  // The peer has its snapshot, and only the acknowledgement was lost. 0 does not count: it means
  // that the peer has verified nothing yet.
  if (message.verified != LogIndex(0) && message.verified >= log_.floor().index) {
    progress.probe(next(std::min(message.verified, log_.last_index())));
  }
  // Repeat the request on every heartbeat reply: cp may have dropped the first one, or have sent
  // a snapshot that is already stale.
  if (progress.state() == Progress::State::snapshot) want_snapshot(from);
  if (progress.suspects_loss(message.verified, context.now, options_.heartbeat_interval + round_trip())) {
    MARK(context.recorder, "raft.lost_append_probed");
    TRY(send_append(from, progress, Fill::nothing, context));
  }
  return {};
}

void Raft::release_reads() {
  auto& leader = std::get<Leader>(state_);
  if (leader.reads.empty() || leader.reads.front().index > commit_) return;
  const auto confirmed = reached_by_quorum<std::uint64_t>(*config(), [&](NodeId voter) {
    return voter == options_.self ? leader.read_position : leader.peers.at(voter).read_position();
  });
  auto read = leader.reads.begin();
  for (; read != leader.reads.end() && read->number <= confirmed && read->index <= commit_; ++read) {
    pending_.reads_ready.push_back(
        {.position = {.term = hard_state_.term, .number = read->number}, .index = read->index});
  }
  leader.reads.erase(leader.reads.begin(), read);
  // A leader that is its own quorum also confirms the open round.
  if (leader.reads.empty()) leader.read_open = false;
}

void Raft::fail_reads() {
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return;
  for (const PendingRead& read : leader->reads) {
    pending_.reads_failed.push_back({.term = hard_state_.term, .number = read.number});
  }
}

}  // namespace rift::raft
