// The arguments with which the verbs of `rift chaos` name an experiment and what it tests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/runner/run.h"
#include "cli/command/command.h"

namespace rift::cli {

// An empty member leaves the choice to the file.
struct ExperimentChoice {
  std::string name;  // a file, or a built-in experiment
  Words stores;
  Words settings;  // NAME=VALUE,VALUE
  std::string network;

  Result<chaos::experiment::Experiment> read() const;
  std::string flags() const;  // that repeat the choice, each after a space
};
void add_experiment_choice(Command& command, ExperimentChoice& choice);
void add_stores(Command& command, Words& stores);
void add_strict(Command& command, bool& is_strict);
// --out, with the present value of `folder` as its default.
void add_out_folder(Command& command, std::string& folder, std::string_view help);

// `on` is the value of --on. See chaos::stores::choose_networks() for when to call this.
Result<std::vector<chaos::stores::Plan>> prepare_plans(const chaos::experiment::Experiment& experiment,
                                                       std::string_view on);
chaos::runner::On system_named(std::string_view on);

// Such as "rift chaos run mine.toml --on sim".
std::string chaos_line(std::string_view verb, const std::string& experiment, chaos::runner::On on);
// `flags` follow the seed.
chaos::runner::Replay replay_of(const std::string& experiment, chaos::runner::On on, const std::string& flags = {});

}  // namespace rift::cli
