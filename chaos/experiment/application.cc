#include "chaos/experiment/application.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::experiment {
namespace {

constexpr Duration hook_look_period = std::chrono::milliseconds(20);

constexpr int sigkill_status = 128 + 9;
constexpr int sigterm_status = 128 + 15;

// The shell's statuses for a command that it cannot execute or find.
bool has_not_run(const CommandExit& exit) { return exit.status == 126 || exit.status == 127; }

// On RiftKV without a check, a program may answer SIGTERM with any status.
bool is_failure(const CommandExit& exit, const Experiment& experiment) {
  if (exit.status == 0 || exit.after == CommandExit::After::nothing) return exit.status != 0;
  const bool is_end_judged = !experiment.hooks.check.empty() || experiment.protocol == Protocol::recipe;
  return is_end_judged && exit.after == CommandExit::After::sigterm && exit.status != sigterm_status;
}

}  // namespace

std::string Application::why_no_hooks() const {
  LoadPlan anywhere;
  anywhere.on_stores = true;
  return system_.why_not_program(anywhere);
}

Result<CommandExit> Application::run_hook(CommandRole role) {
  const std::string name = role == CommandRole::setup ? "setup" : "check";
  TRY(system_.start_hook(role));
  for (const Time begin = system_.now(); system_.now() - begin < experiment_.hooks.limit;) {
    TRY(on_wait_("running the " + name));
    system_.run_until(system_.now() + hook_look_period);
    TRY(system_.check_programs());
    for (CommandExit& exit : system_.take_exits()) {
      if (exit.role == role) return std::move(exit);
    }
  }
  return rift::fail(Code::timeout,
                    fmt::format("the {0} did not finish within {1:g} s; see programs/{0}.err, or raise 'command_limit'",
                                name, to_seconds(experiment_.hooks.limit)));
}

// If the setup fails, the system's check_programs() has the error, with the output.
Result<void> Application::set_up() {
  if (experiment_.hooks.setup.empty() || !why_no_hooks().empty()) return {};
  TRY(run_hook(CommandRole::setup));
  TRY(system_.check_programs());
  return {};
}

void Application::note_exits(Time now) {
  for (CommandExit& exit : system_.take_exits()) exits_.emplace_back(now, std::move(exit));
}

// A check that passes shows nothing about a fault that had no effect, or that no load met.
std::vector<std::string> Application::missing_evidence(const FaultSchedule& schedule) {
  check::RowFacts facts;
  schedule.add_to(facts, experiment_.keyspaces.front());
  std::vector<std::string> missing = check::unproven_faults(schedule.links(), facts.proofs);
  if (std::string why = system_.why_bypassed(); !why.empty()) missing.push_back(std::move(why));
  const auto programs = experiment_.nodes * std::ranges::count_if(experiment_.loads, [this](const LoadPlan& load) {
                          return !load.command.empty() && system_.why_not_program(load).empty();
                        });
  const auto faults = schedule.fault_spans();
  if (exits_.empty() || std::cmp_less(exits_.size(), programs) || faults.empty()) return missing;
  if (exits_.back().first <= faults.back().begin)
    missing.emplace_back("all programs had exited before the last fault began; they must run until SIGTERM");
  return missing;
}

check::ApplicationVerdict Application::run_check(const FaultSchedule& schedule) {
  using check::Verdict;
  if (const std::string why = why_no_hooks(); !why.empty()) return {Verdict::skipped, {"skipped: the check: " + why}};
  if (const auto ready = system_.await_recovery(); !ready)
    return {Verdict::inconclusive,
            {"the check did not run, because the store did not recover: " + ready.error().detail}};
  const auto exit = run_hook(CommandRole::check);
  if (!exit) return {Verdict::error, {exit.error().detail}};
  const auto verdict = [&](Verdict kind, std::vector<std::string> reasons) {
    return check::ApplicationVerdict{.verdict = kind, .reasons = std::move(reasons), .output = exit->output};
  };
  if (has_not_run(*exit)) return verdict(Verdict::error, {"the shell could not run the check"});
  if (exit->status == sigkill_status) return verdict(Verdict::error, {"the check was killed"});
  if (exit->status == undecided_status) return verdict(Verdict::inconclusive, {"the check had too little evidence"});
  if (exit->status != 0) return verdict(Verdict::fail, {fmt::format("the check failed with status {}", exit->status)});
  for (const InjectedFault& one : schedule.injected()) {
    if (!one.skipped.empty()) return verdict(Verdict::skipped, {fmt::format("skipped: {}: {}", one.text, one.skipped)});
  }
  const std::vector<std::string> missing = missing_evidence(schedule);
  if (!missing.empty()) return verdict(Verdict::inconclusive, missing);
  const bool is_unseen = !exits_.empty() && system_.count_program_operations() == 0;
  return verdict(Verdict::pass,
                 {is_unseen ? "the check passed; the programs left no history, so only the check knows what they did"
                            : "the check passed"});
}

std::optional<check::ApplicationVerdict> Application::judge(const FaultSchedule& schedule, const std::string& trouble) {
  using check::Verdict;
  note_exits(system_.now());
  const auto failed =
      std::ranges::find_if(exits_, [this](const auto& exit) { return is_failure(exit.second, experiment_); });
  const bool has_check = !experiment_.hooks.check.empty();
  if (!has_check && failed == exits_.end()) {
    if (exits_.empty() || system_.count_program_operations() > 0) return std::nullopt;
    return {{Verdict::inconclusive, {"nothing checked the program: add a 'check', or let it print a history"}}};
  }
  check::ApplicationVerdict result;
  if (!trouble.empty()) result.reasons = {trouble};
  if (trouble.empty() && has_check) result = run_check(schedule);
  result.command = experiment_.hooks.check;
  if (std::ranges::any_of(exits_, [](const auto& exit) { return exit.second.after == CommandExit::After::sigkill; })) {
    if (result.verdict == Verdict::pass) result.verdict = Verdict::inconclusive, result.reasons.clear();
    result.reasons.emplace_back(
        "a program did not exit in time after SIGTERM and was killed, so its status is unknown");
  }
  if (failed == exits_.end()) return result;
  const auto& [at, exit] = *failed;
  const bool is_early = at < schedule.began().value_or(Time::max());
  const std::string reason = fmt::format("a program exited with status {}{}", exit.status,
                                         exit.after == CommandExit::After::sigterm ? " after SIGTERM"
                                         : is_early                                ? " before the first fault"
                                                                                   : "");
  result.output +=
      fmt::format("{}the program for {}:\n{}", result.output.empty() ? "" : "\n", to_string(exit.node), exit.output);
  const bool is_decided = result.verdict == Verdict::fail || !trouble.empty();
  result.reasons.insert(is_decided ? result.reasons.end() : result.reasons.begin(), reason);
  if (!is_decided) result.verdict = is_early || has_not_run(exit) ? Verdict::error : Verdict::fail;
  return result;
}

}  // namespace rift::chaos::experiment
