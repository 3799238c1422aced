// `rift sim`: runs the deterministic simulator over a range of seeds: storms of random faults
// (sim_seeds.h), or rows of the fault matrix, each a planned experiment (sim_rows.h).
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <thread>

#include <fmt/core.h>

#include "base/limits.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/chaos/run_progress.h"
#include "cli/chaos/sim_rows.h"
#include "cli/chaos/sim_seeds.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/command/command.h"

namespace rift::cli {
namespace {

namespace runner = chaos::runner;

constexpr std::uint64_t seeds_max = 10'000'000;
constexpr std::size_t jobs_max = 256;
constexpr std::uint64_t seed_last_max =
    ~std::uint64_t{0} - jobs_max - 1;  // each job takes one number after the last seed

struct SimOptions {
  std::optional<std::string> seeds;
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

  bool has_rows() const { return rows || !row.empty(); }
  std::size_t job_count() const { return jobs != 0 ? jobs : std::max(1U, std::thread::hardware_concurrency()); }
};

struct NumberRange {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
};

Result<NumberRange> parse_number_range(const std::string& text) {
  const auto number = [](std::string_view part, std::uint64_t& value) {
    const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), value);
    return error == std::errc() && end == part.data() + part.size() && !part.empty();
  };
  NumberRange range;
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
Result<NumberRange> parse_sizes(const SimOptions& options) {
  if (options.nodes.empty()) return NumberRange{.first = 0, .last = 0};
  const auto sizes = parse_number_range(options.nodes);
  if (!sizes || sizes->first < chaos::storm::chosen_nodes_min || sizes->last > limits::members_max)
    return rift::fail(Code::invalid,
                      fmt::format("--nodes takes a number from {} to {}, or a range such as 10..64; not '{}'",
                                  chaos::storm::chosen_nodes_min, limits::members_max, options.nodes));
  if (const auto extra = chaos::storm::find_extra(options.extra); extra && !can_have_size(*extra))
    return rift::fail(Code::invalid,
                      fmt::format("--with {} draws its own clusters; leave out --nodes or --with", options.extra));
  return *sizes;
}

// These lines are text in every format.
void narrate(Time now, std::string_view text) {
  put_out(fmt::format("{:9.3f} s  {}\n", to_seconds(now.time_since_epoch()), text));
  std::fflush(stdout);  // so that a failed ASSERT does not lose the last lines
}

// Prints the trace hash of one seed, or its events and then its failures.
Exit tell_storm(chaos::storm::RunOptions run, const SimOptions& options) {
  if (!options.trace) run.narrator = narrate;
  const chaos::storm::RunResult result = chaos::storm::run_seed(run);
  if (options.trace) {
    put_out(runner::hash_text(result.trace_hash) + "\n");
    return Exit::done;
  }
  for (const std::string& failure : result.failures) put_out("failed: " + failure + "\n");
  return result.passed() ? Exit::done : Exit::violation;
}

// Prints the trace hash of one seed of a row, or its events and then its verdict.
Result<Exit> tell_row(runner::Run run, const SimOptions& options, RunProgress& progress) {
  if (!options.trace) run.narrator = narrate;
  const runner::Report report = TRY(run_once(run, progress));
  if (options.trace) {
    put_out(runner::hash_text(report.trace_hash) + "\n");
    return Exit::done;
  }
  const chaos::check::Row& judged = report.story.results.rows.front();
  for (const std::string& reason : judged.reasons) put_out(reason + "\n");
  put_out(fmt::format("{}\n", chaos::check::to_string(judged.verdict)));
  return verdict_exit({judged.verdict});
}

Output simulate_rows(const SimOptions& options, const NumberRange& seeds, const Console& console) {
  RunProgress progress({.is_shown = false, .hint = "rift sim --list"});
  const auto rows = runner::select_rows(runner::rows_with_one_keyspace(), options.rows ? Words() : Words{options.row});
  if (!rows) return progress.conclude(Failed(rows.error()));
  if (options.trace || options.tell) {
    const runner::Run first{.plan = {.experiment = parse(*rows->front())}, .on = runner::On::sim, .seed = seeds.first};
    return progress.conclude(tell_row(first, options, progress));
  }
  runner::Suite suite({.first_seed = seeds.first,
                       .seeds = seeds.last - seeds.first + 1,
                       .jobs = options.job_count(),
                       .twice = options.twice},
                      progress);
  return progress.conclude(sim_rows(*rows, suite, console));
}

Result<runner::Storms> plan_storms(const SimOptions& options, const NumberRange& seeds) {
  const Duration length = TRY(parse_duration(options.storm));
  const NumberRange sizes = TRY(parse_sizes(options));
  return runner::Storms{.first_seed = seeds.first,
                        .last_seed = seeds.last,
                        .length = length,
                        .extra = options.extra,
                        .nodes_min = static_cast<std::uint32_t>(sizes.first),
                        .nodes_max = static_cast<std::uint32_t>(sizes.last),
                        .twice = options.twice,
                        .jobs = options.job_count()};
}

Output run_sim(const SimOptions& options, const Console& console) {
  if (options.list) return list_rows();
  const auto seeds = parse_number_range(options.seeds.value_or(options.has_rows() ? "1..5" : "1..20"));
  if (!seeds) return usage_error(seeds.error());
  if (options.has_rows()) return simulate_rows(options, *seeds, console);
  const auto storms = plan_storms(options, *seeds);
  if (!storms) return usage_error(storms.error());
  if (options.tell || options.trace) return tell_storm(storms->of_seed(seeds->first), options);
  return sim_seeds(*storms, options.storm, console);
}

const char* scenario_summary(chaos::storm::Extra extra) {
  using chaos::storm::Extra;
  switch (extra) {
    case Extra::replaced_owners:
      return "the owners of an ap partition get new, empty disks";
    case Extra::stand_ins:
      return "fallback replicas deliver their hints to the ap owners, then take new ones";
    case Extra::lost_owners:
      return "the owners of an ap partition are given up as lost, one after another";
    case Extra::rebirths:
      return "a keyspace is dropped and created again while clients write to it";
    case Extra::slow_syncs:
      return "every disk takes one or two seconds to sync";
    case Extra::expiries:
      return "the TTLs of thousands of keys run out";
    case Extra::far_clocks:
      return "a wall clock jumps by a day, or starts in 1970";
    case Extra::open_questions:
      return "clients go on without resolving a write whose outcome is unknown";
    case Extra::mixed:
      return "merge policies, purging, moves, new disks, bit rot, backups and Redis commands";
    case Extra::rolling:
      return "nodes stop whenever RiftKV says that it is safe; partitions must keep serving";
    case Extra::regions:
      return "regional levels and max_staleness, while regions are cut off";
    case Extra::transactions:
      return "faults between the phases of two-phase commit";
    case Extra::outages:
      return "availability, under faults that stay";
    case Extra::residency:
      return "the same as outages, with replicas per region";
  }
  return "";
}

std::string scenario_lines() {
  std::string lines = "Scenarios for --with:\n";
  for (const auto& known : chaos::storm::extra_switches)
    lines += fmt::format("  {:<17}{}\n", known.name, scenario_summary(known.extra));
  return lines;
}

void add_extra_scenario(Command& command, std::string& extra) {
  Flag& with =
      command.add("--with", extra,
                  "Extra scenario to add to the usual random faults (default: chosen by the seed); see the list below");
  for (const auto& known : chaos::storm::extra_switches) with.choices.emplace_back(known.name);
  std::ranges::sort(with.choices);
  with.respell = ascii_lower;
}

}  // namespace

Command sim_command() {
  Command command({.name = "sim",
                   .group = HelpGroup::test_and_compare,
                   .position = 40,
                   .summary = "Run simulated clusters under random faults, reproducibly from seeds",
                   .details = scenario_lines(),
                   .example = "rift sim --seeds 1..200   |   rift sim --seeds 17 --storm 20s\n"
                              "          rift sim --with outages --nodes 64 --seeds 1..4\n"
                              "          rift sim --list   |   rift sim --row leader-paused"});
  auto& options = command.runs(run_sim);
  command.add("--seeds", options.seeds, "One seed or a range such as 1..200 (default: 1..20, or 1..5 for matrix rows)");
  command.add("--row", options.row,
              "Run one row of the fault matrix, such as leader-in-minority, instead of random faults");
  command.add("--rows", options.rows, "Run all rows of the matrix, which takes minutes, and print a table");
  command.add("--list", options.list, "List the rows of the matrix without running them");
  command.add("--storm", options.storm, "Virtual time under faults, per seed").shows_default();
  add_extra_scenario(command, options.extra);
  command
      .add("--nodes", options.nodes,
           "Size of a larger cluster, 5 to 64, or a range such as 10..64 that the seeds go through "
           "(default: a small one). Not with mixed, regions, rolling or transactions")
      .excludes("--row")
      .excludes("--rows");
  command.add("--jobs", options.jobs, "Number of seeds to run in parallel (default: one per core)")
      .between(1, jobs_max);
  command.add("--twice", options.twice, "Run every seed twice and compare the traces (default: only the first seed)");
  command.add("--tell", options.tell,
              "Print the events of the first seed: faults, elections, membership changes, snapshots");
  command.add("--trace", options.trace, "Print only the trace hash of the first seed (also works with --row)");
  command.add_format();
  return command;
}

}  // namespace rift::cli
