#include "chaos/experiment/application.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::experiment {
namespace {

constexpr Duration hook_look_period = std::chrono::milliseconds(20);
// A fault may stop all work at once, so work just before it counts.
constexpr Duration work_lead = std::chrono::seconds(2);

constexpr int sigkill_status = 128 + 9;
constexpr int sigterm_status = 128 + 15;

constexpr const char* unchecked_reason = "nothing checked the program: add a 'check', or let it print a history";

// The shell's statuses for a command that it cannot execute or find.
bool has_not_run(const CommandExit& exit) { return exit.status == 126 || exit.status == 127; }

// On RiftKV without a check, a program may answer SIGTERM with any status.
bool is_failure(const CommandExit& exit, const Experiment& experiment) {
  if (exit.status == 0 || exit.after == CommandExit::After::nothing) return exit.status != 0;
  const bool is_end_judged = !experiment.hooks.check.empty() || experiment.protocol == Protocol::recipe;
  return is_end_judged && exit.after == CommandExit::After::sigterm && exit.status != sigterm_status;
}

// Names each service that was idle during a fault. The programs count as one more. A fault that
// begins during another, or just after it, shares its evidence.
std::vector<std::string> find_idle(const std::vector<Lane>& lanes, const std::vector<InjectedFault>& faults) {
  std::map<std::string, std::string> sentences;  // by service
  Time from{}, until = Time::min();
  for (const InjectedFault& one : faults) {
    if (one.begin - work_lead > until) from = one.begin - work_lead;
    until = std::max(until, one.end);
    std::map<std::string, bool> has_worked;
    for (const Lane& lane : lanes) has_worked[lane.service] |= lane.has_worked(from, one.end);
    for (const auto& [service, is_proven] : has_worked) {
      if (is_proven) continue;
      const std::string when =
          fmt::format("during the fault at {:.1f} s ({})", to_seconds(one.begin.time_since_epoch()), one.text);
      sentences.emplace(service,
                        service.empty()
                            ? fmt::format("no program ran {}; if one needs time to start, make it a [[service]]", when)
                            : fmt::format("the service {} sent nothing {}; the load must keep it busy", service, when));
    }
  }
  std::vector<std::string> all;
  all.reserve(sentences.size());
  for (auto& [service, sentence] : sentences) all.push_back(std::move(sentence));
  return all;
}

// Says no more than find_idle() has checked.
std::string tell_work(const std::vector<Lane>& lanes, const std::vector<InjectedFault>& faults) {
  if (faults.empty()) return {};
  const auto is_alone = [&lanes](const InjectedFault& one) { return find_idle(lanes, {one}).empty(); };
  const auto shared = std::ssize(faults) - std::ranges::count_if(faults, is_alone);
  if (shared == 0) return "; the services worked during each fault";
  return fmt::format("; the services worked, but {} of the {} faults came while an earlier one still held up some work",
                     shared, faults.size());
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

Result<void> Application::await_services() {
  if (services() == nullptr) return {};
  for (services()->start();; system_.run_until(system_.now() + hook_look_period)) {
    const std::string awaited = TRY(services()->awaited());
    if (awaited.empty()) return {};
    TRY(on_wait_("waiting for " + awaited));
    TRY(system_.check_programs());
  }
}

Result<void> Application::stop_services() {
  services()->stop();
  for (std::string name; !(name = services()->stopping()).empty(); system_.run_until(system_.now() + hook_look_period))
    TRY(on_wait_("stopping " + name));
  return {};
}

// If the setup fails, the system's check_programs() has the error, with the output.
Result<void> Application::set_up() {
  TRY(await_services());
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
  missing.insert(missing.end(), facts.notes.begin(), facts.notes.end());
  if (std::string why = system_.why_bypassed(); !why.empty()) missing.push_back(std::move(why));
  const auto programs = experiment_.nodes * std::ranges::count_if(experiment_.loads, [this](const LoadPlan& load) {
                          return !load.command.empty() && system_.why_not_program(load).empty();
                        });
  const auto faults = schedule.fault_spans();
  const bool have_all_exited = !exits_.empty() && std::cmp_greater_equal(exits_.size(), programs);
  if (have_all_exited && !faults.empty() && exits_.back().first <= faults.back().begin) {
    missing.emplace_back("all programs had exited before the last fault began; they must run until SIGTERM");
    return missing;
  }
  std::ranges::move(find_idle(system_.lanes(), schedule.injected()), std::back_inserter(missing));
  return missing;
}

check::ApplicationVerdict Application::run_check(const FaultSchedule& schedule) {
  using check::Verdict;
  if (const std::string why = why_no_hooks(); !why.empty()) return {Verdict::skipped, {"skipped: the check: " + why}};
  if (const auto ready = system_.await_recovery(); !ready) {
    // Another store has had its recipe's whole time to recover.
    if (experiment_.protocol == Protocol::recipe && ready.error().code == Code::not_ready)
      return {Verdict::fail, {"the store did not recover, because " + ready.error().detail, "the check did not run"}};
    return {Verdict::inconclusive,
            {"the check did not run, because the store did not recover: " + ready.error().detail}};
  }
  if (const auto ready = await_services(); !ready) {
    const std::string& why = ready.error().detail;  // may end with lines of a log
    const std::size_t line_end = std::min(why.find('\n'), why.size());
    return {.verdict = ready.error().code == Code::not_ready ? Verdict::fail : Verdict::error,
            .reasons = {"a service did not recover: " + why.substr(0, line_end)},
            .output = why.substr(std::min(line_end + 1, why.size()))};
  }
  const bool has_check = !experiment_.hooks.check.empty();
  const auto exit = has_check ? run_hook(CommandRole::check) : CommandExit();
  if (!exit) return {Verdict::error, {exit.error().detail}};
  const auto verdict = [&](Verdict kind, std::vector<std::string> reasons) {
    return check::ApplicationVerdict{
        .verdict = kind, .reasons = std::move(reasons), .output = exit->output, .has_check_run = has_check};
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
  if (!has_check && is_unseen) return verdict(Verdict::inconclusive, {unchecked_reason});
  if (services() != nullptr) {
    const std::string worked = tell_work(system_.lanes(), schedule.injected());
    return verdict(
        Verdict::pass,
        {fmt::format("{}{}", has_check ? "the check passed" : "the services were ready at the end", worked)});
  }
  return verdict(Verdict::pass,
                 {is_unseen ? "the check passed; the programs left no history, so only the check knows what they did"
                            : "the check passed"});
}

std::optional<check::ApplicationVerdict> Application::judge(const FaultSchedule& schedule, const std::string& trouble) {
  note_exits(system_.now());
  const bool has_failed =
      std::ranges::any_of(exits_, [this](const auto& exit) { return is_failure(exit.second, experiment_); });
  if (experiment_.hooks.check.empty() && services() == nullptr && !has_failed) {
    if (exits_.empty() || system_.count_program_operations() > 0) return std::nullopt;
    return {{check::Verdict::inconclusive, {unchecked_reason}}};
  }
  check::ApplicationVerdict result = judge_commands(schedule, trouble);
  if (services() != nullptr && stop_services())
    std::ranges::move(services()->incidents(), std::back_inserter(result.reasons));
  return result;
}

check::ApplicationVerdict Application::judge_commands(const FaultSchedule& schedule, const std::string& trouble) {
  using check::Verdict;
  check::ApplicationVerdict result;
  if (!trouble.empty()) result.reasons = {trouble};
  if (trouble.empty() && (!experiment_.hooks.check.empty() || services() != nullptr)) result = run_check(schedule);
  result.command = experiment_.hooks.check;
  const auto killed =
      std::ranges::find(exits_, CommandExit::After::sigkill, [](const auto& exit) { return exit.second.after; });
  if (killed != exits_.end()) {
    if (result.verdict == Verdict::pass) result.verdict = Verdict::inconclusive, result.reasons.clear();
    result.reasons.push_back(fmt::format(
        "a program did not exit in time after SIGTERM and was killed, so its status is unknown (the one for {}); if it "
        "is a server, make it a [[service]]",
        to_string(killed->second.node)));
  }
  const auto failed =
      std::ranges::find_if(exits_, [this](const auto& exit) { return is_failure(exit.second, experiment_); });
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
