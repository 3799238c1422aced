#include "chaos/runner/suite.h"

#include <algorithm>
#include <memory>
#include <thread>
#include <utility>

#include <fmt/core.h>

#include "chaos/runner/report_files.h"

namespace rift::chaos::runner {
namespace {

using check::Verdict;

Report failed_to_start(const Run& run, const Error& error) {
  Report made;
  made.story.name = run.plan.experiment.name;
  made.story.results.seed = run.seed;
  if (run.replay) made.story.results.replay = run.replay(run.seed);
  made.story.results.rows.emplace_back().reasons = {error.detail};
  return made;
}

// Another seed may show what this one did not, but it excuses nothing.
bool needs_another_seed(const std::vector<Report>& reports) {
  std::set<Verdict> seen;
  for (const Report& one : reports) {
    for (const auto& row : one.story.results.rows) seen.insert(row.verdict);
  }
  return seen.contains(Verdict::not_shown) && !seen.contains(Verdict::fail) && !seen.contains(Verdict::error);
}

}  // namespace

Verdict overall_verdict(const std::vector<Verdict>& verdicts) {
  const auto has = [&](Verdict verdict) { return std::ranges::count(verdicts, verdict) > 0; };
  if (has(Verdict::fail)) return Verdict::fail;
  if (has(Verdict::error) || verdicts.empty()) return Verdict::error;
  return has(Verdict::inconclusive) || has(Verdict::not_shown) ? Verdict::inconclusive : Verdict::pass;
}

std::vector<report::Story> stories_of(std::span<const Report> reports) {
  std::vector<report::Story> stories;
  for (const Report& one : reports) stories.push_back(one.story);
  return stories;
}

Suite::Suite(Options options, Listener& listener) : options_(std::move(options)), listener_(listener) {}

void Suite::add(std::vector<Run> stores, std::string name) {
  experiments_.push_back(std::move(stores));
  names_.push_back(std::move(name));
}

Result<Verdict> Suite::run(const OnReports& on_reports) {
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 1; i < options_.jobs; ++i) threads.emplace_back([&] { work(on_reports); });
    work(on_reports);
  }
  const Lock lock(mutex_);
  Result<void> written = write_junit();
  if (error_) return Failed(*error_);
  TRY(std::move(written));
  std::vector<Verdict> all;
  for (const auto& [experiment, keyspaces] : seen_) {
    const bool is_strict = experiments_[experiment].front().is_strict;
    for (const auto& [keyspace, seen] : keyspaces) {
      const Verdict verdict = verdict_of(experiment, keyspace);
      all.push_back(is_strict && verdict == Verdict::skipped ? Verdict::inconclusive : verdict);
    }
  }
  return overall_verdict(all);
}

Suite::Verdicts Suite::verdicts(std::size_t experiment) const {
  const Lock lock(mutex_);
  Verdicts found;
  if (!seen_.contains(experiment)) return found;
  for (const auto& [keyspace, seen] : seen_.at(experiment)) {
    if (!controls_.contains(keyspace)) found[keyspace] = verdict_of(experiment, keyspace);
  }
  return found;
}

void Suite::work(const OnReports& on_reports) {
  for (std::uint64_t job = next_job_++; job < size(); job = next_job_++) {
    const std::size_t experiment = job / options_.seeds;
    std::uint64_t seed = options_.first_seed + job % options_.seeds;
    auto reports = run_seed(experiment, seed);
    for (std::uint64_t tried = 1; reports && tried < options_.attempts && needs_another_seed(*reports); ++tried)
      reports = run_seed(experiment, ++seed);

    const Lock lock(mutex_);
    if (!error_ && !reports) error_ = reports.error();
    if (error_) return;
    record(experiment, seed, *reports);
    const std::string folder = folder_of(experiment, seed);
    Result<void> taken = compare_stores(*reports, folder);
    if (taken) taken = on_reports(experiment, *reports, folder);
    if (taken) continue;
    error_ = taken.error();
    return;
  }
}

std::string Suite::folder_of(std::size_t experiment, std::uint64_t seed) const {
  const std::string& out = experiments_[experiment].front().out;
  return options_.seeds > 1 && !out.empty() ? fmt::format("{}/seed-{}", out, seed) : out;
}

Result<std::vector<Report>> Suite::run_seed(std::size_t experiment, std::uint64_t seed) const {
  std::vector<Report> reports;
  for (Run run : experiments_[experiment]) {
    run.seed = seed;
    run.out = folder_of(experiment, seed);
    if (experiments_[experiment].size() > 1) run.out += '/' + run.plan.name();
    auto made = run_checked(run);
    if (!made && (!options_.survives_errors || listener_.is_stopped())) return Failed(made.error());
    if (made && run.control) TRY(add_control(run, made->story));
    reports.push_back(made ? std::move(*made) : failed_to_start(run, made.error()));
  }
  return reports;
}

// A control run that cannot start is an ERROR. The verdicts of the first run still count.
Result<void> Suite::add_control(const Run& first, report::Story& story) const {
  Run control = first;
  control.plan.experiment = *first.control;
  if (!first.out.empty()) control.out += "/control";
  listener_.on_control();
  auto made = run_checked(control);
  if (!made && listener_.is_stopped()) return Failed(made.error());
  if (!made) made = failed_to_start(control, made.error());
  if (!made->kept.empty()) listener_.on_notice("the control run's data and logs are kept in " + made->kept);
  story.control = std::make_shared<const report::Story>(std::move(made->story));
  return first.out.empty() ? Result<void>() : write_report(first, story);
}

Result<Report> Suite::run_checked(const Run& run) const {
  Report made = TRY(options_.run(run, listener_));
  if (!options_.twice) return made;
  const Report again = TRY(options_.run(run, listener_));
  if (again.trace_hash == made.trace_hash) return made;
  for (auto& row : made.story.results.rows) {
    row.verdict = Verdict::fail;
    row.reasons.emplace_back(not_deterministic);
  }
  return made;
}

// Each store has its own report beneath the comparison.
Result<void> Suite::compare_stores(std::span<const Report> reports, const std::string& folder) const {
  if (reports.size() == 1 || folder.empty()) return {};
  for (const Report& one : reports) {
    if (!one.kept.empty()) listener_.on_notice("the cluster's data and the nodes' logs are kept in " + one.kept);
  }
  return write_comparison(folder, stories_of(reports));
}

void Suite::record(std::size_t experiment, std::uint64_t seed, std::span<const Report> reports) {
  for (std::size_t i = 0; i < reports.size(); ++i) {
    const Run& run = experiments_[experiment][i];
    const std::string store = run.plan.name();
    for (report::TestCase& test : report::test_cases(reports[i].story)) {
      const std::string keyspace = reports.size() > 1 ? store + ' ' + test.name : test.name;
      seen_[experiment][keyspace].insert(test.verdict);
      if (test.is_of_control) controls_.insert(keyspace);
      test.name = fmt::format("{} {} ({}, seed {})", store, test.name, to_string(run.on), seed);
      if (!names_[experiment].empty()) test.experiment = names_[experiment];
      if (!options_.junit.empty()) cases_.push_back({experiment, keyspace, std::move(test)});
    }
  }
}

Verdict Suite::verdict_of(std::size_t experiment, const std::string& keyspace) const {
  const std::set<Verdict>& seen = seen_.at(experiment).at(keyspace);
  return check::judge_seeds(std::vector(seen.begin(), seen.end()));
}

// With strict runs, the file fails if and only if the overall verdict is not PASS.
Result<void> Suite::write_junit() {
  if (options_.junit.empty()) return {};
  std::vector<report::TestCase> tests;
  for (Case& one : cases_) {
    const bool is_shown = verdict_of(one.experiment, one.keyspace) == Verdict::expected;
    one.test.is_strict = experiments_[one.experiment].front().is_strict && !is_shown;
    tests.push_back(std::move(one.test));
  }
  if (error_) tests.push_back({.experiment = options_.title, .name = "remaining runs", .reasons = {error_->detail}});
  return write_report_file(options_.junit, report::junit(options_.title, tests));
}

}  // namespace rift::chaos::runner
