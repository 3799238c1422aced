#include "chaos/lab/sim/raft_events.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/limits.h"
#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t raft_events_max = 40;
// A healthy group commits an entry, and hears of a new leader, much sooner.
constexpr Duration notable_wait = 2 * limits::heartbeat_interval;

// "entries 41 to 44 of term 2"
std::string entries_words(const UncommittedEntries::Entries& entries) {
  const auto [low, high] = std::ranges::minmax(entries, {}, &UncommittedEntries::Entry::index);
  const Term first = entries.front().term;
  const Term last = entries.back().term;
  return (low.index == high.index ? fmt::format("entry {}", low.index.value())
                                  : fmt::format("entries {} {} {}", low.index.value(),
                                                high.index == next(low.index) ? "and" : "to", high.index.value())) +
         (first == last ? fmt::format(" of term {}", first.value())
                        : fmt::format(" of terms {} to {}", first.value(), last.value()));
}

std::string holders_words(const UncommittedEntries::Entry& entry) {
  fault::Nodes holders = entry.holders;
  std::sort(holders.begin(), holders.end());
  return report::listed(holders);
}

}  // namespace

RaftEvents::State RaftEvents::State::of(const raft::Raft& core) {
  return {.is_up = true,
          .role = core.role(),
          .term = core.term(),
          .vote = core.vote(),
          .leader = core.leader(),
          .first = core.first_index(),
          .commit = core.commit(),
          .last = core.last_index(),
          .last_term = core.last_term()};
}

RaftEvents::RaftEvents(const RaftGroup& group) : group_(group), entries_(group) {
  for (const NodeId node : group.voters()) {
    const raft::Raft* core = group.core(node);
    const State& state = states_[node] = core != nullptr ? State::of(*core) : State();
    if (state.leader != NodeId()) led_term_ = std::max(led_term_, state.term);
  }
}

void RaftEvents::tell(std::string_view kind, std::string words) {
  if (latest_.size() == raft_events_max) latest_.pop_front();
  latest_.push_back({.at = now_, .kind = kind, .words = std::move(words)});
  ++count_;
}

void RaftEvents::note_situation(const Situation& situation, std::string words, Time now) {
  if (situation.troubles == situation_.troubles) return;
  now_ = now;
  if (situation_.is_whole()) overwritten_.clear();
  situation_ = situation;
  timeouts_.clear();
  stalled_term_ = Term();
  if (!words.empty()) tell("fault", std::move(words));
}

void RaftEvents::look(Time now) {
  now_ = now;
  for (auto& [node, state] : states_) {
    const raft::Raft* core = group_.core(node);
    if (core == nullptr) {
      state.is_up = false;
      continue;
    }
    const State before = std::exchange(state, State::of(*core));
    if (state != before) {
      if (before.is_up) follow_role(node, before);
      follow_log(node);
    }
    if (state.role == raft::Role::leader) check_commit(node);
  }
  check_votes();
  tell_outcomes();
}

void RaftEvents::follow_role(NodeId node, const State& before) {
  const State& state = states_.at(node);
  const std::string name = to_string(node);
  const bool is_new = state.role != before.role || state.term != before.term;
  if (is_new && before.role == raft::Role::leader) tell_step_down(node, before);
  if (is_new && state.role == raft::Role::leader) return tell_elected(node);
  if (is_new && state.role == raft::Role::pre_candidate && std::exchange(timeouts_[node], state.term) != state.term)
    tell("timeout", fmt::format("{} It asks who would vote for it (pre-vote).",
                                group_.core(node)->last_reason() == raft::Reason::leader_gone
                                    ? name + " has noticed that the leader's process is gone, and skips its timer."
                                    : "The election timer of " + name + " runs out."));
  if (is_new && state.role == raft::Role::candidate)
    tell("candidate",
         fmt::format("{} becomes a candidate: it begins term {}, votes for itself and asks the others for their votes.",
                     name, state.term.value()));
  if (state.leader != NodeId() && state.leader != before.leader && now_ - elected_ > notable_wait)
    tell("follows", fmt::format("{} hears from {}, the leader of term {}, and follows it.", name,
                                to_string(state.leader), state.term.value()));
}

fault::Nodes RaftEvents::voters_of(NodeId candidate, Term term) const {
  fault::Nodes voters;
  for (const auto& [node, state] : states_) {
    if (state.term == term && state.vote == candidate) voters.push_back(node);
  }
  return voters;
}

void RaftEvents::tell_elected(NodeId node) {
  const Term term = states_.at(node).term;
  led_term_ = std::max(led_term_, term);
  elected_ = now_;
  std::string words = fmt::format("{} is elected leader of term {}, with the votes of {}.", to_string(node),
                                  term.value(), report::listed(voters_of(node, term)));
  for (const auto& [other, state] : states_) {
    if (state.is_up && state.role == raft::Role::leader && state.term < term)
      words += fmt::format(" {} does not know this, and still leads term {}.", to_string(other), state.term.value());
  }
  tell("elected", std::move(words));
}

void RaftEvents::tell_step_down(NodeId node, const State& before) {
  const Term term = states_.at(node).term;
  const std::string why = term > before.term ? fmt::format("learns of term {}", term.value())
                                             : "has not heard from a majority for " +
                                                   report::in_seconds(limits::election_timeout_min) +
                                                   (situation_.geography.empty() ? "" : " and a round trip");
  const auto held = entries_.held_by(node);
  tell("step-down", fmt::format("The leader {} {}, so it steps down.{}", to_string(node), why,
                                held.empty() ? "" : " Its log ends with the uncommitted " + entries_words(held) + "."));
}

void RaftEvents::follow_log(NodeId node) {
  auto [dropped, superseded] = entries_.follow(node, now_);
  const State& state = states_.at(node);
  if (!superseded.empty())
    tell("superseded",
         fmt::format("{} commits its first entry of term {}. Now the {} on {} can never be committed.", to_string(node),
                     state.term.value(), entries_words(superseded), holders_words(superseded.front())));
  if (dropped.empty()) return;
  tell("overwritten",
       fmt::format("{} deletes its uncommitted {}, and takes the {} of the leader instead.", to_string(node),
                   entries_words(dropped), dropped.back().index < state.first ? "snapshot" : "entries"));
  overwritten_[node] = std::move(dropped);
}

void RaftEvents::check_commit(NodeId leader) {
  const Term term = states_.at(leader).term;
  const UncommittedEntries::Entry* first = entries_.first_of(term);
  if (first == nullptr || term <= stalled_term_) return;
  if (now_ - first->appended < notable_wait || first->holders.size() >= group_.majority()) return;
  stalled_term_ = term;
  tell("uncommitted",
       fmt::format("The leader {} has appended entry {} ({}), but cannot commit it: it is only on {}, and a commit "
                   "needs {} of {} nodes.",
                   to_string(leader), first->index.value(), first->words, holders_words(*first), group_.majority(),
                   group_.voters().size()));
}

// The vote is split once the running nodes that have not voted cannot complete any majority.
void RaftEvents::check_votes() {
  Term term;
  for (const auto& [node, state] : states_) term = std::max(term, state.term);
  if (!is_undecided(term) || term == split_term_) return;
  std::size_t open = 0;
  std::size_t most = 0;
  std::vector<std::string> counts;
  for (const auto& [node, state] : states_) {
    open += state.is_up && (state.term < term || state.vote == NodeId()) ? 1 : 0;
    const fault::Nodes voters = voters_of(node, term);
    most = std::max(most, voters.size());
    if (!voters.empty()) counts.push_back(fmt::format("{} voted for {}", report::listed(voters), to_string(node)));
  }
  if (counts.size() < 2 || most + open >= group_.majority()) return;
  split_term_ = term;
  tell("split", fmt::format("The vote of term {} is split: {}. A leader needs {} votes, so this term has none. The "
                            "timers are random, so one node will probably try again before the others.",
                            term.value(), fmt::join(counts, "; "), group_.majority()));
}

void RaftEvents::tell_outcomes() {
  std::map<Outcome, std::size_t> counts;
  for (const UncommittedEntries::Write& write : entries_.take_overwritten(now_)) {
    if (write.told) ++counts[*write.told];
  }
  if (counts.empty()) return;
  std::vector<std::string> parts;
  for (const auto& [outcome, count] : counts) {
    const char* word = outcome == Outcome::done ? "done" : outcome == Outcome::unknown ? "unknown" : "not done";
    parts.push_back(fmt::format("“{}” for {}", word, counted(count, "write")));
  }
  const std::string result = counts.contains(Outcome::done)
                                 ? group_.keyspace() + " has lost an acknowledged write."
                                 : "None was told “done”, so " + group_.keyspace() + " has lost no acknowledged write.";
  tell("outcome",
       fmt::format("The clients of the overwritten entries were told {}. {}", report::listed(parts), result));
}

}  // namespace rift::chaos::lab
