// `rift sim --seeds`: simulates a storm of faults for each seed and reports the results. Seeds run
// in parallel, each on one thread. The first seed runs again in a new process, whose different
// address layout must not change the trace, a hash of all that happened. If that process gives no
// trace, the result is inconclusive. Main thread only.
#pragma once

#include <string>

#include "chaos/storm/runner.h"
#include "cli/commands.h"

namespace rift::cli {

struct SeedsOptions {
  std::uint64_t first_seed = 1;
  // Not before first_seed. At least `jobs` larger numbers must exist: each job takes one.
  std::uint64_t last_seed = 1;
  std::string storm;      // value of --storm, repeated in commands
  Duration storm_time{};  // the same, parsed
  std::string extra;      // extra fault or load (--with); empty: chosen by the seed
  // The sizes of the clusters (--nodes), which the seeds take in turn. 0: small ones.
  std::uint32_t nodes_min = 0;
  std::uint32_t nodes_max = 0;
  bool twice = false;  // run every seed twice and compare the traces
  std::size_t jobs = 1;
  std::string program = "/proc/self/exe";  // runs the first seed again
};

chaos::storm::RunOptions options_of(const SeedsOptions& options, std::uint64_t seed);
// A trace hash as --trace prints it.
std::string hash_text(std::uint64_t trace_hash);
// The trace hash of the first seed.
std::string trace_of(const SeedsOptions& options);
Exit sim_seeds(const Context& context, const SeedsOptions& options);

}  // namespace rift::cli
