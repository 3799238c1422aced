// Provokes a split vote in an unchanged Raft group, with ordinary faults alone. So links and saved
// experiments repeat it. Has no clock. Used by Simulation.
//
// It kills the leader behind a cut, and pauses the followers until their timers have run out. That
// is not enough: a pre-candidate gives way as soon as it hears a better one (raft/election.cc). So
// the followers resume as two groups with slow links between them. In each group, one node becomes
// a candidate before it hears of the other, and gets the votes of its own group.
#pragma once

#include "chaos/lab/sim/raft_events.h"
#include "chaos/lab/sim/sim_injector.h"

namespace rift::chaos::lab {

class SplitVote {
 public:
  SplitVote(const RaftGroup& group, SimInjector& injector, RaftEvents& events, std::function<Time()> now)
      : group_(group), injector_(injector), events_(events), now_(std::move(now)) {}

  // `statuses` are those of the running nodes. A refusal has no effect.
  Result<void> begin(const std::map<NodeId, NodeStatus>& statuses);
  // Call it four times a second. It gives up if somebody else has changed the faults.
  void tick();

 private:
  enum class Phase : std::uint8_t { idle, killed, paused, resumed };
  Result<NodeId> healthy_leader(const std::map<NodeId, NodeStatus>& statuses) const;
  Result<void> go_on();
  Result<void> pause();
  Result<void> resume();
  Result<void> inject(const fault::Fault& fault);
  void end_faults(const std::vector<Trouble>& troubles);
  void enter(Phase phase, std::string words);

  const RaftGroup& group_;
  SimInjector& injector_;
  RaftEvents& events_;
  std::function<Time()> now_;
  Phase phase_ = Phase::idle;
  Time entered_{};
  Situation expected_;
  fault::Nodes followers_;
  std::vector<Trouble> own_;  // the cut, pauses and delays; the leader stays down
};

}  // namespace rift::chaos::lab
