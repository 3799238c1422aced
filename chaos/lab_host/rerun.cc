#include "chaos/lab_host/rerun.h"

#include <csignal>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "chaos/experiment/file.h"

namespace rift::chaos::lab {
namespace {

namespace fs = std::filesystem;

constexpr auto stop_limit = std::chrono::seconds(20);

}  // namespace

// SIGTERM lets the run remove its cluster.
Rerun::~Rerun() {
  if (child_ && child_->is_running() && child_->signal(SIGTERM)) child_->wait(stop_limit);
}

Result<Commands> Rerun::save(const std::string& experiment) {
  TRY(experiment::parse_experiment(experiment, "the recorded experiment"));  // it may be too long
  std::error_code error;
  fs::create_directories(options_.out, error);
  if (error)
    return fail(Code::io, fmt::format("cannot create {}: {}; choose another --out", options_.out, error.message()));
  if (experiment != saved_ || !fs::exists(options_.out + name_, error)) {
    int number = 0;
    do name_ = fmt::format("/by-hand-{}.toml", ++number);
    while (fs::exists(options_.out + name_, error));
    std::ofstream file(options_.out + name_);
    if (!(file << experiment).flush()) return fail(Code::io, "cannot write " + options_.out + name_);
    saved_ = experiment;
  }
  return Commands{fmt::format("rift chaos run {0}{1} --out {0}/run", options_.out_word, name_)};
}

Result<Commands> Rerun::start(const std::string& experiment, Time now) {
  if (state(now).is_running) return fail(Code::overloaded, "the previous run has not finished yet");
  const Duration length = TRY(experiment::parse_experiment(experiment, "by-hand")).length;
  Commands commands = TRY(save(experiment));
  std::error_code ignored;
  fs::remove(report_path(options_), ignored);
  child_ = TRY(cluster::Child::start(
      {.command = {options_.binary, "chaos", "run", "--out=" + options_.out + "/run", "--", options_.out + name_},
       .stderr_path = options_.out + "/run.log"}));
  begin_ = now;
  state_ = {.is_running = true, .length = length};
  return commands;
}

Rerun::State Rerun::state(Time now) {
  if (!state_.is_running) return state_;
  state_.elapsed = now - begin_;
  state_.is_running = child_->is_running();
  if (state_.is_running) return state_;
  std::error_code ignored;
  state_.has_report = fs::exists(report_path(options_), ignored);
  if (!state_.has_report)
    state_.error = fmt::format("The run produced no report ({}): see {}/run.log.", child_->exit_text(), options_.out);
  return state_;
}

}  // namespace rift::chaos::lab
