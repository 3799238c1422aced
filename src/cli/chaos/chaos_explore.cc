// `rift chaos explore`: runs an experiment under random fault schedules, and saves the failures.
#include <random>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "chaos/search/schedules.h"
#include "cli/chaos/search_runs.h"
#include "cli/chaos/suite.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

constexpr std::size_t undecided_saved_max = 20;

struct ExploreOptions {
  SearchOptions search;
  std::vector<std::string> faults = chaos::search::fault_names();
  std::uint32_t seed = 0;
  std::uint64_t schedules = 1'000'000;
  std::uint64_t failures = 3;
};

struct Exploration {
  struct Failure {
    std::string file;
    std::string reason;
  };
  chaos::search::Trial baseline{};  // the run without faults
  std::uint64_t schedules = 0;
  std::uint64_t held = 0;
  std::uint64_t undecided = 0;
  std::vector<Failure> failures{};
  std::vector<std::string> undecided_files{};

  // A search that found nothing passes only if most of its runs could have failed.
  chaos::check::Verdict verdict() const {
    if (!failures.empty()) return chaos::check::Verdict::fail;
    if (baseline.verdict == chaos::check::Verdict::error) return baseline.verdict;
    return held > undecided ? chaos::check::Verdict::pass : chaos::check::Verdict::inconclusive;
  }
};

std::string schedule_label(const chaos::experiment::Experiment& drawn) {
  std::string label = fmt::format("seed {}", drawn.seed);
  for (const auto& step : drawn.steps)
    label += fmt::format("; {:g}-{:g} s {}", to_seconds(step.at), to_seconds(drawn.end_of(step)), step.text);
  return drawn.steps.empty() ? "without faults" : label;
}

Result<Exploration> explore_schedules(const ExploreOptions& options, SearchRuns& runs) {
  const auto calm = chaos::search::without_faults(TRY(chaos::search::Draft::of(runs.original())));
  const auto draw = [&](std::uint64_t number) {
    return chaos::search::with_drawn_faults(calm,
                                            {.seed = static_cast<std::uint32_t>(options.seed + number),
                                             .faults = options.faults,
                                             .is_possible = [&](const auto& step) { return runs.is_possible(step); }});
  };
  Exploration found;
  const auto run = [&](const chaos::search::Draft& draft) -> Result<chaos::search::Trial> {
    const auto drawn = TRY(draft.parse());
    auto trial = TRY(runs.run(drawn, schedule_label(drawn)));
    const bool has_failed = trial.verdict == chaos::check::Verdict::fail;
    if (trial.has_held() || (!has_failed && found.undecided_files.size() == undecided_saved_max)) return trial;
    const std::string name = drawn.steps.empty() ? "calm" : std::to_string(drawn.seed);
    const std::string file = TRY(runs.save(draft, (has_failed ? "failure-" : "undecided/") + name));
    tell("         saved as {}\n", file);
    if (has_failed) found.failures.push_back({.file = file, .reason = trial.reason});
    if (!has_failed) found.undecided_files.push_back(file);
    return trial;
  };
  TRY(draw(0));  // refuses an unfit experiment before any run
  found.baseline = TRY(run(calm));
  while (found.baseline.has_held() && runs.has_time() && found.schedules < options.schedules &&
         found.failures.size() < options.failures) {
    const auto draft = TRY(draw(found.schedules++));
    const auto trial = TRY(run(draft));
    if (trial.verdict != chaos::check::Verdict::fail) ++(trial.has_held() ? found.held : found.undecided);
  }
  return found;
}

void print_exploration(const Exploration& found, const SearchRuns& runs) {
  write_out("\n{}: ", to_string(found.verdict()));
  if (!found.baseline.has_held()) {
    write_out("the experiment must pass without faults first; see {}\n", runs.last_run_dir());
  } else if (found.schedules == 0) {
    write_out("the run without faults took all the time; raise --for\n");
  } else {
    write_out("of {}, {} failed, {} held, and {} gave no verdict\n", counted(found.schedules, "fault schedule"),
              found.failures.size(), found.held, found.undecided);
  }
  for (const auto& failure : found.failures) write_out("failure  {}: {}\n", failure.file, failure.reason);
  if (found.baseline.has_held() && !found.failures.empty())
    write_out("next     {}\n", as_typed(runs.command("shrink", found.failures.front().file)));
}

Result<Exit> chaos_explore(const ExploreOptions& options, Format format, Stop& stop) {
  SearchRuns runs = TRY(SearchRuns::create(options.search, stop));
  const Exploration found = TRY(explore_schedules(options, runs));
  if (format == Format::json) {
    using Json = nlohmann::ordered_json;
    Json value = {{"schema", "rift.chaos_explore/1"},
                  {"verdict", to_string(found.verdict())},
                  {"without_faults", to_string(found.baseline.verdict)},
                  {"seed", options.seed},
                  {"schedules", found.schedules},
                  {"held", found.held},
                  {"undecided", found.undecided},
                  {"undecided_files", found.undecided_files},
                  {"failures", Json::array()}};
    for (const auto& one : found.failures) value["failures"].push_back({{"file", one.file}, {"reason", one.reason}});
    write_out("{}\n", value.dump(-1, ' ', false, Json::error_handler_t::replace));
  } else {
    print_exploration(found, runs);
  }
  return verdict_exit({found.verdict()});
}

}  // namespace

void add_explore(CLI::App& chaos, Context& context) {
  auto options = std::make_shared<ExploreOptions>();
  options->search.out = "rift-explore";
  CLI::App* verb = chaos.add_subcommand("explore", "Search for a fault schedule under which an experiment fails");
  add_search_options(*verb, options->search);
  verb->add_option("--faults", options->faults, "Draw only these faults, separated by commas")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember(options->faults));
  CLI::Option* seed = verb->add_option("--seed", options->seed, "Seed of the first schedule (default: random)");
  verb->add_option("--schedules", options->schedules, "Stop after this many schedules")
      ->check(CLI::Range(1, 1'000'000));
  verb->add_option("--failures", options->failures, "Stop after this many failures")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  verb->footer(
      "Example:  rift chaos explore shop.toml --for 10m\n"
      "Random steps replace those of the file. Each failure is saved as an experiment file.");
  add_format(*verb, context);
  verb->callback([&context, options, seed] {
    if (seed->count() == 0) options->seed = std::random_device{}() % 1'000'000;
    context.exit =
        run_until_stopped(context.format, [&](Stop& stop) { return chaos_explore(*options, context.format, stop); },
                          {.interrupted = "interrupted; the failures so far are saved"});
  });
}

}  // namespace rift::cli
