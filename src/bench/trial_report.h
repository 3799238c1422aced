// What a trial returns: its figures, the results of its load, and the verdict on both. `rift bench`
// prints it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace rift::bench {

// Gets a line of text whenever a trial has finished a step.
using TellProgress = std::function<void(const std::string& line)>;

// A list of measured durations. The report shows it with its quantiles.
struct Figure {
  std::string name;   // name of the JSON field
  std::string title;  // for people
  std::vector<Duration> values;
};

// The results of the load, and what is wrong with them.
struct TrialVerdict {
  std::uint64_t requests = 0, failed = 0, stale = 0, lost = 0;
  std::vector<std::string> complaints{};
};

struct TrialReport {
  std::string schema;
  std::string title;
  // Only for the trials of cp keyspaces (trial.h): requests may fail without a violation. Lost
  // writes and stale reads always are violations there.
  bool may_fail = false;
  std::uint32_t puts_per_second = 0;  // 0: as many as possible
  // At least one. The option `p95_max` limits the first.
  std::vector<Figure> figures{};
  std::vector<std::pair<std::string, std::string>> counts{};  // 64-bit numbers as text
  std::vector<std::pair<std::string, double>> numbers{};
  TrialVerdict verdict{};
  bool is_violation = false;              // the store broke a promise
  std::optional<std::string> too_slow{};  // says in a sentence which limit was exceeded
};

struct TrialResult {
  Result<TrialReport> report;
  std::string kept_folder{};  // has the logs of the nodes; empty: it was deleted
};

// Ends a trial on `nodes`. Their folder stays as evidence if the trial failed or saw a violation.
template <class Nodes>
TrialResult end_trial(Nodes& nodes, Result<TrialReport> report) {
  if (!report || report->is_violation) nodes.keep_folder();
  return {.report = std::move(report), .kept_folder = nodes.keeps_folder() ? nodes.folder() : ""};
}

// Says in a sentence what is wrong if the p95 of `figure` exceeds `p95_max` or nothing was
// measured. Returns nothing if all is well or `p95_max` is 0.
std::optional<std::string> too_slow(const Figure& figure, Duration p95_max);

double median(std::vector<double> values);

}  // namespace rift::bench
