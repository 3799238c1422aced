// Simulates a storm of faults for each seed of a range. Seeds run in parallel, each on one thread.
// The first seed runs again in a new process, whose different address layout must not change the
// trace, a hash of all that happened.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/check/verdict.h"
#include "chaos/storm/runner.h"

namespace rift::chaos::runner {

struct Storms {
  std::uint64_t first_seed = 1;
  // Not before first_seed. At least `jobs` larger numbers must exist: each job takes one.
  std::uint64_t last_seed = 1;
  Duration length{};    // of the faults of one seed
  std::string extra{};  // an extra fault or load; empty: chosen by the seed
  // The sizes of the clusters, which the seeds take in turn. 0: small ones.
  std::uint32_t nodes_min = 0;
  std::uint32_t nodes_max = 0;
  bool twice = false;  // run every seed twice and compare the traces
  std::size_t jobs = 1;

  storm::RunOptions of_seed(std::uint64_t seed) const;
};

struct FailedSeed {
  std::uint64_t seed = 1;
  std::vector<std::string> reasons;
};

struct StormTally {
  std::uint64_t passed = 0;
  std::vector<FailedSeed> failed{};
  std::uint64_t operations = 0;
  std::uint64_t first_hash = 0;
  bool is_repeatable = true;  // no two runs of a seed gave different traces
  bool is_compared = false;   // with the trace of a new process
  Duration simulated{};
  Duration took{};
  std::map<std::string, std::uint64_t> faults{};
  std::map<std::string, std::uint64_t> marks{};  // rare branches that were reached (base/marks.h)

  // INCONCLUSIVE if nothing failed, but no new process gave a trace.
  check::Verdict verdict() const;
};

// Calls `on_seed` after each seed, from one thread at a time: with null if the seed has passed.
StormTally run_storms(const Storms& storms, const std::function<void(const FailedSeed*)>& on_seed);

// `command` must run the first seed and print its hash_text(). Fails if it prints nothing.
Result<void> compare_with_new_process(StormTally& tally, std::vector<std::string> command);

std::string hash_text(std::uint64_t trace_hash);

}  // namespace rift::chaos::runner
