// `rift chaos`: experiments from files. Here are the verbs that run nothing; the files chaos_*.cc
// have the others.
#include <unistd.h>

#include <fstream>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "chaos/experiment/built_in.h"
#include "chaos/stores/plan.h"
#include "cli/chaos/chaos_doctor.h"
#include "cli/chaos/chaos_example.h"
#include "cli/chaos/chaos_install.h"
#include "cli/chaos/chaos_matrix.h"
#include "cli/chaos/chaos_run.h"
#include "cli/chaos/search_runs.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

namespace experiment = chaos::experiment;
using json = nlohmann::ordered_json;

// The built-in experiment that `new` copies.
constexpr std::string_view start_of_a_file = "template";

Exit refuse(const Context& context, const Error& error) {
  show_error(context.format, error, "rift chaos list   |   rift chaos new FILE");
  return Exit::usage;
}

Exit list_experiments(const Context& context) {
  json all = json::array();
  for (const experiment::BuiltIn& one : experiment::built_ins()) {
    const std::string title = parse(one).title;
    if (context.format == Format::text) write_out("{:<26} {}\n", one.name, title);
    all.push_back({{"name", id_of(one)}, {"experiment", one.name}, {"title", title}, {"is_row", is_row(one)}});
  }
  if (context.format == Format::json) {
    write_out("{}\n", json({{"schema", "rift.chaos_list/1"}, {"experiments", std::move(all)}}).dump());
  } else {
    write_out("\nrun      {}\n", as_typed("rift chaos run last-tea"));
    write_out("create   {}\n", as_typed("rift chaos new mine.toml"));
  }
  return Exit::done;
}

Exit show_experiment(const Context& context, const std::string& name) {
  const auto found = experiment::find_experiment(name);
  if (!found) return refuse(context, found.error());
  write_out("{}", found->source);
  return Exit::done;
}

Exit explain(const Context& context, const ExperimentChoice& choice) {
  const auto found = choice.read();
  if (!found) return refuse(context, found.error());
  const auto plans = chaos::stores::make_plans(*found);
  if (!plans) return refuse(context, plans.error());
  for (const auto& plan : *plans) write_out("{}{}", &plan == &plans->front() ? "" : "\n", chaos::stores::explain(plan));
  return Exit::done;
}

Exit make_new(const Context& context, const std::string& path, const std::string& from) {
  const auto found = experiment::find_experiment(from);
  if (!found) return refuse(context, found.error());
  if (::access(path.c_str(), F_OK) == 0) {
    show_error(context.format, {Code::already_exists, path + " already exists and was not overwritten"},
               "rift chaos explain " + shell_word(path));
    return Exit::usage;
  }
  std::ofstream file(path, std::ios::trunc);
  file << found->source;
  if (!file.flush()) return refuse(context, {Code::io, "cannot write " + path});
  write_out("wrote {}\n", path);
  write_out("next   {}   |   {}\n", as_typed("rift chaos explain " + shell_word(path)),
            as_typed("rift chaos run " + shell_word(path)));
  return Exit::done;
}

void add_strict(CLI::App& verb, bool& strict) {
  verb.add_flag("--strict", strict, "For CI: INCONCLUSIVE and SKIPPED fail, with exit code 2 and in junit.xml");
}

void add_run(CLI::App& chaos, Context& context) {
  auto options = std::make_shared<ChaosRunOptions>();
  CLI::App* verb = chaos.add_subcommand("run", "Run an experiment, check its history and write a report");
  add_experiment_choice(*verb, options->experiment);
  verb->add_option("--on", options->on,
                   "processes: real nodes on this machine; sim: the simulator; both: compare the two")
      ->check(CLI::IsMember({"processes", "sim", "both"}))
      ->capture_default_str();
  CLI::Option* seed =
      add_number(*verb, "--seed", options->seed, "Seed of all random choices (default: that of the file, or 1)");
  verb->add_option("--repeat", options->repeat, "Run it with this many seeds")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  CLI::Option* out = verb->add_option("--out", options->out,
                                      "Directory for the report: report.html, results.json, junit.xml, history.jsonl")
                         ->capture_default_str();
  refuse_empty(out, options->out);
  verb->add_flag("--keep", options->keep, "Keep the nodes' data directories, for use with rift cluster up --dir");
  verb->add_flag("--control", options->control,
                 "Also run it without its faults, and show what the faults caused and what happens anyway");
  add_strict(*verb, options->strict);
  verb->footer(
      "Example:  rift chaos run last-tea --on sim --control   |   rift chaos run mine.toml --repeat 5\n"
      "In the simulator, the same file and seed give the same run.");
  add_format(*verb, context);
  verb->callback([&context, options, seed] {
    options->has_seed = seed->count() > 0;
    context.exit = chaos_run(context, *options);
  });
}

void add_matrix(CLI::App& chaos, Context& context) {
  auto options = std::make_shared<MatrixOptions>();
  CLI::App* verb = chaos.add_subcommand("matrix", "Run the matrix of built-in fault experiments");
  verb->add_option("--rows", options->rows, "Run only these rows, separated by commas (rift sim --list)")
      ->delimiter(',');
  verb->add_option("--on", options->on, "processes (all rows take about 40 minutes) or sim (minutes)")
      ->check(CLI::IsMember({"processes", "sim"}))
      ->capture_default_str();
  add_number(*verb, "--seed", options->seed, "Seed of every row")->capture_default_str();
  CLI::Option* out = verb->add_option("--out", options->out, "Directory for index.html and the report of each row")
                         ->capture_default_str();
  refuse_empty(out, options->out);
  add_strict(*verb, options->strict);
  verb->footer("Example:  rift chaos matrix --rows leader-isolated,ap-sets --out matrix");
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = run_matrix(context, *options); });
}

void add_show(CLI::App& chaos, Context& context) {
  auto name = std::make_shared<std::string>();
  CLI::App* verb = chaos.add_subcommand("show", "Print the file of an experiment");
  verb->add_option("experiment", *name, "A file, or a name from `rift chaos list`")->required();
  verb->callback([&context, name] { context.exit = show_experiment(context, *name); });
  verb->footer("Example:  rift chaos show last-tea");
}

}  // namespace

void add_chaos(CLI::App& app, Context& context) {
  CLI::App* chaos = app.add_subcommand("chaos", "Run fault injection experiments, built in or from your own file");
  chaos->require_subcommand(1);
  chaos->footer(
      "Start with:  rift chaos new mine.toml && rift chaos explain mine.toml && rift chaos run mine.toml\n"
      "File format: docs/reference/experiments.md");
  add_run(*chaos, context);
  add_sweep(*chaos, context);
  add_explore(*chaos, context);
  add_shrink(*chaos, context);
  CLI::App* names = chaos->add_subcommand("list", "List the built-in experiments");
  names->footer("Example:  rift chaos list");
  add_format(*names, context);
  names->callback([&context] { context.exit = list_experiments(context); });
  add_show(*chaos, context);
  auto choice = std::make_shared<ExperimentChoice>();
  CLI::App* describe =
      chaos->add_subcommand("explain", "Describe an experiment and draw its timeline, without running it");
  add_experiment_choice(*describe, *choice);
  describe->footer("Example:  rift chaos explain last-tea");
  describe->callback([&context, choice] { context.exit = explain(context, *choice); });

  auto path = std::make_shared<std::string>();
  auto from = std::make_shared<std::string>(start_of_a_file);
  CLI::App* make = chaos->add_subcommand("new", "Create an experiment file from a commented template");
  make->add_option("file", *path, "The new file, such as mine.toml")->required();
  make->add_option("--from", *from, "Copy this experiment instead (rift chaos list)");
  make->footer("Example:  rift chaos new mine.toml");
  make->callback([&context, path, from] { context.exit = make_new(context, *path, *from); });
  add_example(*chaos, context);
  add_install(*chaos, context);

  CLI::App* examine = chaos->add_subcommand("doctor", "Check which faults and stores are available on this machine");
  examine->footer("Example:  rift chaos doctor");
  add_format(*examine, context);
  auto stores = std::make_shared<std::vector<std::string>>();
  add_stores(*examine, *stores);
  examine->callback([&context, stores] { context.exit = doctor(context, *stores); });
  add_matrix(*chaos, context);
}

}  // namespace rift::cli
