// Trial: what a search needs to know about one run.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/check/row.h"

namespace rift::chaos::search {

// How one check failed in one run.
struct Finding {
  std::string text{};  // with its figures: "bank: stale reads: 12"
  // The forbidden losses of its keyspace, by the words for their cause.
  std::map<std::string, std::uint64_t> losses{};
};

struct Trial {
  check::Verdict verdict = check::Verdict::error;  // the gravest; unused keyspaces do not count
  std::string reason{};                            // of that verdict
  // The checks that failed, such as "bank: stale reads". Equal texts mean the same check.
  std::vector<std::string> failures{};
  std::map<std::string, Finding> findings{};  // by failure

  bool has_held() const { return verdict == check::Verdict::pass || verdict == check::Verdict::expected; }
};
Trial trial_of(const check::Results& results);
// Notes why a keyspace lost writes, in each of its failures.
Trial with_losses(Trial trial, const check::Row& row, const std::map<std::string, std::uint64_t>& losses);
// NOT SHOWN if a keyspace lacks an anomaly that must occur, even if another one is EXPECTED.
Trial with_missing_anomaly(Trial held, const check::Results& results);

}  // namespace rift::chaos::search
