// The follower's side of replication: appends and heartbeats from the leader of the term.
#include <algorithm>

#include "raft/raft.h"

namespace rift::raft {
namespace {

// Checks input from outside: the entries must be a contiguous part of a log that a leader of the
// message's term can have.
Result<void> validate(const Append& message) {
  if (message.prev_term > message.term)
    return fail(Code::invalid, "invalid AppendEntries: prevLogTerm is higher than the leader's term");
  Term term = message.prev_term;
  LogIndex index = message.prev_index;
  for (const Entry& entry : message.entries) {
    index = next(index);
    if (entry.index != index || index == LogIndex(0))
      return fail(Code::invalid, "AppendEntries has a gap between log indexes");
    if (entry.term < term || entry.term > message.term)
      return fail(Code::invalid, "AppendEntries has terms out of order");
    if (entry.log_time < Duration::zero() || entry.log_time > log_time_max)
      return fail(Code::invalid, "AppendEntries has a timestamp out of range");
    if (entry.payload.size() > limits::entry_bytes_max)
      return fail(Code::invalid, "AppendEntries has an oversized entry");
    if (entry.kind == EntryKind::config && !decode_config(entry.payload)) {
      return fail(Code::invalid, "AppendEntries has a malformed configuration");
    }
    term = entry.term;
  }
  return {};
}

// The term that the message gives for the entry at `index`; nothing if it does not cover that
// index.
std::optional<Term> claimed_term(const Append& message, LogIndex index) {
  if (index == message.prev_index) return message.prev_term;
  if (index < message.prev_index || index - message.prev_index > message.entries.size()) return std::nullopt;
  return message.entries[index - message.prev_index - 1].term;
}

}  // namespace

// Accepts `from` as the leader of `term`. A term has one leader, so a second one comes from a
// forged or damaged message.
Result<void> Raft::follow(NodeId from, Term term, const Context& context) {
  const NodeId known = leader();
  if (term == hard_state_.term && known != NodeId(0) && known != from) {
    return fail(Code::invalid,
                to_string(from) + " claims to be the leader of a term that " + to_string(known) + " leads");
  }
  const bool is_followed = term == hard_state_.term && known == from;
  if (!is_followed) become_follower(term, from, Reason::leader_heard, context.now);
  leader_heard_ = context.now;
  gives_way_ = true;
  restart_election_timer(context.now);
  return {};
}

Result<void> Raft::on(NodeId from, const Heartbeat& message, const Context& context) {
  if (message.term >= hard_state_.term) {
    TRY(follow(from, message.term, context));
    if (message.commit > verified_) MARK(context.recorder, "raft.heartbeat_commit_clamped");
    TRY(commit_to(std::min(message.commit, verified_), context));
    std::get<Follower>(state_).last_heartbeat = message;
  } else {
    // The term in the reply makes the old leader step down.
    MARK(context.recorder, "raft.heartbeat_from_old_leader");
  }
  // The reply carries the current term, so do not echo a read position of an earlier one. If the
  // sender leads again, it would take the echo for a confirmation of newer reads.
  const std::uint64_t echo = message.term == hard_state_.term ? message.read_position : 0;
  pending_.send_now.push_back(
      {.to = from, .message = HeartbeatAck{.term = hard_state_.term, .read_position = echo, .verified = verified_}});
  return {};
}

// The leader's commit index is valid here only as far as this log is known to equal the leader's.
Result<void> Raft::learn_commit(Term term, LogIndex index, const Context& context) {
  if (is_leader() || term != hard_state_.term) return {};
  TRY(commit_to(std::min(index, verified_), context));
  maybe_check_invariants();
  return {};
}

Result<void> Raft::on(NodeId from, Append& message, const Context& context) {
  TRY(validate(message));
  if (message.term < hard_state_.term) {
    MARK(context.recorder, "raft.append_from_old_leader");
    pending_.when_durable.push_back({.to = from, .message = AppendAck{.term = hard_state_.term, .accepted = false}});
    return {};
  }
  // Up to the commit index this log equals that of every later leader. A replica without a
  // configuration rejects every append, and so starts from a snapshot: see want_snapshot().
  const bool fits =
      config() != nullptr && (message.prev_index <= commit_ ||
                              TRY(log_.term(message.prev_index, context.log)) == std::optional(message.prev_term));
  if (fits) TRY(validate_against_log(message, context));
  TRY(follow(from, message.term, context));
  return fits ? accept(message, context) : reject(from, message, context);
}

// Every later leader has the entries that are committed here (thesis 3.6.3). So a message that
// contradicts the last of them was not sent by a leader, and its sender must not be followed.
Result<void> Raft::validate_against_log(const Append& message, const Context& context) const {
  const auto claimed = claimed_term(message, commit_);
  if (claimed && claimed != TRY(log_.term(commit_, context.log))) {
    return fail(Code::invalid, "AppendEntries conflicts with a committed entry");
  }
  return validate_configs(message);
}

Result<void> Raft::reject(NodeId from, const Append& message, const Context& context) {
  MARK(context.recorder, "raft.append_rejected");
  AppendAck ack{.term = hard_state_.term, .accepted = false, .rejected_prev = message.prev_index};
  ack.hint_index = TRY(log_.last_index_up_to_term(message.prev_index, message.prev_term, context.log));
  ack.hint_term = TRY(log_.term(ack.hint_index, context.log)).value_or(Term(0));
  pending_.when_durable.push_back({.to = from, .message = ack});
  return {};
}

// Skips entries up to the commit index: committed entries are never truncated.
Result<void> Raft::accept(Append& message, const Context& context) {
  const LogIndex end(message.prev_index.value() + message.entries.size());
  for (Entry& entry : message.entries) {
    if (entry.index <= commit_) continue;
    if (entry.index <= log_.last_index()) {
      const auto term = TRY(log_.term(entry.index, context.log));
      if (term == std::optional(entry.term)) continue;
      if (entry.index <= verified_) {
        return fail(Code::invalid, "AppendEntries conflicts with an earlier entry from the same leader");
      }
      MARK(context.recorder, "raft.conflicting_suffix_truncated");
      TRY(truncate(entry.index, context));
    }
    append_entry(std::move(entry));
  }
  verified_ = std::max({verified_, end, commit_});
  std::get<Follower>(state_).ack_due = true;
  return commit_to(std::min(message.commit, verified_), context);
}

// Each configuration in the message must be a legal successor of the one before it. The first is
// compared with the configuration that this log has at prev_index, or at the commit index if that
// is higher.
Result<void> Raft::validate_configs(const Append& message) const {
  std::optional<Config> newest;
  for (const Entry& entry : message.entries) {
    if (entry.kind != EntryKind::config || entry.index <= commit_) continue;
    Config later = TRY(decode_config(entry.payload));
    const Config* earlier = newest ? &*newest : config_at(std::max(message.prev_index, commit_));
    if (earlier != nullptr && !may_follow(later, *earlier)) {
      return fail(Code::invalid, "AppendEntries has an invalid configuration change");
    }
    newest = std::move(later);
  }
  return {};
}

void Raft::append_entry(Entry entry) {
  if (entry.kind == EntryKind::config) {
    auto config = decode_config(entry.payload);
    ASSERT(config.has_value());  // validated with the message, or encoded here
    configs_.push_back({.index = entry.index, .config = std::move(*config)});
  }
  log_.append(std::move(entry));
}

Result<void> Raft::truncate(LogIndex from, const Context& context) {
  ASSERT(from > commit_);
  TRY(log_.truncate(from, context.log));
  while (!configs_.empty() && configs_.back().index >= from) configs_.pop_back();
  if (from > handed_out_) return {};  // the store has none of these entries
  const LogIndex to = handed_out_;
  if (pending_.truncation) {
    pending_.truncation->from = std::min(pending_.truncation->from, from);
  } else {
    pending_.truncation = Truncation{.from = from, .to = to};
  }
  handed_out_ = previous(from);
  durable_ = std::min(durable_, previous(from));
  return {};
}

}  // namespace rift::raft
