// Rolling runs (chaos/storm/scenarios). `rift sim --with rolling --seeds N` replays a failure.
#include <gtest/gtest.h>

#include <set>

#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

TEST(Rolling, NoAllowedStopCostsAQuorum) {
  const std::uint64_t seeds = seed_count();
  std::set<std::string> reached;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const storm::RunResult result = storm::run_seed({.seed = seed, .extra = storm::Extra::rolling});
    ASSERT_TRUE(result.passed()) << "rift sim --with rolling --seeds " << seed << "\n  " << result.failures.front();
    for (const auto& [mark, count] : result.marks) reached.insert(mark);
    for (const auto& [fault, count] : result.faults) reached.insert(fault);
  }
  if (seeds < 20) return;
  for (const char* name : {"stopped", "stop_refused", "falls_behind", "disk_hangs", "disk_full", "disk_replaced",
                           "bridge", "one_way_cut", "feature_allowed", "feature_refused", "sim.older_node_restarts"})
    EXPECT_TRUE(reached.contains(name)) << name << " was not reached in " << seeds << " seeds";
}

}  // namespace
}  // namespace rift::chaos::sim
