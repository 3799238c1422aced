// The start of the log: compaction, and snapshots in place of entries. cp transfers the snapshots;
// the core only knows their position.
#include <algorithm>

#include "raft/raft.h"

namespace rift::raft {

Result<SnapshotMeta> Raft::snapshot_meta(LogReader& log) const {
  const auto at =
      std::find_if(configs_.rbegin(), configs_.rend(), [&](const ConfigAt& it) { return it.index <= applied_; });
  if (applied_ == LogIndex(0) || at == configs_.rend())
    return fail(Code::not_ready, "there is no applied state to snapshot yet");
  const LogPosition last = TRY(log_.position(applied_, log));
  return SnapshotMeta{.index = last.index, .term = last.term, .log_time = last.log_time, .config = *at};
}

// Only applied entries may go: they are committed, durable here and part of the state.
Result<void> Raft::compacted(LogIndex first_index, const Context& context) {
  if (first_index <= log_.first_index()) return {};
  if (first_index > next(applied_))
    return fail(Code::invalid, "cannot compact Raft log entries that are not yet applied");
  TRY(log_.compact(first_index, context.log));
  maybe_check_invariants();
  return {};
}

void Raft::snapshot_failed(NodeId node) {
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return;
  if (const auto peer = leader->peers.find(node); peer != leader->peers.end()) peer->second.probe(log_.first_index());
}

// A snapshot holds only committed entries, so it contradicts no leader and may even come from an
// earlier term. It is refused if this log already holds its last entry: the entries after that may
// have been acknowledged and must stay.
Result<void> Raft::install(NodeId from, Term term, const SnapshotMeta& meta, const Context& context) {
  TRY(validate(meta.config.config));
  if (meta.index == LogIndex(0) || meta.term == Term(0) || meta.term > term)
    return fail(Code::invalid, "the snapshot has an invalid index or term");
  if (meta.index > index_max || !is_credible(term))
    return fail(Code::invalid, "the index or term of the snapshot is out of range");
  if (meta.log_time < Duration::zero() || meta.log_time > log_time_max)
    return fail(Code::invalid, "the timestamp of the snapshot is out of range");
  if (meta.config.index == LogIndex(0) || meta.config.index > meta.index)
    return fail(Code::invalid, "the configuration of the snapshot has an invalid log index");
  if (is_leader()) return fail(Code::invalid, "a leader cannot install a snapshot");
  if (meta.index <= commit_ || TRY(log_.term(meta.index, context.log)) == std::optional(meta.term)) {
    MARK(context.recorder, "raft.snapshot_not_needed");
    if (meta.index <= commit_ || term != hard_state_.term) return fail(Code::invalid, "the snapshot is stale");
    verified_ = std::max(verified_, meta.index);
    TRY(commit_to(meta.index, context));
    maybe_check_invariants();
    return fail(Code::invalid, "the Raft log already contains the entries of the snapshot");
  }
  if (term >= hard_state_.term) {
    TRY(follow(from, term, context));
  } else if (!std::holds_alternative<Follower>(state_)) {
    become_follower(hard_state_.term, NodeId(0), Reason::installed, context.now);
  }
  reset_to(meta);
  TRY(settle_installed(context));
  auto& follower = std::get<Follower>(state_);
  follower.ack_due = follower.leader != NodeId(0);
  maybe_check_invariants();
  return {};
}

// State and log change in one batch, so this replica may treat everything up to the snapshot as
// durable at once. Acknowledgements and votes leave only when that batch is on disk.
void Raft::reset_to(const SnapshotMeta& meta) {
  log_.reset({.index = meta.index, .term = meta.term, .log_time = meta.log_time});
  configs_ = {meta.config};
  commit_ = meta.index;
  durable_ = meta.index;
  applied_ = meta.index;
  handed_out_ = meta.index;
  verified_ = meta.index;
  pending_.truncation.reset();
  pending_.installed = meta;
}

// The snapshot does not tell which of this replica's proposals it holds, so the outcome of those
// up to its index stays unknown.
Result<void> Raft::settle_installed(const Context& context) {
  std::vector<OwnRange> open;
  for (OwnRange range : open_proposals_) {
    range.first = std::max(range.first, next(commit_));
    if (range.first <= range.last) open.push_back(range);
  }
  open_proposals_ = std::move(open);
  return settle_proposals(context);
}

}  // namespace rift::raft
