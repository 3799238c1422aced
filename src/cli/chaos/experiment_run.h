// Runs one experiment for `rift demo`, `rift chaos run` and `rift chaos matrix`: on real processes
// or in the simulator, with progress on stderr, and writes its report. Main thread only. Call
// StopSignal::block() before.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "chaos/experiment/run.h"
#include "chaos/report/story.h"
#include "chaos/stores/recipe.h"
#include "cli/common/output.h"

namespace rift::cli {

enum class On : std::uint8_t { processes, sim };
std::string_view to_string(On on);

// Remembers the signal that asked a run to stop.
class Stop {
 public:
  bool is_asked();
  int number() const { return number_; }  // 0: none yet

 private:
  int number_ = 0;
};

struct ExperimentRun {
  chaos::experiment::Experiment experiment;
  std::optional<chaos::stores::Recipe> recipe{};  // of another store: see chaos::stores::Plan
  On on = On::processes;
  std::uint64_t seed = 1;
  std::string replay{};           // the command that repeats the run
  std::string out{};              // folder for the report
  std::string scratch = "chaos";  // the name of the cluster's folder: rift-NAME-XXXXXX
  bool keep = false;              // keep the cluster's folder in any case
  bool shows_progress = true;
  bool invites_redis_cli = false;  // adds keyspaces to play in, and prints how to reach them
  // For a run that is controlled by keys: see chaos::experiment::RunOptions.
  std::function<void(const chaos::experiment::Controls&)> interact = nullptr;
  std::function<void(const chaos::experiment::Progress&)> watch = nullptr;
};

struct ExperimentRan {
  chaos::report::Story story;
  std::string kept{};  // the folder of the cluster, if it stays
};

// An error with Code::refused means that a signal stopped the run: `stop` tells which. The files
// are report.html, results.json, junit.xml, history.jsonl and experiment.toml. The cluster's folder
// stays unless the verdict is good. That of another store stays only with `keep`, because its logs
// go to logs/ in the report.
Result<ExperimentRan> run(const ExperimentRun& wanted, Stop& stop);

// Writes report.html, results.json and comparison.md for runs on several stores, and prints them.
Result<void> report_comparison(std::span<const chaos::report::Story> stories, const std::string& out, Format format);

// Prints the table of verdicts, what it cost in words, and where the report is.
void print(const ExperimentRun& wanted, const ExperimentRan& ran);

}  // namespace rift::cli
