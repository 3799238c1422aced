// Suite: runs experiments on their stores with a range of seeds. It adds the control runs, compares
// the stores, combines the verdicts, and writes one JUnit file.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "chaos/report/junit.h"
#include "chaos/runner/run.h"

namespace rift::chaos::runner {

// FAIL, else ERROR (also for no verdict at all), else INCONCLUSIVE, else PASS. NOT SHOWN counts as
// INCONCLUSIVE: the run exists to show a violation, and none occurred.
check::Verdict overall_verdict(const std::vector<check::Verdict>& verdicts);

std::vector<report::Story> stories_of(std::span<const Report> reports);

class Suite {
 public:
  struct Options {
    std::string title{};
    std::uint64_t first_seed = 1;
    std::uint64_t seeds = 1;
    // Whether a violation shows depends on chance. If one must show, an experiment tries up to this
    // many seeds in place of one, and only the last counts.
    std::uint64_t attempts = 1;
    std::size_t jobs = 1;         // threads; more than one only in the simulator
    bool twice = false;           // simulator: a second run must give the same trace
    bool survives_errors = true;  // a run that cannot start is an ERROR, and the others go on
    std::string junit{};          // the path of the JUnit file for all runs; empty: none
    std::function<Result<Report>(const Run&, Listener&)> run = run_once;  // tests replace it
  };
  // Gets the reports of one seed, one for each store. `folder` has the report, or the comparison of
  // the stores. Called by one thread at a time. An error ends the suite.
  using OnReports =
      std::function<Result<void>(std::size_t experiment, std::span<const Report> reports, const std::string& folder)>;
  // By keyspace. With several stores, the name of the store and a space precede the keyspace.
  using Verdicts = std::map<std::string, check::Verdict>;

  Suite(Options options, Listener& listener);

  // Adds an experiment, with one run for each store. The runs differ only in plan and control.
  // Experiments are numbered from 0. `name` is for JUnit; empty: the experiment's own.
  void add(std::vector<Run> stores, std::string name = {});
  // The number of times that run() calls `on_reports`, unless it ends early.
  std::uint64_t size() const { return experiments_.size() * options_.seeds; }
  // Call it once. Returns the overall verdict.
  Result<check::Verdict> run(const OnReports& on_reports);
  // Of all seeds together, without those of control runs.
  Verdicts verdicts(std::size_t experiment) const;

 private:
  struct Case {
    std::size_t experiment = 0;
    std::string keyspace;  // as in Verdicts
    report::TestCase test;
  };

  void work(const OnReports& on_reports);
  std::string folder_of(std::size_t experiment, std::uint64_t seed) const;
  Result<std::vector<Report>> run_seed(std::size_t experiment, std::uint64_t seed) const;
  Result<void> add_control(const Run& first, report::Story& story) const;
  Result<Report> run_checked(const Run& run) const;
  Result<void> compare_stores(std::span<const Report> reports, const std::string& folder) const;
  void record(std::size_t experiment, std::uint64_t seed, std::span<const Report> reports) REQUIRES_LOCK(mutex_);
  check::Verdict verdict_of(std::size_t experiment, const std::string& keyspace) const REQUIRES_LOCK(mutex_);
  Result<void> write_junit() REQUIRES_LOCK(mutex_);

  const Options options_;
  Listener& listener_;
  std::vector<std::vector<Run>> experiments_;
  std::vector<std::string> names_;
  std::atomic<std::uint64_t> next_job_ = 0;
  mutable Mutex mutex_;  // the threads share the results
  std::map<std::size_t, std::map<std::string, std::set<check::Verdict>>> seen_ GUARDED_BY(mutex_);
  // Failures of control runs count overall, but have no counterpart in another experiment.
  std::set<std::string> controls_ GUARDED_BY(mutex_);
  std::vector<Case> cases_ GUARDED_BY(mutex_);
  std::optional<Error> error_ GUARDED_BY(mutex_);
};

}  // namespace rift::chaos::runner
