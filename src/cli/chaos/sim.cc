// `rift sim`: runs the deterministic simulator over a range of seeds: storms of random faults
// (sim_seeds.h), or rows of the fault matrix, each a planned experiment (sim_rows.h).
#include <charconv>
#include <cstdio>
#include <set>
#include <thread>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "chaos/storm/runner.h"
#include "cli/chaos/sim_rows.h"
#include "cli/chaos/sim_seeds.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/commands.h"

namespace rift::cli {
namespace {

using chaos::storm::RunResult;

constexpr std::uint64_t seeds_max = 10'000'000;
constexpr std::size_t jobs_max = 256;
constexpr std::uint64_t seed_last_max =
    ~std::uint64_t{0} - jobs_max - 1;  // each job takes one number after the last seed

struct SimOptions {
  std::string seeds = "1..20";
  bool twice = false;
  bool trace = false;
  bool tell = false;
  std::size_t jobs = 0;
  std::string storm = "6s";
  std::string extra;
  std::string nodes;
  std::string row;
  bool rows = false;
  bool list = false;
  std::size_t job_count() const { return jobs != 0 ? jobs : std::max(1U, std::thread::hardware_concurrency()); }
};

struct Range {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
};

Result<Range> parse_range(const std::string& text) {
  const auto number = [](std::string_view part, std::uint64_t& value) {
    const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), value);
    return error == std::errc() && end == part.data() + part.size() && !part.empty();
  };
  Range range;
  const auto dots = text.find("..");
  const std::string_view view = text;
  const bool good = dots == std::string::npos
                        ? number(view, range.first) && number(view, range.last)
                        : number(view.substr(0, dots), range.first) && number(view.substr(dots + 2), range.last);
  if (good && range.first <= range.last && range.last - range.first < seeds_max && range.last <= seed_last_max)
    return range;
  return rift::fail(Code::invalid, "'" + text + "' is not a seed or a range of seeds; use a form such as 17 or 1..200");
}

// Without --nodes, the range is 0..0.
Result<Range> parse_sizes(const SimOptions& options) {
  if (options.nodes.empty()) return Range{.first = 0, .last = 0};
  const auto sizes = parse_range(options.nodes);
  if (!sizes || sizes->first < chaos::storm::chosen_nodes_min || sizes->last > limits::members_max)
    return rift::fail(Code::invalid,
                      fmt::format("--nodes takes a number from {} to {}, or a range such as 10..64; not '{}'",
                                  chaos::storm::chosen_nodes_min, limits::members_max, options.nodes));
  if (const auto extra = chaos::storm::find_extra(options.extra); extra && !can_have_size(*extra))
    return rift::fail(Code::invalid,
                      fmt::format("--with {} draws its own clusters; leave out --nodes or --with", options.extra));
  return *sizes;
}

chaos::sim::World::Narrator narrator() {
  return [](Time now, std::string_view text) {
    write_out("{:9.3f} s  {}\n", to_seconds(now.time_since_epoch()), text);
    std::fflush(stdout);  // so that a failed ASSERT does not lose the last lines
  };
}

// Prints the events of the first seed, then its failures.
Exit tell_run(chaos::storm::RunOptions options) {
  options.narrator = narrator();
  const RunResult result = chaos::storm::run_seed(options);
  for (const std::string& failure : result.failures) write_out("failed: {}\n", failure);
  return result.passed() ? Exit::done : Exit::violation;
}

// Runs the first seed of the row, and prints its trace hash, or its events and its verdict.
Result<Exit> tell_run(const chaos::experiment::BuiltIn& row, const SimOptions& options, std::uint64_t seed,
                      Stop& stop) {
  ExperimentRun wanted{.experiment = parse(row), .on = On::sim, .seed = seed, .shows_progress = false};
  if (!options.trace) wanted.narrator = narrator();
  const ExperimentRan ran = TRY(run_and_report(wanted, stop));
  if (options.trace) return write_out("{}\n", hash_text(ran.trace_hash)), Exit::done;
  const chaos::check::Row& judged = ran.story.results.rows.front();
  for (const std::string& reason : judged.reasons) write_out("{}\n", reason);
  write_out("{}\n", chaos::check::to_string(judged.verdict));
  return verdict_exit({judged.verdict});
}

Exit rows(const Context& context, const SimOptions& options, const Range& range) {
  const auto command = [&](Stop& stop) -> Result<Exit> {
    const Rows selected = TRY(select_rows(all_rows(), std::vector<std::string>(options.rows ? 0 : 1, options.row)));
    if (options.trace || options.tell) return tell_run(*selected.front(), options, range.first, stop);
    const Suite suite{.first_seed = range.first,
                      .seeds = range.last - range.first + 1,
                      .jobs = options.job_count(),
                      .twice = options.twice};
    return sim_rows(context.format, selected, suite, stop);
  };
  return run_until_stopped(context.format, command, {.hint = "rift sim --list"});
}

Exit sim(const Context& context, const SimOptions& options) {
  if (options.list) return list_rows(context.format);
  const auto range = parse_range(options.seeds);
  if (range && (options.rows || !options.row.empty())) return rows(context, options, *range);
  const auto storm = parse_duration(options.storm);
  const auto sizes = parse_sizes(options);
  if (!range || !storm || !sizes) {
    show_error(context.format, !range ? range.error() : !storm ? storm.error() : sizes.error());
    return Exit::usage;
  }
  const SeedsOptions seeds_options{.first_seed = range->first,
                                   .last_seed = range->last,
                                   .storm = options.storm,
                                   .storm_time = *storm,
                                   .extra = options.extra,
                                   .nodes_min = static_cast<std::uint32_t>(sizes->first),
                                   .nodes_max = static_cast<std::uint32_t>(sizes->last),
                                   .twice = options.twice,
                                   .jobs = options.job_count()};
  if (options.tell && !options.trace) return tell_run(options_of(seeds_options, seeds_options.first_seed));
  if (!options.trace) return sim_seeds(context, seeds_options);
  write_out("{}\n", trace_of(seeds_options));
  return Exit::done;
}

}  // namespace

void add_sim(CLI::App& app, Context& context) {
  auto options = std::make_shared<SimOptions>();
  CLI::App* verb = app.add_subcommand("sim", "Run simulated clusters under random faults, reproducibly from seeds");
  CLI::Option* seeds = verb->add_option("--seeds", options->seeds,
                                        "One seed or a range such as 1..200 (default: 1..20, or 1..5 for matrix rows)");
  verb->add_option("--row", options->row,
                   "Run one row of the fault matrix, such as leader-in-minority, instead of random faults");
  verb->add_flag("--rows", options->rows, "Run all rows of the matrix, which takes minutes, and print a table");
  verb->add_flag("--list", options->list, "List the rows of the matrix without running them");
  verb->add_option("--storm", options->storm, "Virtual time under faults, per seed")->capture_default_str();
  std::set<std::string> extras;
  for (const auto& known : chaos::storm::extra_switches) extras.emplace(known.name);
  verb->add_option("--with", options->extra,
                   "Extra scenario to add to the usual random faults (default: chosen by the seed). "
                   "`outages` checks availability under faults that stay, and `residency` does so with replicas per "
                   "region; see docs/design/testing.md")
      ->check(CLI::IsMember(extras));
  verb->add_option("--nodes", options->nodes,
                   "Size of a larger cluster, 5 to 64, or a range such as 10..64 that the seeds go through "
                   "(default: a small one). Not with mixed, regions, rolling or transactions")
      ->excludes("--row", "--rows");
  verb->add_option("--jobs", options->jobs, "Number of seeds to run in parallel (default: one per core)")
      ->check(CLI::Range(std::size_t{1}, jobs_max));
  verb->add_flag("--twice", options->twice,
                 "Run every seed twice and compare the traces (default: only the first seed)");
  verb->add_flag("--tell", options->tell,
                 "Print the events of the first seed: faults, elections, membership changes, snapshots");
  verb->add_flag("--trace", options->trace, "Print only the trace hash of the first seed (also works with --row)");
  verb->footer(
      "Example:  rift sim --seeds 1..200   |   rift sim --seeds 17 --storm 20s\n"
      "          rift sim --with outages --nodes 64 --seeds 1..4\n"
      "          rift sim --list   |   rift sim --row leader-paused");
  add_format(*verb, context);
  verb->callback([&context, options, seeds] {
    if (seeds->count() == 0 && (options->rows || !options->row.empty())) options->seeds = "1..5";
    context.exit = sim(context, *options);
  });
}

}  // namespace rift::cli
