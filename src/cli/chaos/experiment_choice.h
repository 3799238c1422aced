// The arguments with which the verbs of `rift chaos` name an experiment and what it tests.
#pragma once

#include "chaos/stores/plan.h"
#include "cli/commands.h"

namespace rift::cli {

// An empty member leaves the choice to the file.
struct ExperimentChoice {
  std::string name;  // a file, or a built-in experiment
  std::vector<std::string> stores;
  std::vector<std::string> settings;  // NAME=VALUE,VALUE
  std::string network;

  Result<chaos::experiment::Experiment> read() const;
  std::string flags() const;  // that repeat the choice, each after a space
};
void add_experiment_choice(CLI::App& verb, ExperimentChoice& choice);
void add_stores(CLI::App& verb, std::vector<std::string>& stores);

// `on` is the value of --on. See chaos::stores::choose_networks() for when to call this.
Result<std::vector<chaos::stores::Plan>> prepare_plans(const chaos::experiment::Experiment& experiment,
                                                       std::string_view on);

}  // namespace rift::cli
