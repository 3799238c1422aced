// `rift chaos sweep`: runs an experiment over one or two parameters, and draws the curves.
#include <algorithm>
#include <cstdio>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/runner/sweep.h"
#include "cli/chaos/search_choice.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::runner::Search;

constexpr std::uint64_t swept_runs_max = 2000;

struct SweepChoice : SearchChoice {
  Words variations;
  chaos::runner::Sweep::Options sweep;
};

Result<void> check_varied_name(const std::string& name, const Search& runs) {
  if (name == "seed") return rift::fail(Code::invalid, "--vary cannot set the seed; use --seeds and --seed");
  if (name == "store" || name == "network")
    return rift::fail(Code::invalid, fmt::format("a sweep has one {0}; run one sweep for each, with --{0}", name));
  const bool is_level = name.starts_with("load.") && (name.ends_with("level") || name.ends_with(".max_staleness"));
  if (runs.recipe() && (is_level || name.starts_with("keyspace.") || name == "retries" || name == "tokens"))
    return rift::fail(
        Code::invalid,
        name +
            " applies only to RiftKV. Another store runs all levels of its recipe; vary its parameters with set.NAME");
  return {};
}

Result<std::vector<chaos::search::Variation>> read_variations(const SweepChoice& choice, const Search& runs) {
  if (choice.variations.size() > 2)
    return rift::fail(Code::invalid, "a sweep varies one or two parameters; set the others in the file");
  std::vector<chaos::search::Variation> variations;
  std::uint64_t count = choice.sweep.seeds;
  for (const std::string& text : choice.variations) {
    if (printable(text, text.size()) != text)
      return rift::fail(Code::invalid, "--vary has a character that cannot be printed; remove it");
    variations.push_back(TRY(chaos::search::parse_variation(text)));
    TRY(check_varied_name(variations.back().name, runs));
    count *= variations.back().values.size();
  }
  if (count <= swept_runs_max) return variations;
  return rift::fail(Code::invalid, fmt::format("this sweep has {} runs, and the limit is {}; use fewer values or seeds",
                                               count, swept_runs_max));
}

// What the parser of experiment files cannot know.
Result<void> check_swept_point(const chaos::search::Point& point, const std::string& region, const Search& runs) {
  const auto parsed = TRY(point.draft.parse());
  if (TRY(chaos::stores::make_plans(parsed)).size() > 1)
    return rift::fail(Code::invalid, "the store has several variants; give each parameter one value");
  for (const auto& step : parsed.steps) {
    if (!runs.is_possible(step))
      return rift::fail(Code::invalid,
                        fmt::format("this system cannot run the step {}; see rift chaos doctor", step.text));
  }
  if (region.empty() || std::ranges::count(parsed.geography.regions, region, &chaos::fault::Region::name) > 0)
    return {};
  return rift::fail(Code::invalid, fmt::format("the file has no region '{}'; correct or remove --region", region));
}

Output curves_output(const chaos::report::Sweep& curves, const SearchChoice& choice) {
  const chaos::check::Verdict verdict = curves.verdict();
  Output output(verdict == chaos::check::Verdict::skipped ? Exit::not_done : verdict_exit({verdict}));
  output.json_text(sweep_json(curves));
  output.line("{}", sweep_table(curves));
  for (const auto& point : curves.points) {
    const auto run = std::ranges::find(point.runs, point.verdict(), &chaos::report::SweptRun::verdict);
    if (point.has_held() || run == point.runs.end()) continue;
    output.line("{} with {}: {}", to_string(run->verdict), printable(point.label), printable(run->reason));
    if (!run->file.empty()) output.line("replay   {}", as_typed(choice.line("run", run->file)));
  }
  output.line("verdict  {}, after {} of {}", to_string(verdict), grouped(curves.runs_done()),
              counted(curves.runs_planned(), "run"));
  output.line("picture  {}/sweep.svg", choice.out);
  output.line("data     {}/sweep.csv", choice.out);
  return output;
}

Result<Output> sweep_experiment(const SweepChoice& choice, const Console& console, Search& runs) {
  const auto variations = TRY(read_variations(choice, runs));
  auto sweep = TRY(chaos::runner::Sweep::create(runs, variations, choice.sweep));
  for (const auto& point : sweep.points()) {
    if (const auto checked = check_swept_point(point, choice.sweep.region, runs); !checked)
      return rift::fail(Code::invalid, fmt::format("with {}: {}", point.label, checked.error().detail));
  }
  TRY(sweep.write_files());  // replaces an earlier sweep, and finds a bad --out before any run
  const Result<void> ended = sweep.run_all();
  TRY(sweep.write_files());
  if (ended) return curves_output(sweep.curves(), choice);
  if (runs.listener().is_stopped()) {
    console.print(curves_output(sweep.curves(), choice));
    std::fflush(stdout);  // the process will die of the signal
  }
  return Failed(ended.error());
}

Output run_sweep(const SweepChoice& choice, const Console& console) {
  return run_search(choice, "interrupted; the finished runs are saved",
                    [&](Search& runs) { return sweep_experiment(choice, console, runs); });
}

}  // namespace

Command chaos_sweep_command() {
  Command command(
      {.name = "chaos sweep",
       .position = 20,
       .summary = "Vary one or two parameters of an experiment, and draw the curves",
       .example = "rift chaos sweep slow-links --on sim --vary step.1.by=0ms..200ms --promises-only\n"
                  "More names: load.1.level, load.all.rate, keyspace.bank.copies, round_trip.us.eu, set.down_after"});
  auto& choice = command.runs(run_sweep);
  choice.out = "rift-sweep";
  choice.time = "24h";
  command
      .add("--vary", choice.variations,
           "A key of the file and its values, as NAME=A,B,C or NAME=FROM..TO[:STEP]; once or twice")
      .required()
      .one_word();
  add_search_choice(command, choice);
  command.flag("--out").help = "Directory for sweep.svg, sweep.csv, sweep.json and the runs that fail";
  auto& options = choice.sweep;
  command.add("--seeds", options.seeds, "Run each point with this many seeds").between(1, 1000).shows_default();
  command.add("--seed", options.first_seed, "The first seed (default: that of the file, or 1)");
  command.add("--region", options.region, "Show only this region's clients in the table and the picture")
      .offers(Offer::regions);
  command.add("--promises-only", options.promises_only,
              "Ignore the file's expectations about service, time and anomalies that must occur");
  command.add_format();
  return command;
}

}  // namespace rift::cli
