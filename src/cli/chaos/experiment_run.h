// Runs one experiment once: creates its system under test, shows the progress on stderr, and writes
// the report. Real processes need the main thread, after StopSignal::block().
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "chaos/experiment/run.h"
#include "chaos/report/story.h"
#include "chaos/stores/plan.h"
#include "cli/common/output.h"

namespace rift::cli {

enum class On : std::uint8_t { processes, sim };
std::string_view to_string(On on);

// Remembers the signal that asked a run to stop. Any thread.
class Stop {
 public:
  bool is_asked();
  int number() const { return number_; }  // 0: none yet

 private:
  std::atomic<int> number_ = 0;
};

struct ExperimentRun {
  chaos::experiment::Experiment experiment{};
  std::optional<chaos::stores::Recipe> recipe{};  // of another store: see chaos::stores::Plan
  chaos::stores::NetworkChoice network{};
  On on = On::processes;
  std::uint64_t seed = 1;
  std::string replay{};           // the command that repeats the run
  std::string out{};              // folder for the report; empty: no files
  std::string scratch = "chaos";  // the name of the cluster's folder: rift-NAME-XXXXXX
  bool keep = false;              // keep the cluster's folder in any case
  bool keeps_failures = true;     // keep it unless the verdict is good
  bool strict = false;            // junit.xml fails unless the verdict is PASS or EXPECTED
  bool shows_progress = true;
  bool announces_start = true;     // a part of the progress
  bool invites_redis_cli = false;  // adds keyspaces to play in, and prints how to reach them
  // Told before the run. It opens the report.
  std::optional<chaos::experiment::CartStory> cart_story{};
  // For a run that is controlled by keys: see chaos::experiment::RunOptions.
  std::function<void(const chaos::experiment::Controls&)> interact = nullptr;
  // Its last call has the outcome.
  std::function<void(const chaos::experiment::Progress&)> watch = nullptr;
  std::function<void(Time, std::string_view)> narrator = nullptr;  // gets the simulator's events
};

struct ExperimentRan {
  chaos::report::Story story;
  std::string kept{};  // the folder of the cluster, if it stays
  std::uint64_t operations = 0;
  Duration took{};
  Duration simulated{};  // this and the hash: only of the simulator
  std::uint64_t trace_hash = 0;
};

// An error with Code::refused means that a signal stopped the run: `stop` tells which. The files
// are report.html, results.json, junit.xml, history.jsonl and experiment.toml. The cluster's folder
// stays unless the verdict is good. That of another store stays only with `keep`, because its logs
// go to logs/ in the report.
Result<ExperimentRan> run_and_report(const ExperimentRun& wanted, Stop& stop);

// Writes those files but the history.
Result<void> write_report(const ExperimentRun& wanted, const chaos::report::Story& story);
// Creates the folder too.
Result<void> write_report_file(const std::string& path, const std::string& text);

// Writes report.html, results.json, comparison.md and comparison.svg for runs on several stores,
// and prints the table.
Result<void> report_comparison(std::span<const chaos::report::Story> stories, const std::string& out, Format format);

// Prints the table of verdicts, what it cost in words, and where the report is.
void print(const ExperimentRun& wanted, const ExperimentRan& ran);

}  // namespace rift::cli
