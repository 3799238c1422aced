// `rift chaos shrink`: reduces a failing experiment, and saves the smallest one that still fails.
#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/experiment/explain.h"
#include "chaos/runner/shrink.h"
#include "cli/chaos/search_choice.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

std::string size_in_words(const chaos::experiment::Experiment& one) {
  return fmt::format("{}, {} and {:g} s", counted(one.steps.size(), "step"), counted(one.loads.size(), "load"),
                     to_seconds(one.length));
}

// The figures show whether the small experiment still has the original's failure.
std::string finding_lines(chaos::search::Finding finding, const std::string& cause) {
  std::string lines;
  if (!finding.text.empty()) lines += fmt::format("         {}\n", printable(finding.text, 300));
  if (cause.empty()) return lines;
  std::uint64_t total = 0;
  for (const auto& [name, count] : finding.losses) total += count;
  return lines + fmt::format("         {} of {} missing items and values were lost to {}\n", finding.losses[cause],
                             total, cause);
}

Output nothing_to_shrink(const SearchChoice& choice, std::uint64_t runs) {
  Output output = refusal({Code::refused, fmt::format("there is nothing to shrink: none of {} runs gave FAIL", runs)},
                          choice.line("explore", choice.experiment.name) + choice.experiment.flags());
  output.exit = Exit::not_done;
  return output;
}

Result<Output> shrink_experiment(const SearchChoice& choice, chaos::runner::Search& runs) {
  const std::string name = runs.original().name + "-small";
  const auto shrunk = TRY(chaos::runner::shrink(runs, name));
  if (shrunk.failure.empty()) return nothing_to_shrink(choice, runs.count());
  const auto small = TRY(shrunk.draft.parse());
  const std::string file = runs.file_of(name);

  Json document = {{"schema", "rift.chaos_shrink/1"},     {"file", file},
                   {"failure", shrunk.failure},           {"runs", runs.count()},
                   {"is_minimal", shrunk.is_minimal},     {"steps", small.steps.size()},
                   {"length_s", to_seconds(small.length)}};
  if (!shrunk.cause.empty()) document.set("cause", shrunk.cause);
  if (!shrunk.before.text.empty())
    document.set("finding", {{"before", shrunk.before.text}, {"after", shrunk.after.text}});

  Output output(document);
  output.line("\nfailure  {}", printable(shrunk.failure));
  output.line("before   {}", size_in_words(runs.original()));
  output.text(finding_lines(shrunk.before, shrunk.cause));
  output.line("after    {}{}", size_in_words(small),
              shrunk.is_minimal ? "" : "; the time ran out, so it may shrink further");
  output.text(finding_lines(shrunk.after, shrunk.cause));
  for (const auto& step : small.steps)
    output.line("         at {:g} s, {}", to_seconds(step.at), printable(chaos::experiment::tell(step, small)));
  const char* repeat = runs.is_simulated() ? "" : " --repeat 3";  // a race need not show each time
  output.line("replay   {}", as_typed(choice.line("run", file) + repeat));
  output.line("report   {}/{}/report.html", choice.out, name);
  return output;
}

Output run_shrink(const SearchChoice& choice, const Console&) {
  return run_search(choice, "interrupted; the smallest failure so far is in " + choice.out,
                    [&](chaos::runner::Search& runs) { return shrink_experiment(choice, runs); });
}

}  // namespace

Command chaos_shrink_command() {
  Command command({.name = "chaos shrink",
                   .position = 40,
                   .summary = "Remove steps, clients and time while the same check fails",
                   .example = "rift chaos shrink rift-explore/failure-7.toml\n"
                              "On real processes, a smaller experiment counts if it fails in two of three runs."});
  auto& choice = command.runs(run_shrink);
  choice.out = "rift-shrink";
  add_search_choice(command, choice);
  command.add_format();
  return command;
}

}  // namespace rift::cli
