// `rift chaos shrink`: reduces a failing experiment, and saves the smallest one that still fails.
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "chaos/experiment/explain.h"
#include "chaos/report/words.h"
#include "chaos/search/shrink.h"
#include "cli/chaos/search_runs.h"
#include "cli/chaos/suite.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

std::string size_in_words(const chaos::experiment::Experiment& one) {
  return fmt::format("{}, {} and {:g} s", counted(one.steps.size(), "step"), counted(one.loads.size(), "load"),
                     to_seconds(one.length));
}

Result<Exit> chaos_shrink(const SearchOptions& options, Format format, Stop& stop) {
  SearchRuns runs = TRY(SearchRuns::create(options, stop));
  const std::string name = runs.original().name + "-small";
  std::string file;
  const chaos::search::ShrinkOptions how{
      .is_deterministic = options.on == "sim",
      .run = [&](const auto& candidate, const std::string& change) { return runs.run(candidate, change); },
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
    const nlohmann::ordered_json value = {{"schema", "rift.chaos_shrink/1"},     {"file", file},
                                          {"failure", shrunk.failure},           {"runs", runs.count()},
                                          {"is_minimal", shrunk.is_minimal},     {"steps", small.steps.size()},
                                          {"length_s", to_seconds(small.length)}};
    write_out("{}\n", value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
    return Exit::done;
  }
  write_out("\nfailure  {}\nbefore   {}\nafter    {}{}\n", chaos::report::printable(shrunk.failure),
            size_in_words(runs.original()), size_in_words(small),
            shrunk.is_minimal ? "" : "; the time ran out, so it may shrink further");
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
