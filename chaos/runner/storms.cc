#include "chaos/runner/storms.h"

#include <atomic>
#include <chrono>
#include <thread>
#include <utility>

#include <fmt/core.h>

#include "base/mutex.h"
#include "chaos/runner/run.h"
#include "cluster/child.h"

namespace rift::chaos::runner {
namespace {

// Added to the time that all seeds took in this process.
constexpr auto new_process_limit = std::chrono::minutes(5);

// Returns null if the seed has passed.
const FailedSeed* count_seed(StormTally& tally, const storm::RunResult& result, bool repeats) {
  tally.is_repeatable = tally.is_repeatable && repeats;
  tally.operations += result.operations;
  tally.simulated += result.simulated;
  for (const auto& [name, count] : result.faults) tally.faults[name] += count;
  for (const auto& [name, count] : result.marks) tally.marks[name] += count;
  if (result.passed() && repeats) {
    ++tally.passed;
    return nullptr;
  }
  tally.failed.push_back({.seed = result.seed, .reasons = result.failures});
  if (!repeats) tally.failed.back().reasons.emplace_back(not_deterministic);
  return &tally.failed.back();
}

Result<std::string> first_line_of(std::vector<std::string> command, Duration limit) {
  auto child = TRY(cluster::Child::start({.command = std::move(command), .stderr_path = "/dev/null"}));
  if (auto line = child.read_line(limit)) return std::move(*line);
  // A process closes its output a moment before it can be waited for.
  const bool has_ended = child.wait(std::chrono::seconds(1));
  return rift::fail(Code::timeout,
                    has_ended ? child.exit_text() : fmt::format("timed out after {:.0f} s", to_seconds(limit)));
}

}  // namespace

storm::RunOptions Storms::of_seed(std::uint64_t seed) const {
  const std::uint64_t step = (seed - first_seed) % (nodes_max - nodes_min + 1);
  return {.seed = seed,
          .storm = length,
          .extra = storm::find_extra(extra),
          .nodes = nodes_min + static_cast<std::uint32_t>(step)};
}

check::Verdict StormTally::verdict() const {
  if (!failed.empty() || !is_repeatable) return check::Verdict::fail;
  return is_compared ? check::Verdict::pass : check::Verdict::inconclusive;
}

StormTally run_storms(const Storms& storms, const std::function<void(const FailedSeed*)>& on_seed) {
  const auto start = std::chrono::steady_clock::now();
  std::atomic<std::uint64_t> next = storms.first_seed;
  Mutex mutex;  // the threads share the tally
  StormTally tally;
  const auto work = [&] {
    for (std::uint64_t seed = next++; seed <= storms.last_seed; seed = next++) {
      const storm::RunResult result = storm::run_seed(storms.of_seed(seed));
      const bool repeats = !storms.twice || storm::run_seed(storms.of_seed(seed)).trace_hash == result.trace_hash;
      const Lock lock(mutex);
      if (seed == storms.first_seed) tally.first_hash = result.trace_hash;
      on_seed(count_seed(tally, result, repeats));
    }
  };
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < storms.jobs; ++i) threads.emplace_back(work);
  }
  tally.took = std::chrono::steady_clock::now() - start;
  return tally;
}

Result<void> compare_with_new_process(StormTally& tally, std::vector<std::string> command) {
  const auto start = std::chrono::steady_clock::now();
  const auto trace = first_line_of(std::move(command), new_process_limit + tally.took);
  tally.took += std::chrono::steady_clock::now() - start;
  if (!trace) return Failed(trace.error());
  tally.is_compared = true;
  if (*trace != hash_text(tally.first_hash)) tally.is_repeatable = false;
  return {};
}

std::string hash_text(std::uint64_t trace_hash) { return fmt::format("{:016x}", trace_hash); }

}  // namespace rift::chaos::runner
