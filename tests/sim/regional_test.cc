// Runs with regions (chaos/storm/scenarios). `rift sim --with regions --seeds N` replays one.
#include <gtest/gtest.h>

#include <set>

#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

TEST(Regional, EachLevelKeepsItsPromise) {
  constexpr std::uint64_t many = 500;
  const std::uint64_t seeds = seed_count(many);
  std::set<std::string> reached;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const storm::RunResult result = storm::run_seed({.seed = seed, .extra = storm::Extra::regions});
    EXPECT_TRUE(result.passed()) << "rift sim --with regions --seeds " << seed << "\n  " << result.failures.front();
    for (const auto& [mark, count] : result.marks) reached.insert(mark);
    for (const auto& [fault, count] : result.faults) reached.insert(fault);
  }
  if (seeds < 20) return;
  for (const char* name :
       {"cp.read_granted_at_once", "cp.read_fresh_enough", "cp.read_too_stale", "node.forwarded_again", "ap.filled",
        "ap.write_follows_move", "region_cut", "leader_region_altered"})
    EXPECT_TRUE(reached.contains(name)) << name;
  if (seeds < many) return;
  for (const char* name :
       {"ap.answer_of_later_placement", "relabelled", "owner_added", "owner_removed", "disk_replaced"})
    EXPECT_TRUE(reached.contains(name)) << name;
}

}  // namespace
}  // namespace rift::chaos::sim
