// Trial: what a search needs to know about one run.
#pragma once

#include <string>
#include <vector>

#include "chaos/check/row.h"

namespace rift::chaos::search {

struct Trial {
  check::Verdict verdict = check::Verdict::error;  // the gravest; unused keyspaces do not count
  std::string reason{};                            // of that verdict
  // The checks that failed, such as "bank: stale reads". Equal texts mean the same check.
  std::vector<std::string> failures{};

  bool has_held() const { return verdict == check::Verdict::pass || verdict == check::Verdict::expected; }
};
Trial trial_of(const check::Results& results);
// NOT SHOWN if a keyspace lacks an anomaly that must occur, even if another one is EXPECTED.
Trial with_missing_anomaly(Trial held, const check::Results& results);

}  // namespace rift::chaos::search
