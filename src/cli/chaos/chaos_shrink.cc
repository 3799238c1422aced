// `rift chaos shrink`: reduces a failing experiment, and saves the smallest one that still fails.
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "chaos/experiment/explain.h"
#include "chaos/report/words.h"
#include "chaos/search/shrink.h"
#include "chaos/stores/plan.h"
#include "cli/chaos/search_runs.h"
#include "cli/chaos/suite.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

std::string size_in_words(const chaos::experiment::Experiment& one) {
  return fmt::format("{}, {} and {:g} s", counted(one.steps.size(), "step"), counted(one.loads.size(), "load"),
                     to_seconds(one.length));
}

// A loss that the keyspace allows is not the cause of its failure.
bool has_forbidden_losses(const chaos::check::Row& row, const chaos::experiment::Experiment& planned) {
  const auto demands = planned.demands.find(row.keyspace);
  const bool must_keep_items =
      demands != planned.demands.end() && demands->second.elements_lost == chaos::check::Violation::forbidden;
  return row.must_keep_writes || (must_keep_items && !row.measured.elements.lost.empty());
}

Result<chaos::search::Trial> run_with_causes(SearchRuns& runs, const chaos::experiment::Experiment& candidate,
                                             const std::string& change) {
  auto trial = TRY(runs.run(candidate, change));
  const chaos::report::Story* story = runs.last_story();
  if (story == nullptr) return trial;
  const auto plans = TRY(chaos::stores::make_plans(candidate));
  for (const chaos::check::Row& row : story->results.rows) {
    const auto& toll = story->costs_of(row).toll;
    if (!toll || !has_forbidden_losses(row, plans.front().experiment)) continue;
    trial = chaos::search::with_losses(std::move(trial), row,
                                       {{"the network partition", toll->to_partition},
                                        {"a second leader", toll->to_two_leaders},
                                        {"ordinary races", toll->to_races},
                                        {"other causes", toll->unexplained()}});
  }
  return trial;
}

// The figures show whether the small experiment still has the original's failure.
std::string finding_lines(chaos::search::Finding finding, const std::string& cause) {
  std::string lines;
  if (!finding.text.empty()) lines += fmt::format("         {}\n", chaos::report::printable(finding.text, 300));
  if (cause.empty()) return lines;
  std::uint64_t total = 0;
  for (const auto& [name, count] : finding.losses) total += count;
  return lines + fmt::format("         {} of {} missing items and values were lost to {}\n", finding.losses[cause],
                             total, cause);
}

Result<Exit> chaos_shrink(const SearchOptions& options, Format format, Stop& stop) {
  SearchRuns runs = TRY(SearchRuns::create(options, stop));
  const std::string name = runs.original().name + "-small";
  std::string file;
  const chaos::search::ShrinkOptions how{
      .is_deterministic = options.on == "sim",
      .run = [&](const auto& candidate, const std::string& change) { return run_with_causes(runs, candidate, change); },
      .keep = [&](const chaos::search::Draft& draft) -> Result<void> {
        file = TRY(runs.save(draft, name));
        return {};
      },
      .has_time = [&] { return runs.has_time(); }};
  const auto original = TRY(chaos::search::Draft::of(runs.original()));
  const auto shrunk = TRY(chaos::search::shrink(original, how));
  if (shrunk.failure.empty()) {
    show_error(format,
               {Code::refused, fmt::format("there is nothing to shrink: none of {} runs gave FAIL", runs.count())},
               runs.command("explore", options.experiment.name) + options.experiment.flags());
    return Exit::not_done;
  }
  const auto small = TRY(shrunk.draft.parse());
  if (format == Format::json) {
    nlohmann::ordered_json value = {{"schema", "rift.chaos_shrink/1"},     {"file", file},
                                    {"failure", shrunk.failure},           {"runs", runs.count()},
                                    {"is_minimal", shrunk.is_minimal},     {"steps", small.steps.size()},
                                    {"length_s", to_seconds(small.length)}};
    if (!shrunk.cause.empty()) value["cause"] = shrunk.cause;
    if (!shrunk.before.text.empty()) value["finding"] = {{"before", shrunk.before.text}, {"after", shrunk.after.text}};
    write_out("{}\n", value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    return Exit::done;
  }
  write_out("\nfailure  {}\nbefore   {}\n{}after    {}{}\n{}", chaos::report::printable(shrunk.failure),
            size_in_words(runs.original()), finding_lines(shrunk.before, shrunk.cause), size_in_words(small),
            shrunk.is_minimal ? "" : "; the time ran out, so it may shrink further",
            finding_lines(shrunk.after, shrunk.cause));
  for (const auto& step : small.steps)
    write_out("         at {:g} s, {}\n", to_seconds(step.at),
              chaos::report::printable(chaos::experiment::tell(step, small)));
  const char* repeat = how.is_deterministic ? "" : " --repeat 3";  // a race need not show each time
  write_out("replay   {}\nreport   {}/{}/report.html\n", as_typed(runs.command("run", file) + repeat), options.out,
            name);
  return Exit::done;
}

}  // namespace

void add_shrink(CLI::App& chaos, Context& context) {
  auto options = std::make_shared<SearchOptions>();
  options->out = "rift-shrink";
  CLI::App* verb = chaos.add_subcommand("shrink", "Remove steps, clients and time while the same check fails");
  add_search_options(*verb, *options);
  verb->footer(
      "Example:  rift chaos shrink rift-explore/failure-7.toml\n"
      "On real processes, a smaller experiment counts if it fails in two of three runs.");
  add_format(*verb, context);
  verb->callback([&context, options] {
    context.exit =
        run_until_stopped(context.format, [&](Stop& stop) { return chaos_shrink(*options, context.format, stop); },
                          {.interrupted = "interrupted; the smallest failure so far is in " + options->out});
  });
}

}  // namespace rift::cli
