#include "cli/chaos/suite.h"

#include <algorithm>
#include <atomic>
#include <set>
#include <thread>

#include <fmt/core.h>

#include "base/mutex.h"
#include "base/nearest.h"
#include "chaos/report/junit.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;

ExperimentRan failed_to_start(const ExperimentRun& wanted, const Error& error) {
  ExperimentRan ran{.story = {}};
  ran.story.name = wanted.experiment.name;
  ran.story.results.seed = wanted.seed;
  ran.story.results.replay = wanted.replay;
  ran.story.results.rows.emplace_back().reasons = {error.detail};
  return ran;
}

// Another seed may show what this one did not, but it excuses nothing.
bool needs_another_seed(const SeedResult& result) {
  std::set<Verdict> seen;
  for (const ExperimentRan& ran : result.runs) {
    for (const auto& row : ran.story.results.rows) seen.insert(row.verdict);
  }
  return seen.contains(Verdict::not_shown) && !seen.contains(Verdict::fail) && !seen.contains(Verdict::error);
}

class SuiteRunner {
 public:
  SuiteRunner(const Suite& suite, Stop& stop) : suite_(suite), stop_(stop), seen_(suite.series.size()) {}

  Result<SuiteResult> run() {
    {
      std::vector<std::jthread> threads;
      for (std::size_t i = 1; i < suite_.jobs; ++i) threads.emplace_back([this] { work(); });
      work();
    }
    const Lock lock(mutex_);
    SuiteResult result;
    std::vector<Verdict> all;
    for (const auto& keyspaces : seen_) {
      auto& verdicts = result.verdicts.emplace_back();
      for (const auto& [name, seen] : keyspaces)
        all.push_back(verdicts[name] = chaos::check::judge_seeds(std::vector(seen.begin(), seen.end())));
    }
    const auto written = write_junit(result);
    if (error_) return Failed(*error_);
    TRY(Result<void>(written));
    for (auto& verdicts : result.verdicts)
      for (const std::string& name : controls_) verdicts.erase(name);
    if (suite_.settings.strict) std::ranges::replace(all, Verdict::skipped, Verdict::inconclusive);
    result.exit = verdict_exit(all);
    return result;
  }

 private:
  struct Case {
    std::size_t series;
    std::string keyspace;  // as in SuiteResult
    chaos::report::TestCase test;
  };

  void work() {
    for (std::uint64_t job = next_++; job < suite_.series.size() * suite_.seeds; job = next_++) {
      const std::uint64_t seed = suite_.first_seed + job % suite_.seeds;
      auto result = run_seed(job / suite_.seeds, seed);
      for (std::uint64_t more = 1; result && more < suite_.attempts && needs_another_seed(*result); ++more)
        result = run_seed(job / suite_.seeds, seed + more);
      const Lock lock(mutex_);
      if (error_) return;
      const auto taken = result ? take(*result) : Result<void>(Failed(result.error()));
      if (taken) continue;
      error_ = taken.error();
      return;
    }
  }

  Result<SeedResult> run_seed(std::size_t number, std::uint64_t seed) const {
    const Series& series = suite_.series[number];
    SeedResult result{.series = number, .seed = seed, .out = series.out};
    if (suite_.seeds > 1 && !series.out.empty()) result.out += fmt::format("/seed-{}", seed);
    ExperimentRun wanted = suite_.settings;
    wanted.on = series.on;
    wanted.seed = seed;
    wanted.replay = series.replay(seed);
    for (std::size_t i = 0; i < series.plans.size(); ++i) {
      const chaos::stores::Plan& plan = series.plans[i];
      wanted.experiment = plan.experiment;
      wanted.recipe = plan.recipe;
      wanted.network = plan.network;
      wanted.out = series.plans.size() > 1 ? result.out + '/' + plan.name() : result.out;
      auto ran = run_checked(wanted);
      if (!ran && (!suite_.survives_errors || stop_.is_asked())) return Failed(ran.error());
      if (ran && !series.controls.empty()) TRY(add_control(wanted, series.controls.at(i), ran->story));
      result.runs.push_back(ran ? std::move(*ran) : failed_to_start(wanted, ran.error()));
    }
    return result;
  }

  // A control run that cannot start is an ERROR. The verdicts of the first run still count.
  Result<void> add_control(const ExperimentRun& first, const chaos::stores::Plan& plan,
                           chaos::report::Story& story) const {
    ExperimentRun wanted = first;
    wanted.experiment = plan.experiment;
    if (!first.out.empty()) wanted.out += "/control";
    if (wanted.shows_progress) tell("control run, without the faults\n");
    auto ran = run_checked(wanted);
    if (!ran && stop_.is_asked()) return Failed(ran.error());
    if (!ran) ran = failed_to_start(wanted, ran.error());
    if (!ran->kept.empty()) tell("the control run's data and logs are kept in {}\n", ran->kept);
    story.control = std::make_shared<const chaos::report::Story>(std::move(ran->story));
    return first.out.empty() ? Result<void>() : write_report(first, story);
  }

  Result<ExperimentRan> run_checked(const ExperimentRun& wanted) const {
    ExperimentRan ran = TRY(suite_.run(wanted, stop_));
    if (!suite_.twice) return ran;
    const ExperimentRan again = TRY(suite_.run(wanted, stop_));
    if (again.trace_hash == ran.trace_hash) return ran;
    for (auto& row : ran.story.results.rows) {
      row.verdict = Verdict::fail;
      row.reasons.emplace_back("the run is not deterministic: the same seed produced a different trace");
    }
    return ran;
  }

  Result<void> take(SeedResult& result) REQUIRES_LOCK(mutex_) {
    const Series& series = suite_.series[result.series];
    for (std::size_t i = 0; i < result.runs.size(); ++i) {
      const std::string store = series.plans[i].name();
      for (chaos::report::TestCase& test : chaos::report::test_cases(result.runs[i].story)) {
        const std::string keyspace = series.plans.size() > 1 ? store + ' ' + test.name : test.name;
        seen_[result.series][keyspace].insert(test.verdict);
        if (test.is_of_control) controls_.insert(keyspace);
        test.name = fmt::format("{} {} ({}, seed {})", store, test.name, to_string(series.on), result.seed);
        if (!series.name.empty()) test.experiment = series.name;
        if (!suite_.junit.empty()) cases_.push_back({result.series, keyspace, std::move(test)});
      }
    }
    return suite_.on_result(result);
  }

  // The file fails if and only if --strict makes the command fail.
  Result<void> write_junit(const SuiteResult& result) REQUIRES_LOCK(mutex_) {
    if (suite_.junit.empty()) return {};
    std::vector<chaos::report::TestCase> tests;
    for (Case& one : cases_) {
      const bool is_shown = result.verdicts[one.series].at(one.keyspace) == Verdict::expected;
      one.test.is_strict = suite_.settings.strict && !is_shown;
      tests.push_back(std::move(one.test));
    }
    if (error_) tests.push_back({.experiment = suite_.title, .name = "remaining runs", .reasons = {error_->detail}});
    return write_report_file(suite_.junit, chaos::report::junit(suite_.title, tests));
  }

  const Suite& suite_;
  Stop& stop_;
  std::atomic<std::uint64_t> next_ = 0;
  Mutex mutex_;  // the threads share the results
  std::vector<std::map<std::string, std::set<Verdict>>> seen_ GUARDED_BY(mutex_);
  // Failures of control runs count for the exit code, but have no counterpart in another series.
  std::set<std::string> controls_ GUARDED_BY(mutex_);
  std::vector<Case> cases_ GUARDED_BY(mutex_);
  std::optional<Error> error_ GUARDED_BY(mutex_);
};

}  // namespace

Result<SuiteResult> run_suite(const Suite& suite, Stop& stop) { return SuiteRunner(suite, stop).run(); }

Result<Rows> select_rows(const Rows& rows, const std::vector<std::string>& names) {
  Rows selected;
  for (const std::string& name : names) {
    Rows found = chaos::experiment::find_built_ins(name);
    std::erase_if(found, [&](const auto* one) { return std::ranges::count(rows, one) == 0; });
    if (found.empty())
      return rift::fail(Code::invalid, fmt::format("there is no row '{}'; did you mean '{}'?", name,
                                                   nearest(name, chaos::experiment::names_of(rows))));
    std::erase_if(found, [&](const auto* one) { return std::ranges::count(selected, one) > 0; });
    selected.insert(selected.end(), found.begin(), found.end());
  }
  return names.empty() ? rows : selected;
}

Exit run_until_stopped(Format format, const std::function<Result<Exit>(Stop&)>& command, const StopTexts& texts) {
  StopSignal::block();
  Stop stop;
  const auto exit = command(stop);
  if (exit) return *exit;
  if (stop.number() == 0) return show_error(format, exit.error(), texts.hint), Exit::usage;
  say(stderr, texts.interrupted + '\n');
  StopSignal::die_of(stop.number());
}

}  // namespace rift::cli
