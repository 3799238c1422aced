#include "raft/raft.h"

#include <algorithm>

#include "base/overloaded.h"

namespace rift::raft {
namespace {

Result<void> validate(const Options& options) {
  if (options.self == NodeId(0)) return fail(Code::invalid, "a Raft replica needs a node id");
  if (options.heartbeat_interval <= Duration::zero())
    return fail(Code::invalid, "heartbeat_interval must be above zero");
  if (options.election_timeout_min <= options.heartbeat_interval) {
    return fail(Code::invalid, "election_timeout_min must be above heartbeat_interval");
  }
  if (options.election_timeout_max < options.election_timeout_min) {
    return fail(Code::invalid, "election_timeout_max must not be below election_timeout_min");
  }
  if (options.append_bytes_max == 0 || options.peer_in_flight_messages_max == 0 ||
      options.peer_in_flight_bytes_max == 0) {
    return fail(Code::invalid, "the limits on in-flight Raft messages must be above zero");
  }
  return {};
}

bool is_contiguous_tail(const Restored& restored) {
  if (restored.tail.empty()) return true;
  if (restored.tail.back().index != restored.last_index || restored.tail.back().term != restored.last_term)
    return false;
  if (restored.tail.front().index < restored.first_index) return false;
  for (std::size_t i = 1; i < restored.tail.size(); ++i) {
    const Entry& before = restored.tail[i - 1];
    if (restored.tail[i].index != next(before.index) || restored.tail[i].term < before.term) return false;
  }
  return true;
}

// A log that starts after a snapshot needs the term of the snapshot's last entry, and a
// configuration.
Result<void> validate_start(const Restored& restored) {
  if (restored.first_index == LogIndex(1)) {
    if (restored.before_term != Term(0))
      return fail(Code::corruption, "the Raft log starts at index 1, but records a term before it");
    return {};
  }
  if (restored.before_term == Term(0))
    return fail(Code::corruption, "the Raft log lacks the term of its last compacted entry");
  const bool is_empty = restored.last_index < restored.first_index;
  if (is_empty ? restored.last_term != restored.before_term : restored.last_term < restored.before_term)
    return fail(Code::corruption, "the last term of the Raft log conflicts with its last compacted entry");
  if (!restored.tail.empty() && restored.tail.front().term < restored.before_term)
    return fail(Code::corruption, "a Raft log entry has a lower term than the last compacted entry");
  if (restored.configs.empty()) return fail(Code::corruption, "the compacted Raft log has no configuration");
  return {};
}

// The store's answers are input: a contradiction is corruption, not a failed assertion.
Result<void> validate(const Restored& restored) {
  if (restored.last_term > restored.hard_state.term)
    return fail(Code::corruption, "the last Raft log entry has a higher term than the stored current term");
  if (restored.applied > restored.last_index)
    return fail(Code::corruption, "the applied index is past the end of the Raft log");
  if (restored.first_index == LogIndex(0) || restored.first_index > next(restored.last_index)) {
    return fail(Code::corruption, "the first index of the Raft log is out of range");
  }
  TRY(validate_start(restored));
  if (next(restored.applied) < restored.first_index)
    return fail(Code::corruption, "unapplied entries are missing from the Raft log");
  if (!is_contiguous_tail(restored)) return fail(Code::corruption, "the tail of the Raft log is not contiguous");
  for (std::size_t i = 0; i < restored.configs.size(); ++i) {
    TRY(validate(restored.configs[i].config));
    const bool ascends = i == 0 || restored.configs[i - 1].index < restored.configs[i].index;
    if (!ascends || restored.configs[i].index > restored.last_index)
      return fail(Code::corruption, "a Raft configuration has an invalid log index");
    if (i > 0 && !may_follow(restored.configs[i].config, restored.configs[i - 1].config))
      return fail(Code::corruption, "the Raft log has an invalid configuration change");
  }
  return {};
}

}  // namespace

Result<Raft> Raft::create(Options options, Restored restored, Rng rng, Time now) {
  TRY(validate(options));
  TRY(validate(restored));
  return Raft(options, std::move(restored), rng, now);
}

Raft::Raft(Options options, Restored restored, Rng rng, Time now)
    : options_(options),
      hard_state_(restored.hard_state),
      log_(restored),
      configs_(std::move(restored.configs)),
      commit_(restored.applied),
      durable_(restored.last_index),
      applied_(restored.applied),
      state_(Follower{.leader = {}, .ack_due = false}),
      election_timer_(options_, rng),
      handed_out_(restored.last_index) {
  restart_election_timer(now);
  report_change(Reason::started);
}

Result<void> Raft::step(NodeId from, Message message, const Context& context) {
  if (from == options_.self || from == NodeId(0))
    return fail(Code::invalid, "a Raft message has the invalid sender " + to_string(from));
  if (!is_credible(std::visit([](const auto& body) { return body.term; }, message)))
    return fail(Code::invalid, "the term of a Raft message is out of range");
  TRY(std::visit([&](auto& body) { return on(from, body, context); }, message));
  maybe_check_invariants();
  return {};
}

bool Raft::is_credible(Term term) const {
  return term <= term_max && (term <= hard_state_.term || term.value() - hard_state_.term.value() <= term_step_max);
}

Result<void> Raft::tick(const Context& context) {
  if (auto* leader = std::get_if<Leader>(&state_)) {
    if (context.now < leader->next_heartbeat) return {};
    leader->heartbeat_due = true;
    schedule_heartbeat(*leader, context.now);
    check_quorum(context);
    if (is_leader()) watch_transfer(context);
  } else if (election_timer_.is_due(context.now) && !may_campaign()) {
    // A replica without a vote does not campaign, it only forgets the leader. Its term stays, and
    // the next heartbeat names the leader again.
    if (this->leader() != NodeId(0))
      become_follower(hard_state_.term, NodeId(0), Reason::election_timeout, context.now);
  } else if (election_timer_.is_due(context.now) && hard_state_pending_) {
    // This vote or campaign is not on disk yet, so nobody has heard of it. Another campaign would
    // void it and wait for the same disk.
    MARK(context.recorder, "raft.campaign_waits_for_the_disk");
    restart_election_timer(context.now);
  } else if (election_timer_.is_due(context.now)) {
    if (!std::holds_alternative<Follower>(state_)) gives_way_ = true;
    become_pre_candidate(Reason::election_timeout, context);
  }
  maybe_check_invariants();
  return {};
}

// Ignores an acknowledgement from an earlier term or of an overwritten entry: it proves nothing
// about the current log. Every change of term writes a hard state, whose acknowledgement covers the
// same entries again.
Result<void> Raft::log_durable(const SelfAck& ack, const Context& context) {
  election_timer_.end_write(ack, context.now);
  if (ack.writer != hard_state_.term) {
    MARK(context.recorder, "raft.self_ack_of_another_term");
    return {};
  }
  if (ack.vote == hard_state_.vote) hard_state_pending_ = false;
  if (ack.index > durable_) {
    if (ack.index > log_.last_index() || log_.in_memory(ack.index).term != ack.entry_term) {
      MARK(context.recorder, "raft.self_ack_of_overwritten_entry");
      return {};
    }
    durable_ = ack.index;
  }
  if (auto* candidate = std::get_if<Candidate>(&state_)) {
    // A candidate's own vote counts only once it is on disk.
    candidate->answers[options_.self] = true;
    TRY(count_votes(context));
  }
  if (is_leader()) {
    TRY(advance_commit(context));
  } else if (!election_timer_.awaits_turn()) {
    // A slow disk must not make the timers of all replicas expire together.
    restart_election_timer(context.now);
  }
  log_.release(applicable(), options_.log_memory_bytes_max);
  maybe_check_invariants();
  return {};
}

void Raft::applied(LogIndex index) {
  ASSERT(index <= applicable());  // never ahead of this node's own disk
  ASSERT(index >= applied_);
  applied_ = index;
  forget_old_configs();
  log_.release(applicable(), options_.log_memory_bytes_max);
}

Result<Effects> Raft::take(const Context& context) {
  if (is_leader()) continue_change(context);
  if (is_leader()) TRY(send_to_peers(context));
  if (auto* follower = std::get_if<Follower>(&state_); follower != nullptr && follower->ack_due) {
    follower->ack_due = false;
    pending_.when_durable.push_back(
        {.to = follower->leader, .message = AppendAck{.term = hard_state_.term, .accepted = true, .match = verified_}});
  }
  for (LogIndex index = next(handed_out_); index <= log_.last_index(); index = next(index)) {
    pending_.entries.push_back(log_.in_memory(index));
  }
  handed_out_ = log_.last_index();
  if (pending_.writes()) {
    pending_.self_ack = SelfAck{.writer = hard_state_.term,
                                .index = log_.last_index(),
                                .entry_term = log_.last_term(),
                                .vote = hard_state_.vote};
    election_timer_.begin_write(*pending_.self_ack, context.now);
  }
  if (auto* candidate = std::get_if<Candidate>(&state_)) candidate->requests_sent = true;
  pending_.commit = commit_;
  maybe_check_invariants();
  return std::exchange(pending_, Effects{});
}

Result<std::vector<Entry>> Raft::entries(LogIndex from, LogIndex to, std::size_t bytes_max, LogReader& reader) const {
  return log_.read(from, to, bytes_max, reader);
}

Time Raft::next_wake() const {
  if (const auto* leader = std::get_if<Leader>(&state_)) {
    Time wake = std::min(leader->next_heartbeat, leader->standby_due);
    for (const auto& [node, progress] : leader->peers) wake = std::min(wake, commit_notice_due(progress));
    return wake;
  }
  return may_campaign() || leader() != NodeId(0) ? election_timer_.deadline() : Time::max();
}

Role Raft::role() const {
  return std::visit(overloaded{
                        [](const Follower&) { return Role::follower; },
                        [](const PreCandidate&) { return Role::pre_candidate; },
                        [](const Candidate&) { return Role::candidate; },
                        [](const Leader&) { return Role::leader; },
                    },
                    state_);
}

NodeId Raft::leader() const {
  if (const auto* follower = std::get_if<Follower>(&state_)) return follower->leader;
  return is_leader() ? options_.self : NodeId(0);
}

bool Raft::is_transferring() const {
  const auto* leader = std::get_if<Leader>(&state_);
  return leader != nullptr && leader->transfer_to != NodeId(0);
}

std::vector<PeerStatus> Raft::peers() const {
  std::vector<PeerStatus> result;
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return result;
  for (const auto& [node, progress] : leader->peers) {
    if (!config()->is_member(node)) continue;
    result.push_back({.node = node,
                      .voter = config()->is_voter(node),
                      .match = progress.match(),
                      .next = progress.next(),
                      .added = progress.added(),
                      .state = progress.state(),
                      .read_position = progress.read_position(),
                      .last_contact = progress.last_contact(),
                      .has_answered = progress.has_answered(),
                      .ack_time = progress.ack_time()});
  }
  return result;
}

void Raft::maybe_check_invariants() const {
#ifdef RIFT_CHECK_INVARIANTS
  check_invariants();
#else
  if (options_.check_invariants) check_invariants();
#endif
}

void Raft::set_hard_state(HardState state) {
  if (state.term != hard_state_.term) verified_ = LogIndex(0);
  hard_state_ = state;
  pending_.hard_state = state;
  hard_state_pending_ = true;
}

void Raft::report_change(Reason reason) {
  const RoleChange change{.role = role(), .term = hard_state_.term, .leader = leader(), .reason = reason};
  const bool same = change.role == reported_.role && change.term == reported_.term && change.leader == reported_.leader;
  if (same && reason != Reason::started) return;
  reported_ = change;
  pending_.changes.push_back(change);
}

void Raft::restart_election_timer(Time now) { election_timer_.restart(role(), leader(), now); }

// All groups of a node send heartbeats at multiples of the interval, so that these share a frame.
void Raft::schedule_heartbeat(Leader& leader, Time now) const {
  const auto intervals = now.time_since_epoch() / options_.heartbeat_interval;
  leader.next_heartbeat = Time((intervals + 1) * options_.heartbeat_interval);
}

// The newest configuration may leave this replica out although nobody else has it yet. Then only
// this replica can win the votes of the others. So until that configuration is committed, the
// voters of those before it may campaign too (thesis 4.2.2).
bool Raft::may_campaign() const {
  const auto names_self = [this](const ConfigAt& at) { return at.config.is_voter(options_.self); };
  if (config_index() > commit_) return std::any_of(configs_.begin(), configs_.end(), names_self);
  return !configs_.empty() && names_self(configs_.back());
}

}  // namespace rift::raft
