// The failure benchmarks of `rift bench`. Each is an experiment (chaos/experiment) that runs once
// per round, on a new cluster. The experiment's judge gives the verdict; this module adds the times
// that clients and operators notice. Main thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/run.h"

namespace rift::bench {

enum class Failure : std::uint8_t { failover, rolling, catch_up, split, heal };

struct FailureOptions {
  Failure kind = Failure::failover;
  std::uint32_t nodes = 5;  // heal: always 5
  std::uint32_t rounds = 20;
  std::uint32_t rate = 1000;  // puts per second; half as many gets
  std::uint32_t value_size = 100;
  std::uint32_t writes = 100'000;  // catch-up, heal: the keys that are written during the fault
  Duration cut{};                  // split, heal: how long the network partition lasts at least
  Duration p95_max{};              // of the first figure; 0: no limit
  bool keep = false;               // keep the folders of good rounds too
};

// The text of the experiment file of one round.
std::string experiment_file(const FailureOptions& options);

// What all nodes have used so far. Only heal measures it.
struct Usage {
  Time at{};
  Duration cpu{};
  std::uint64_t bytes_between_nodes = 0;
};

struct Round {
  FailureOptions options;
  chaos::experiment::Outcome outcome{};
  std::vector<Usage> usage{};
};

// Measured durations. The report shows their quantiles.
struct Figure {
  std::string name;  // in JSON
  std::string title;
  std::vector<Duration> values{};
};

struct FailureReport {
  std::string schema{}, title{};
  std::uint32_t puts_per_second = 0;  // 0: there is no steady load
  std::vector<Figure> figures{};
  std::map<std::string, std::uint64_t> counts{};
  std::map<std::string, std::vector<double>> numbers{};  // the report shows the median of each
  std::uint64_t requests = 0, failed = 0, stale = 0, lost = 0;
  std::vector<std::string> complaints{};
  bool is_violation = false;  // the store broke a promise
};

// Adds the verdict and the figures of one round. Returns an error if the round has no verdict or
// nothing to measure, unless it shows a violation. Pure.
Result<void> add_round(FailureReport& report, const Round& round);

// Says in a sentence what is wrong if the p95 of `figure` exceeds `p95_max`, unless that is 0.
std::optional<std::string> too_slow(const Figure& figure, Duration p95_max);
double median(std::vector<double> values);

struct FailureRun {
  std::string folder;  // must be empty; gets one folder for each round that is kept
  std::function<bool()> is_stopped;
  std::function<void(const std::string& line)> tell;  // receives the progress
};
// Runs the rounds on real processes. It ends after the first one with an error or a violation, and
// keeps the folder of that round.
Result<FailureReport> run_failure_bench(const FailureOptions& options, const FailureRun& run);

}  // namespace rift::bench
