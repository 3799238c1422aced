// Elections: pre-vote, vote, check-quorum, and the target's side of a leadership transfer.
#include <algorithm>

#include "raft/quorum.h"
#include "raft/raft.h"

namespace rift::raft {
namespace {

enum class Verdict : std::uint8_t { open, won, lost };

// Counts only the answers of voters.
Verdict tally(const Config& config, const std::map<NodeId, bool>& answers) {
  const auto answered = [&](NodeId voter, bool granted) {
    const auto answer = answers.find(voter);
    return answer != answers.end() && answer->second == granted;
  };
  if (is_quorum(config, [&](NodeId voter) { return answered(voter, true); })) return Verdict::won;
  return is_blocked(config, [&](NodeId voter) { return answered(voter, false); }) ? Verdict::lost : Verdict::open;
}

}  // namespace

// A leader counts as live itself: check-quorum ends its leadership if it has no quorum.
bool Raft::leader_is_live(Time now) const {
  if (is_leader()) return true;
  return leader() != NodeId(0) && now - leader_heard_ < options_.election_timeout_min;
}

bool Raft::is_log_fresh(LogIndex last_index, Term last_term) const {
  if (last_term != log_.last_term()) return last_term > log_.last_term();
  return last_index >= log_.last_index();
}

void Raft::become_follower(Term term, NodeId leader, Reason reason, Time now) {
  ASSERT(term >= hard_state_.term);
  fail_reads();
  // After a TimeoutNow, the later term is that of the successor: report why this leader left.
  if (const auto* led = std::get_if<Leader>(&state_); led != nullptr && reason == Reason::higher_term) {
    if (led->transfer_ever_sent) reason = led->transfer_why;
    if (is_retired()) reason = Reason::removed;
  }
  if (term > hard_state_.term) set_hard_state({.term = term, .vote = {}});
  state_ = Follower{.leader = leader, .ack_due = false};
  // The longer wait for votes is over with its election: when a leader is heard, or when this
  // replica has led and lost its quorum.
  if (leader != NodeId(0) || reason == Reason::lost_quorum) election_timer_.forget_late_votes();
  restart_election_timer(now);
  report_change(reason);
}

// One turn is enough. A voter puts off its turn only for a log that is at least as new as its own,
// so one with the newest log asks. If that election fails, the usual timeouts follow.
Result<void> Raft::replace_leader(std::size_t ahead, const Context& context) {
  auto* follower = std::get_if<Follower>(&state_);
  if (follower == nullptr || follower->leader == NodeId(0)) return {};
  MARK(context.recorder, "raft.leader_gone");
  const auto refused = std::move(follower->refused);
  const Time timeout = election_timer_.deadline();
  become_follower(hard_state_.term, NodeId(0), Reason::leader_gone, context.now);
  election_timer_.await_turn(ahead, timeout, context.now);
  // Other voters may have had the hint earlier. They still wait for a better answer.
  for (const auto& [from, early] : refused) {
    if (context.now - early.at > options_.election_timeout_min / 2 + 2 * round_trip()) continue;
    MARK(context.recorder, "raft.pre_vote_answered_again");
    TRY(on(from, early.request, context));
  }
  return tick(context);
}

// A pre-candidate changes no term, here or elsewhere. So a node that is cut off does not raise its
// term, however long it stays in this role.
void Raft::become_pre_candidate(Reason reason, const Context& context) {
  const Term campaign = next(std::max(hard_state_.term, campaign_floor_));
  state_ = PreCandidate{.campaign = campaign, .answers = {{options_.self, true}}};
  if (election_timer_.awaits_turn()) reason = Reason::leader_gone;
  restart_election_timer(context.now);
  report_change(reason);
  for (const NodeId voter : config()->all_voters()) {
    if (voter == options_.self) continue;
    pending_.send_now.push_back(
        {.to = voter,
         .message = PreVote{.term = campaign, .last_index = log_.last_index(), .last_term = log_.last_term()}});
  }
  count_pre_votes(context);
}

// Vote requests leave only when durable: a voter relies on this term, this vote and the whole log
// behind the request being on disk. So votes can arrive only when the log is durable up to
// last_index.
void Raft::become_candidate(Reason reason, const Context& context) {
  set_hard_state({.term = next(std::max(hard_state_.term, campaign_floor_)), .vote = options_.self});
  state_ = Candidate{.last_index = log_.last_index(), .requests_sent = false, .answers = {}};
  restart_election_timer(context.now);
  report_change(reason);
  for (const NodeId voter : config()->all_voters()) {
    if (voter != options_.self) ask_for_vote(voter, reason == Reason::transfer);
  }
}

void Raft::ask_for_vote(NodeId voter, bool transfer) {
  pending_.when_durable.push_back({.to = voter,
                                   .message = Vote{.term = hard_state_.term,
                                                   .last_index = log_.last_index(),
                                                   .last_term = log_.last_term(),
                                                   .transfer = transfer}});
}

void Raft::become_leader(const Context& context) {
  const auto& candidate = std::get<Candidate>(state_);
  ASSERT(candidate.last_index == log_.last_index());
  ASSERT(candidate.last_index == handed_out_);
  durable_ = candidate.last_index;
  Leader leader{.term_start = next(log_.last_index())};
  schedule_heartbeat(leader, context.now);
  state_ = std::move(leader);
  follow_members(context.now);
  // The first answers take a round trip. Until a peer has answered once, its silence is
  // measured from a later time.
  const Duration grace = options_.election_timeout_max - options_.election_timeout_min + election_timer_.vote_delay();
  for (auto& [node, peer] : std::get<Leader>(state_).peers) peer.count_silence_from(context.now + grace);
  report_change(Reason::vote_won);
  append_own(EntryKind::noop, log_.last_log_time(), {});
}

void Raft::count_pre_votes(const Context& context) {
  if (tally(*config(), std::get<PreCandidate>(state_).answers) == Verdict::won) {
    become_candidate(Reason::pre_vote_won, context);
  }
}

Result<void> Raft::count_votes(const Context& context) {
  switch (tally(*config(), std::get<Candidate>(state_).answers)) {
    case Verdict::open:
      break;
    case Verdict::won:
      become_leader(context);
      break;
    case Verdict::lost:
      become_follower(hard_state_.term, NodeId(0), Reason::vote_lost, context.now);
      break;
  }
  return {};
}

// Grants a pre-vote only if no leader is live and the sender's log is at least as new as this one.
// With only one of these conditions, a node that is far behind or hears nobody could depose a
// healthy leader.
//
// Without a configuration this replica has not joined the group yet, and answers nothing. With one
// it answers every sender, whether or not either of them is a voter or a member: the sender's
// configuration counts the votes, and the entry that makes one of them a voter may not have arrived
// here (thesis 4.2.2).
Result<void> Raft::on(NodeId from, const PreVote& message, const Context& context) {
  if (config() == nullptr) return {};
  const bool live = leader_is_live(context.now);
  const bool fresh = is_log_fresh(message.last_index, message.last_term);
  if (live) MARK(context.recorder, "raft.pre_vote_refused_leader_lives");
  if (!fresh) MARK(context.recorder, "raft.pre_vote_refused_stale_log");
  const bool granted = message.term > hard_state_.term && !live && fresh;
  pending_.send_now.push_back(
      {.to = from, .message = PreVoteReply{.term = hard_state_.term, .campaign = message.term, .granted = granted}});
  if (granted && gives_way_) give_way_to(from, message, context.now);
  // The sender misses the leader too, but cannot win: as a standby, it may lack the last entries.
  // A replica that has given way keeps its full timeout, or it would spoil the other's election.
  if (!live && !fresh && gives_way_ && leader() != NodeId(0) && options_.has_standbys)
    election_timer_.hasten(context.now);
  if (auto* follower = std::get_if<Follower>(&state_); follower != nullptr && live)
    follower->refused[from] = {.request = message, .at = context.now};
  return {};
}

// If messages take as long as the spread of the election timeouts, all replicas campaign at the
// same time, each votes for itself, and the next term repeats that. So a replica that grants a
// pre-vote lets the sender go first. Of two pre-candidates, the one with the longer log goes
// first, then the one with the lower node id. Each gives way only once: a pre-candidate that
// receives no answers would otherwise hold up all others for ever.
void Raft::give_way_to(NodeId other, const PreVote& request, Time now) {
  if (const auto* own = std::get_if<PreCandidate>(&state_)) {
    const bool longer = request.last_term > log_.last_term() || request.last_index > log_.last_index();
    if (request.term < own->campaign || (!longer && options_.self < other)) return;
    become_follower(hard_state_.term, NodeId(0), Reason::gave_way, now);
  } else if (std::holds_alternative<Follower>(state_)) {
    const bool had_turn = election_timer_.awaits_turn();
    const Time turn = std::max(now, election_timer_.deadline());
    restart_election_timer(now);
    // The sender may be deaf, or die too. Then the turns go on in the same order, two rounds later.
    if (had_turn) election_timer_.await_turn(2 * config()->voters.size(), election_timer_.deadline(), turn);
  } else {
    return;
  }
  gives_way_ = false;
}

Result<void> Raft::on(NodeId from, const PreVoteReply& message, const Context& context) {
  auto* candidate = std::get_if<PreCandidate>(&state_);
  if (candidate == nullptr || message.campaign != candidate->campaign) return {};
  if (!message.granted && message.term >= candidate->campaign) {
    // Ask again with a term above the one in the reply.
    MARK(context.recorder, "raft.pre_vote_term_too_low");
    campaign_floor_ = std::max(campaign_floor_, message.term);
    become_pre_candidate(Reason::election_timeout, context);
    return {};
  }
  candidate->answers[from] = message.granted;
  count_pre_votes(context);
  return {};
}

Result<void> Raft::on(NodeId from, const Vote& message, const Context& context) {
  if (config() == nullptr) return {};
  if (message.term > hard_state_.term) {
    if (!message.transfer && leader_is_live(context.now)) {
      MARK(context.recorder, "raft.vote_ignored_leader_lives");
      return {};
    }
    become_follower(message.term, NodeId(0), Reason::higher_term, context.now);
  }
  const bool open = hard_state_.vote == from || (hard_state_.vote == NodeId(0) && leader() == NodeId(0));
  const bool granted = message.term == hard_state_.term && open && is_log_fresh(message.last_index, message.last_term);
  if (granted) {
    if (hard_state_.vote != from) set_hard_state({.term = hard_state_.term, .vote = from});
    restart_election_timer(context.now);
  }
  pending_.when_durable.push_back({.to = from, .message = VoteReply{.term = hard_state_.term, .granted = granted}});
  return {};
}

Result<void> Raft::on(NodeId from, const VoteReply& message, const Context& context) {
  if (message.term > hard_state_.term) {
    become_follower(message.term, NodeId(0), Reason::higher_term, context.now);
    return {};
  }
  const bool has_given_up = message.term < hard_state_.term ||
                            (std::holds_alternative<PreCandidate>(state_) && hard_state_.vote == options_.self);
  if (has_given_up && leader() == NodeId(0)) {
    // The reply belongs to a campaign that has already timed out. Wait longer from now on, or the
    // next votes come too late as well.
    MARK(context.recorder, "raft.vote_came_too_late");
    election_timer_.note_late_vote();
  }
  auto* candidate = std::get_if<Candidate>(&state_);
  if (candidate == nullptr || !candidate->requests_sent || message.term != hard_state_.term) return {};
  candidate->answers[from] = message.granted;
  return count_votes(context);
}

Result<void> Raft::on(NodeId from, const TimeoutNow& message, const Context& context) {
  const auto* follower = std::get_if<Follower>(&state_);
  if (follower == nullptr || message.term != hard_state_.term || follower->leader != from || !may_campaign()) return {};
  MARK(context.recorder, "raft.campaign_by_transfer");
  become_candidate(Reason::transfer, context);
  // A leader that leaves the group learns the term of its successor from this request.
  if (!config()->is_voter(from)) ask_for_vote(from, true);
  return {};
}

bool Raft::is_silent(const Progress& peer, Time now) const {
  return now - peer.last_contact() >= options_.election_timeout_min + round_trip();
}

bool Raft::has_quorum_contact(Time now) const {
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return false;
  return is_quorum(*config(), [&](NodeId voter) {
    if (voter == options_.self) return true;
    const Progress& peer = leader->peers.at(voter);
    return peer.has_answered() && !is_silent(peer, now);
  });
}

void Raft::check_quorum(const Context& context) {
  const auto& leader = std::get<Leader>(state_);
  const auto may_live = [&](NodeId voter) {
    return voter == options_.self || !is_silent(leader.peers.at(voter), context.now);
  };
  if (is_quorum(*config(), may_live)) return;
  MARK(context.recorder, "raft.lost_quorum");
  become_follower(hard_state_.term, NodeId(0), Reason::lost_quorum, context.now);
}

}  // namespace rift::raft
