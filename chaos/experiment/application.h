// Application: the user's side of a run. It starts and stops the services, runs `setup` and
// `check`, notes how the programs exit, and gives the verdict on them. Only the driver (run.cc)
// uses it.
#pragma once

#include "chaos/experiment/fault_schedule.h"

namespace rift::chaos::experiment {

class Application {
 public:
  // With this status, a check says that too little happened for a verdict.
  static constexpr int undecided_status = 77;

  // Called while a hook runs, with the phase to show. An error ends the wait.
  using OnWait = std::function<Result<void>(const std::string& phase)>;
  Application(const Experiment& experiment, System& system, OnWait on_wait)
      : experiment_(experiment), system_(system), on_wait_(std::move(on_wait)) {}

  Result<void> set_up();
  void note_exits(Time now);
  // Runs the check, unless `trouble` has interrupted the run. Nothing if there is neither a check
  // nor a service, and the programs have left a history and not failed.
  std::optional<check::ApplicationVerdict> judge(const FaultSchedule& schedule, const std::string& trouble);

 private:
  std::string why_no_hooks() const;
  Services* services() const { return experiment_.services.empty() ? nullptr : system_.services(); }
  Result<void> await_services();
  Result<void> stop_services();
  Result<CommandExit> run_hook(CommandRole role);
  check::ApplicationVerdict run_check(const FaultSchedule& schedule);
  check::ApplicationVerdict judge_commands(const FaultSchedule& schedule, const std::string& trouble);
  std::vector<std::string> missing_evidence(const FaultSchedule& schedule);

  const Experiment& experiment_;
  System& system_;
  const OnWait on_wait_;
  std::vector<std::pair<Time, CommandExit>> exits_;  // of the programs, in order
};

}  // namespace rift::chaos::experiment
