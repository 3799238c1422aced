// Runs one experiment once: creates its system under test, lets the driver run, and writes the
// report. Real processes need the main thread, with stop signals blocked.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/report/story.h"
#include "chaos/runner/listener.h"
#include "chaos/stores/plan.h"

namespace rift::chaos::runner {

enum class On : std::uint8_t { processes, sim };
std::string_view to_string(On on);

// When the folder of a RiftKV cluster stays. That of another store stays only with `always`,
// because its logs go to logs/ in the report.
enum class Keep : std::uint8_t { never, unless_good, always };

// Returns the command that repeats a run with this seed.
using Replay = std::function<std::string(std::uint64_t seed)>;

struct Run {
  stores::Plan plan{};
  On on = On::processes;
  std::uint64_t seed = 1;
  Replay replay = nullptr;
  std::string out{};              // folder for the report; empty: no files
  std::string scratch = "chaos";  // the name of the cluster's folder: rift-NAME-XXXXXX
  Keep keep = Keep::unless_good;
  bool is_strict = false;          // junit.xml fails unless the verdict is PASS or EXPECTED
  bool invites_redis_cli = false;  // adds keyspaces to play in, and says how to reach them
  // The same experiment without its faults. Only a Suite runs it.
  std::optional<experiment::Experiment> control{};
  // Told before the run. It opens the report.
  std::optional<experiment::CartStory> cart_story{};
  // For a run that is controlled by keys: see experiment::RunOptions.
  std::function<void(const experiment::Controls&)> interact = nullptr;
  std::function<void(Time, std::string_view)> narrator = nullptr;  // gets the simulator's events
};

struct Report {
  report::Story story{};
  std::string kept{};  // the folder of the cluster, if it stays
  std::uint64_t operations = 0;
  Duration took{};
  Duration simulated{};  // this and the hash: only of the simulator
  std::uint64_t trace_hash = 0;
};

// An error with Code::refused means that the listener stopped the run. The files are report.html,
// results.json, junit.xml, history.jsonl and experiment.toml.
Result<Report> run_once(const Run& run, Listener& listener);

// Why two runs of one seed fail if their traces differ.
inline constexpr const char* not_deterministic =
    "the run is not deterministic: the same seed produced a different trace";

}  // namespace rift::chaos::runner
