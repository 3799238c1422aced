// Moves a simulation along a scenario, and records new actions in it. A simulation runs only
// forward, so going back starts a new one and repeats the actions. Single-threaded.
#pragma once

#include "chaos/lab/sim/scenario.h"
#include "chaos/lab/sim/simulation.h"

namespace rift::chaos::lab {

class Playback {
 public:
  // The link's moment becomes the target.
  static Result<Playback> open(Simulation::Options options, Link link);

  // Before the target is reached, this ignores `by` and runs a short part of the way.
  void advance(Duration by);
  void advance_to_raft_event(Duration by);  // the same, but it stops at the first one
  void step(Shown shown);                   // to the next message
  void step_to_raft_event();
  Result<void> seek(Time target);
  // Takes a scenario that is the same up to now, and was played until `whole.at`.
  void extend(Link whole);
  // Drops the actions after now, unless this one has no effect.
  Result<std::string> act(const std::string& call, const Body& body);

  Simulation& simulation() const { return *simulation_; }
  const Scenario& scenario() const { return scenario_; }
  Time now() const { return simulation_->now(); }
  Time target() const { return std::max(target_, now()); }
  Time end() const;  // how far it has been played, or has actions
  bool is_over() const;
  std::string notice() const;
  Link link() const;

 private:
  void run_until(Time time);
  void run_towards(Time time);

  Simulation::Options options_;
  Scenario scenario_;
  std::unique_ptr<Simulation> simulation_;
  std::size_t done_ = 0;  // actions
  Time target_{};
  std::string expected_;  // the digest at the target; empty: not known
  Time played_{};
  std::string warning_;     // about the link
  std::string_view quiet_;  // says that the last step has found nothing
};

}  // namespace rift::chaos::lab
