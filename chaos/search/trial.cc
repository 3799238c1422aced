#include "chaos/search/trial.h"

#include <algorithm>

namespace rift::chaos::search {
namespace {

std::string in_keyspace(const check::Row& row, const std::string& text) { return row.keyspace + ": " + text; }

// Details such as times and lines of logs differ between two runs of one failure.
std::string without_details(const std::string& reason) {
  return reason.substr(0, std::min({reason.find(':'), reason.find(" ("), reason.find(", still after")}));
}

}  // namespace

Trial trial_of(const check::Results& results) {
  using check::Verdict;
  Trial trial;
  std::vector<Verdict> verdicts;
  std::map<Verdict, std::string> first_reasons;
  if (const auto& application = results.application) {
    verdicts.push_back(application->verdict);
    first_reasons.emplace(application->verdict, application->reasons.front());
    if (application->verdict == Verdict::fail) trial.failures.push_back(without_details(application->reasons.front()));
  }
  for (const check::Row& row : results.rows) {
    if (row.verdict != Verdict::skipped) verdicts.push_back(row.verdict);
    if (!row.reasons.empty()) first_reasons.emplace(row.verdict, in_keyspace(row, row.reasons.front()));
    for (std::size_t i = 0; i < row.failed_rules.size(); ++i) {
      trial.failures.push_back(in_keyspace(row, row.failed_rules[i]));
      // The reasons for FAIL come first, in the order of their rules.
      if (i < row.reasons.size())
        trial.findings.emplace(trial.failures.back(), Finding{.text = in_keyspace(row, row.reasons[i])});
    }
  }
  trial.verdict = verdicts.empty() ? Verdict::skipped : check::judge_seeds(verdicts);
  if (!trial.has_held()) trial.reason = first_reasons[trial.verdict];
  return trial;
}

Trial with_losses(Trial trial, const check::Row& row, const std::map<std::string, std::uint64_t>& losses) {
  for (const std::string& rule : row.failed_rules) trial.findings[in_keyspace(row, rule)].losses = losses;
  return trial;
}

Trial with_missing_anomaly(Trial held, const check::Results& results) {
  const auto row = std::ranges::find(results.rows, check::Verdict::not_shown, &check::Row::verdict);
  if (row == results.rows.end()) return held;
  return trial_of({.replay = {}, .rows = {*row}});
}

}  // namespace rift::chaos::search
