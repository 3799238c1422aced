#include "chaos/runner/explore.h"

#include <fmt/core.h>

namespace rift::chaos::runner {
namespace {

constexpr std::size_t undecided_saved_max = 20;

std::string schedule_label(const experiment::Experiment& drawn) {
  std::string label = fmt::format("seed {}", drawn.seed);
  for (const auto& step : drawn.steps)
    label += fmt::format("; {:g}-{:g} s {}", to_seconds(step.at), to_seconds(drawn.end_of(step)), step.text);
  return drawn.steps.empty() ? "without faults" : label;
}

// Saves the schedule unless it holds, and notes its file in `found`.
Result<search::Trial> run_schedule(Search& runs, const search::Draft& draft, Exploration& found) {
  const auto drawn = TRY(draft.parse());
  auto trial = TRY(runs.run(drawn, schedule_label(drawn)));
  const bool has_failed = trial.verdict == check::Verdict::fail;
  if (trial.has_held() || (!has_failed && found.undecided_files.size() == undecided_saved_max)) return trial;
  const std::string name = drawn.steps.empty() ? "calm" : std::to_string(drawn.seed);
  const std::string file = TRY(runs.save(draft, (has_failed ? "failure-" : "undecided/") + name));
  runs.listener().on_notice("         saved as " + file);
  if (has_failed) found.failures.push_back({.file = file, .reason = trial.reason});
  if (!has_failed) found.undecided_files.push_back(file);
  return trial;
}

}  // namespace

check::Verdict Exploration::verdict() const {
  if (!failures.empty()) return check::Verdict::fail;
  if (baseline.verdict == check::Verdict::error) return baseline.verdict;
  return held > undecided ? check::Verdict::pass : check::Verdict::inconclusive;
}

Result<Exploration> explore(Search& runs, const ExploreOptions& options) {
  const auto calm = search::without_faults(TRY(search::Draft::of(runs.original())));
  const auto draw = [&](std::uint64_t number) {
    return search::with_drawn_faults(calm, {.seed = static_cast<std::uint32_t>(options.seed + number),
                                            .faults = options.faults,
                                            .is_possible = [&](const auto& step) { return runs.is_possible(step); }});
  };
  TRY(draw(0));  // refuses an unfit experiment before any run
  Exploration found;
  found.baseline = TRY(run_schedule(runs, calm, found));
  while (found.baseline.has_held() && runs.has_time() && found.schedules < options.schedules_max &&
         found.failures.size() < options.failures_max) {
    const auto draft = TRY(draw(found.schedules++));
    const auto trial = TRY(run_schedule(runs, draft, found));
    if (trial.verdict != check::Verdict::fail) ++(trial.has_held() ? found.held : found.undecided);
  }
  return found;
}

}  // namespace rift::chaos::runner
