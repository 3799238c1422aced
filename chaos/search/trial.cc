#include "chaos/search/trial.h"

#include <algorithm>

namespace rift::chaos::search {

Trial trial_of(const check::Results& results) {
  using check::Verdict;
  Trial trial;
  std::vector<Verdict> verdicts;
  std::map<Verdict, std::string> first_reasons;
  if (const auto& application = results.application) {
    verdicts.push_back(application->verdict);
    first_reasons.emplace(application->verdict, application->reasons.front());
    if (application->verdict == Verdict::fail) trial.failures.push_back(application->reasons.front());
  }
  for (const check::Row& row : results.rows) {
    if (row.verdict != Verdict::skipped) verdicts.push_back(row.verdict);
    if (!row.reasons.empty()) first_reasons.emplace(row.verdict, row.keyspace + ": " + row.reasons.front());
    for (const std::string& rule : row.failed_rules) trial.failures.push_back(row.keyspace + ": " + rule);
  }
  trial.verdict = verdicts.empty() ? Verdict::skipped : check::judge_seeds(verdicts);
  if (!trial.has_held()) trial.reason = first_reasons[trial.verdict];
  return trial;
}

Trial with_missing_anomaly(Trial held, const check::Results& results) {
  const auto row = std::ranges::find(results.rows, check::Verdict::not_shown, &check::Row::verdict);
  if (row == results.rows.end()) return held;
  return trial_of({.replay = {}, .rows = {*row}});
}

}  // namespace rift::chaos::search
