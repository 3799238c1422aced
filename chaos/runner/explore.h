// Runs an experiment under random fault schedules, and saves the failures.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/runner/search.h"
#include "chaos/search/schedules.h"

namespace rift::chaos::runner {

struct ExploreOptions {
  std::vector<std::string> faults = search::fault_names();
  std::uint32_t seed = 0;  // of the first schedule
  std::uint64_t schedules_max = 1'000'000;
  std::uint64_t failures_max = 3;
};

struct Exploration {
  struct Failure {
    std::string file;
    std::string reason;
  };
  search::Trial baseline{};  // the run without faults
  std::uint64_t schedules = 0;
  std::uint64_t held = 0;
  std::uint64_t undecided = 0;
  std::vector<Failure> failures{};
  std::vector<std::string> undecided_files{};

  // A search that found nothing passes only if most of its runs could have failed.
  check::Verdict verdict() const;
};

Result<Exploration> explore(Search& runs, const ExploreOptions& options);

}  // namespace rift::chaos::runner
