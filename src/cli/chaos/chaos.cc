// `rift chaos`: experiments from files. Here are the verbs that run nothing; the files chaos_*.cc
// have the others.
#include <unistd.h>

#include <fstream>

#include "chaos/experiment/built_in.h"
#include "chaos/stores/plan.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

namespace experiment = chaos::experiment;

struct NewFileOptions {
  std::string path;
  std::string from = "template";  // a built-in experiment
};

Output bad_experiment(const Error& error) { return usage_error(error, "rift chaos list   |   rift chaos new FILE"); }

Output list_experiments(const NoOptions&, const Console&) {
  Output output;
  Json all = Json::array();
  for (const experiment::BuiltIn& one : experiment::built_ins()) {
    const std::string title = parse(one).title;
    output.line("{:<26} {}", one.name, title);
    all.push({{"name", id_of(one)}, {"experiment", one.name}, {"title", title}, {"is_row", is_row(one)}});
  }
  output.line("\nrun      {}", as_typed("rift chaos run last-tea"));
  output.line("create   {}", as_typed("rift chaos new mine.toml"));
  return output.json({{"schema", "rift.chaos_list/1"}, {"experiments", all}});
}

Output show_experiment(const std::string& name, const Console&) {
  const auto found = experiment::find_experiment(name);
  if (!found) return bad_experiment(found.error());
  return Output().text(found->source);
}

Output explain_experiment(const ExperimentChoice& choice, const Console&) {
  const auto found = choice.read();
  if (!found) return bad_experiment(found.error());
  const auto plans = chaos::stores::make_plans(*found);
  if (!plans) return bad_experiment(plans.error());
  Output output;
  for (const auto& plan : *plans) output.text(&plan == &plans->front() ? "" : "\n").text(chaos::stores::explain(plan));
  return output;
}

Output create_experiment_file(const NewFileOptions& options, const Console&) {
  const std::string& path = options.path;
  const std::string explain_line = "rift chaos explain " + shell_word(path);
  const auto found = experiment::find_experiment(options.from);
  if (!found) return bad_experiment(found.error());
  if (::access(path.c_str(), F_OK) == 0)
    return usage_error({Code::already_exists, path + " already exists and was not overwritten"}, explain_line);
  std::ofstream file(path, std::ios::trunc);
  file << found->source;
  if (!file.flush()) return bad_experiment({Code::io, "cannot write " + path});
  Output output;
  output.line("wrote {}", path);
  output.line("next   {}   |   {}", as_typed(explain_line), as_typed("rift chaos run " + shell_word(path)));
  return output;
}

}  // namespace

Command chaos_command() {
  return Command(
      {.name = "chaos",
       .group = HelpGroup::test_and_compare,
       .position = 20,
       .summary = "Run fault injection experiments, built in or from your own file",
       .details = "Start with:  rift chaos new mine.toml && rift chaos explain mine.toml && rift chaos run mine.toml\n"
                  "File format: docs/reference/experiments.md"});
}

Command chaos_list_command() {
  Command command(
      {.name = "chaos list", .position = 50, .summary = "List the built-in experiments", .example = "rift chaos list"});
  command.runs(list_experiments);
  command.add_format();
  return command;
}

Command chaos_show_command() {
  Command command({.name = "chaos show",
                   .position = 60,
                   .summary = "Print the file of an experiment",
                   .example = "rift chaos show last-tea"});
  command.add("experiment", command.runs(show_experiment), "A file, or a name from `rift chaos list`").required();
  return command;
}

Command chaos_explain_command() {
  Command command({.name = "chaos explain",
                   .position = 70,
                   .summary = "Describe an experiment and draw its timeline, without running it",
                   .example = "rift chaos explain last-tea"});
  add_experiment_choice(command, command.runs(explain_experiment));
  return command;
}

Command chaos_new_command() {
  Command command({.name = "chaos new",
                   .position = 80,
                   .summary = "Create an experiment file from a commented template",
                   .example = "rift chaos new mine.toml"});
  auto& options = command.runs(create_experiment_file);
  command.add("file", options.path, "The new file, such as mine.toml").required();
  command.add("--from", options.from, "Copy this experiment instead (rift chaos list)");
  return command;
}

}  // namespace rift::cli
