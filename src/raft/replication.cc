// The leader's side of replication: proposals and their outcomes, appends within the in-flight
// bounds, and commit by durable indexes.
#include <algorithm>

#include "raft/quorum.h"
#include "raft/raft.h"

namespace rift::raft {

Result<Proposed> Raft::propose(std::span<const Proposal> proposals, const Context& context) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return fail(Code::not_leader, "this replica is not the leader");
  if (leader->transfer_to != NodeId(0)) {
    return fail(Code::not_leader, "leadership is being transferred to " + to_string(leader->transfer_to));
  }
  if (proposals.empty()) return fail(Code::invalid, "the Raft proposal is empty");
  std::size_t bytes = 0;
  for (const Proposal& proposal : proposals) {
    if (proposal.payload.size() > limits::entry_bytes_max)
      return fail(Code::too_large, "the Raft log entry exceeds the size limit");
    bytes += proposal.payload.size();
  }
  if (leader->uncommitted_bytes + bytes > options_.uncommitted_bytes_max) {
    MARK(context.recorder, "raft.proposal_refused_uncommitted_bytes");
    return fail(Code::overloaded, "the Raft log has too many uncommitted bytes");
  }
  leader->uncommitted_bytes += bytes;
  for (auto& [node, progress] : leader->peers) {
    if (context.now >= progress.rests_until()) let_rest(progress, context.standbys_rest_until);
  }
  const Proposed proposed{.term = hard_state_.term, .first = next(log_.last_index())};
  for (const Proposal& proposal : proposals) append_own(EntryKind::command, proposal.log_time, proposal.payload);
  maybe_check_invariants();
  return proposed;
}

void Raft::append_own(EntryKind kind, Duration log_time, Bytes payload) {
  const LogIndex index = next(log_.last_index());
  if (open_proposals_.empty() || open_proposals_.back().term != hard_state_.term) {
    open_proposals_.push_back({.term = hard_state_.term, .first = index, .last = index});
  }
  open_proposals_.back().last = index;
  append_entry({.term = hard_state_.term,
                .index = index,
                .kind = kind,
                .log_time = std::max(log_time, log_.last_log_time()),
                .payload = std::move(payload)});
}

Result<void> Raft::send_to_peers(const Context& context) {
  auto& leader = std::get<Leader>(state_);
  if (!leader.leaving.empty()) forget_leaving(context.now);
  // While enough read rounds are in flight, new reads wait and share the next one. Otherwise each
  // would cost a heartbeat to every peer. `reads` includes the open round, which is not in flight.
  const bool sends_round = leader.read_open && leader.reads.size() <= read_rounds_in_flight_max + extra_in_flight();
  if (leader.heartbeat_due || sends_round) leader.read_open = false;
  leader.standby_due = Time::max();
  for (auto& [node, progress] : leader.peers) {
    const bool rests = context.now < progress.rests_until() && is_standby(node, progress);
    const bool sent = !rests && TRY(send_appends(node, progress, context));
    const bool asks = !rests && is_owed_round(progress);
    const bool notify = !sent && context.now >= commit_notice_due(progress);
    if (leader.heartbeat_due || asks || notify) send_heartbeat(node, progress, context);
    if (sent || asks) let_rest(progress, context.pause_end);
    const bool is_owed = progress.next() <= log_.last_index() || is_owed_round(progress);
    if (!is_owed || context.now >= progress.rests_until()) continue;
    MARK(context.recorder, "raft.standby_waits");
    leader.standby_due = std::min(leader.standby_due, progress.rests_until());
  }
  leader.heartbeat_due = false;
  // A leader that is its own quorum waits for no echo.
  release_reads();
  continue_transfer(context);
  return {};
}

// When to send a heartbeat because no append has carried the new commit index. That is at once if
// none was sent for a while. Under load the next append follows soon and carries the index: a
// frame and its reply for every commit would be half of all frames.
Time Raft::commit_notice_due(const Progress& progress) const {
  if (progress.commit_sent() >= std::min(commit_, progress.match())) return Time::max();
  const Time due = progress.notice_pause_end();
  return progress.next() <= log_.last_index() ? std::max(due, progress.rests_until()) : due;
}

void Raft::send_heartbeat(NodeId to, Progress& progress, const Context& context) {
  const auto& leader = std::get<Leader>(state_);
  const LogIndex commit = std::min(commit_, progress.match());
  // Do not send the number of an open round. Reads may still join it, and an echo of this
  // heartbeat would confirm them although it was sent before they arrived.
  const std::uint64_t position = leader.sent_position();
  pending_.send_now.push_back(
      {.to = to, .message = Heartbeat{.term = hard_state_.term, .commit = commit, .read_position = position}});
  progress.commit_sent(commit, context.pause_end);
  progress.read_sent(position);
}

Result<bool> Raft::send_appends(NodeId to, Progress& progress, const Context& context) {
  bool any = false;
  while (progress.may_send(options_.peer_in_flight_messages_max, options_.peer_in_flight_bytes_max)) {
    const bool probes = progress.state() == Progress::State::probe;
    if (!probes && progress.next() > last_index_for(to)) break;
    if (!TRY(send_append(to, progress, Fill::entries, context))) break;
    any = true;
  }
  return any;
}

Result<bool> Raft::send_append(NodeId to, Progress& progress, Fill fill, const Context& context) {
  if (progress.next() < log_.first_index()) {
    MARK(context.recorder, "raft.peer_needs_snapshot");
    progress.needs_snapshot();
    want_snapshot(to);
    return false;
  }
  const LogIndex prev = previous(progress.next());
  const auto prev_term = TRY(log_.term(prev, context.log));
  if (!prev_term) return fail(Code::corruption, "the Raft log has a gap at index " + std::to_string(prev.value()));
  Append append{
      .term = hard_state_.term, .prev_index = prev, .prev_term = *prev_term, .commit = commit_, .entries = {}};
  const LogIndex end = last_index_for(to);
  if (fill == Fill::entries && prev < end) {
    append.entries = TRY(log_.read(progress.next(), end, options_.append_bytes_max, context.log));
  }
  std::size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.payload.size();
  if (!progress.has_room(bytes, options_.peer_in_flight_bytes_max)) {
    MARK(context.recorder, "raft.in_flight_bytes_full");
    return false;
  }
  const LogIndex last(prev.value() + append.entries.size());
  progress.sent(last, bytes, context.now);
  progress.commit_sent(std::min(commit_, last), context.pause_end);
  pending_.send_now.push_back({.to = to, .message = std::move(append)});
  return true;
}

Result<void> Raft::on(NodeId from, const AppendAck& message, const Context& context) {
  if (message.term > hard_state_.term) {
    become_follower(message.term, NodeId(0), Reason::higher_term, context.now);
    return {};
  }
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr || message.term != hard_state_.term) return {};
  const auto peer = leader->peers.find(from);
  if (peer == leader->peers.end()) return {};
  Progress& progress = peer->second;
  if (message.accepted) {
    if (message.match > log_.last_index())
      return fail(Code::invalid, "a follower acknowledged an index past the end of the Raft log");
    progress.contacted(context.now);
    const LogIndex before = progress.match();
    progress.accepted(message.match, log_.first_index(), context.now);
    if (progress.state() == Progress::State::snapshot && message.match > before) {
      // The log was compacted meanwhile, so the peer needs a newer snapshot.
      MARK(context.recorder, "raft.snapshot_overtaken");
      want_snapshot(from);
    }
    return advance_commit(context);
  }
  progress.contacted(context.now);
  return on_rejected(from, progress, message, context);
}

// The hint names the follower's last entry that can match. The leader's last entry of that term or
// an older one can match too, so the leader goes on from the lower of both. This takes one round
// trip for each term in which the logs differ, not one for each entry.
//
// A learner may have less than it once acknowledged: it was removed and added again, and an
// acknowledgement of its earlier incarnation came late. So the leader forgets that one. A voter
// never has less, because a replica that has lost entries is silent until it has a new state
// (cp/repair/repair.h): its rejection is late. The leader keeps its match if that covers the newest
// configuration. To forget a lower one only costs entries that are sent again.
Result<void> Raft::on_rejected(NodeId from, Progress& progress, const AppendAck& message, const Context& context) {
  if (progress.is_stale_rejection(message.rejected_prev) || message.rejected_prev > log_.last_index()) {
    MARK(context.recorder, "raft.stale_rejection");
    return {};
  }
  const LogIndex common = TRY(log_.last_index_up_to_term(message.hint_index, message.hint_term, context.log));
  const bool was_counted = config()->is_voter(from) && progress.match() >= config_index();
  if (common < progress.match() && !was_counted) {
    MARK(context.recorder, "raft.former_life_forgotten");
    progress.forget();
  }
  progress.rejected(std::min(message.rejected_prev, next(common)));
  // A hint of 0 says that the log of the peer is empty. It is wrong if the peer has acknowledged
  // entries, and then the leader only probes again.
  if (message.hint_index != LogIndex(0) || progress.match() != LogIndex(0)) return {};
  MARK(context.recorder, "raft.newcomer_needs_snapshot");
  progress.needs_snapshot();
  want_snapshot(from);
  return {};
}

// Asks cp to send the peer a snapshot. It must include the entry that added the peer. A voter has
// that entry already, so any snapshot will do. If a learner replayed the log instead, it would pass
// through configurations in which an earlier replica with its node id had a vote. Several such
// peers, together with one that is far behind, are a majority of an old configuration, and none of
// them knows what the group has acknowledged since. The entry that adds a learner is committed
// without the learner, because learners count in no quorum.
void Raft::want_snapshot(NodeId peer) {
  if (!config()->is_member(peer)) return;
  const LogIndex added = std::get<Leader>(state_).peers.at(peer).added();
  pending_.snapshot_wanted.push_back({.peer = peer, .at_least = config()->is_voter(peer) ? LogIndex(0) : added});
}

LogIndex Raft::durable_at(const Leader& leader, NodeId voter) const {
  return voter == options_.self ? durable_ : leader.peers.at(voter).match();
}

// Commits up to the largest index that is durable on a quorum. An entry of an older term is
// committed only by one of this term above it: even if a majority has it, a later leader could
// overwrite it (Raft paper, figure 8). All entries from term_start on are of this term, and in
// memory until committed.
Result<void> Raft::advance_commit(const Context& context) {
  auto& leader = std::get<Leader>(state_);
  const auto agreed = reached_by_quorum<LogIndex>(*config(), [&](NodeId voter) { return durable_at(leader, voter); });
  if (agreed <= commit_ || agreed < leader.term_start) return {};
  for (LogIndex index = std::max(next(commit_), leader.term_start); index <= agreed; index = next(index)) {
    const Entry& entry = log_.in_memory(index);
    if (entry.kind == EntryKind::command) leader.uncommitted_bytes -= entry.payload.size();
  }
  TRY(commit_to(agreed, context));
  release_reads();
  return {};
}

Result<void> Raft::commit_to(LogIndex index, const Context& context) {
  if (index <= commit_) return {};
  ASSERT(index <= log_.last_index());
  commit_ = index;
  return settle_proposals(context);
}

// Reports the proposals of this replica that lost their place in the log, so that their clients
// hear "not done". It runs whenever the commit index rises, so it compares only entries above the
// previous commit index. The log still has their terms: compaction removes only applied entries,
// and settle_installed() leaves out what a snapshot has replaced. Proposals of the term that this
// replica leads need no check, because its own log is the one that counts.
Result<void> Raft::settle_proposals(const Context& context) {
  if (open_proposals_.empty()) return {};
  if (is_leader() && open_proposals_.size() == 1 && open_proposals_.front().term == hard_state_.term) {
    open_proposals_.front().first = std::max(open_proposals_.front().first, next(commit_));
    if (open_proposals_.front().first > open_proposals_.front().last) open_proposals_.clear();
    return {};
  }
  const Term commit_term = TRY(log_.term(commit_, context.log)).value_or(Term(0));
  std::vector<OwnRange> open;
  for (OwnRange range : open_proposals_) {
    const bool leads = is_leader() && range.term == hard_state_.term;
    for (; !leads && range.first <= std::min(commit_, range.last); range.first = next(range.first)) {
      if (TRY(log_.term(range.first, context.log)) == std::optional(range.term)) continue;
      MARK(context.recorder, "raft.proposal_superseded");
      pending_.superseded.push_back({.term = range.term, .first = range.first, .last = range.first});
    }
    if (leads) range.first = std::max(range.first, next(commit_));
    // Terms never fall along a log, so no entry of an older term can be committed above this one.
    if (range.first <= range.last && commit_term > range.term) {
      pending_.superseded.push_back({.term = range.term, .first = range.first, .last = range.last});
      continue;
    }
    if (range.first <= range.last) open.push_back(range);
  }
  open_proposals_ = std::move(open);
  return {};
}

LogIndex Raft::durable_on_all_voters() const {
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return LogIndex(0);
  return reached_by_all(*config(), log_.last_index(), [&](NodeId voter) { return durable_at(*leader, voter); });
}

}  // namespace rift::raft
