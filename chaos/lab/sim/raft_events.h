// Narrates a Raft group: elections, and the fate of entries that a leader cannot commit. Each event
// is a difference between two looks at the nodes, so lessons and free play get the same words.
// Has no clock. Used by Simulation.
#pragma once

#include <deque>

#include "chaos/lab/sim/uncommitted.h"
#include "chaos/lab/situation.h"

namespace rift::chaos::lab {

class RaftEvents {
 public:
  struct Event {
    Time at;
    std::string_view kind;  // one of those in page/types.js
    std::string words;
  };
  // A node at the last look. One that is down keeps its last state.
  struct State {
    bool is_up = false;
    raft::Role role = raft::Role::follower;
    Term term{};
    NodeId vote{};
    NodeId leader{};
    LogIndex first{};
    LogIndex commit{};
    LogIndex last{};
    Term last_term{};
    static State of(const raft::Raft& core);
    friend bool operator==(const State&, const State&) = default;
  };

  explicit RaftEvents(const RaftGroup& group);

  // Call it whenever a node sends, and at other times that do not depend on the page.
  void look(Time now);
  // If the situation is new, `words` announce it; empty words add no event.
  void note_situation(const Situation& situation, std::string words, Time now);
  void note_response(const caller::Operation& request, Time invoke, const Response& response) {
    entries_.note_response(request, invoke, response);
  }

  const std::deque<Event>& latest() const { return latest_; }  // the newest last
  std::uint64_t count() const { return count_; }               // of all events so far
  const State& state(NodeId node) const { return states_.at(node); }
  // No node has won this term or a later one.
  bool is_undecided(Term term) const { return term > led_term_; }
  // The entries that each node has dropped last. A new fault clears them.
  const std::map<NodeId, UncommittedEntries::Entries>& overwritten() const { return overwritten_; }

 private:
  void tell(std::string_view kind, std::string words);
  void follow_role(NodeId node, const State& before);
  void tell_elected(NodeId node);
  void tell_step_down(NodeId node, const State& before);
  void follow_log(NodeId node);
  void check_votes();
  void check_commit(NodeId leader);
  void tell_outcomes();
  fault::Nodes voters_of(NodeId candidate, Term term) const;

  const RaftGroup& group_;
  UncommittedEntries entries_;
  std::map<NodeId, State> states_;
  Situation situation_;
  Time now_{};
  Term led_term_;  // the highest that has had a leader
  Time elected_{};
  // The terms in which these were told last. Each is told once for a term and a situation.
  std::map<NodeId, Term> timeouts_;
  Term stalled_term_;
  Term split_term_;
  std::map<NodeId, UncommittedEntries::Entries> overwritten_;
  std::deque<Event> latest_;
  std::uint64_t count_ = 0;
};

}  // namespace rift::chaos::lab
