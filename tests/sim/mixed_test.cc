// Mixed runs (chaos/storm/scenarios). `rift sim --with mixed --seeds N` replays a failure.
#include <gtest/gtest.h>

#include <set>

#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

constexpr std::uint64_t mixed_seeds = 500;

TEST(Mixed, CopiesEndEqualWithoutLossOrZombie) {
  const std::uint64_t seeds = seed_count(mixed_seeds);
  std::set<std::string> reached;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const storm::RunResult result = storm::run_seed({.seed = seed, .extra = storm::Extra::mixed});
    EXPECT_TRUE(result.passed()) << "rift sim --with mixed --seeds " << seed << "\n  " << result.failures.front();
    EXPECT_GT(result.operations, 100U) << seed;
    for (const auto& [mark, count] : result.marks) reached.insert(mark);
    for (const auto& [fault, count] : result.faults) reached.insert(fault);
  }
  if (seeds < mixed_seeds) return;
  for (const char* name : {"ap.purged",
                           "ap.fetched_by_comparison",
                           "ap.comparison_message_lost",
                           "ap.comparison_throttled",
                           "ap.copy_below_horizon",
                           "ap.damage_found",
                           "ap.damage_mended",
                           "ap.last_copy_kept",
                           "ap.readable_again",
                           "replica.misread",
                           "ap.filled",
                           "ap.write_follows_move",
                           "ap.read_restarted",
                           "ap.answer_of_later_placement",
                           "ap.records_handed_over",
                           "node.stands_in",
                           "node.begins_queued_moves",
                           "power_loss",
                           "power_loss_of_all",
                           "copies_altered",
                           "moves_aborted",
                           "rebalanced",
                           "owner_added",
                           "owner_removed",
                           "owner_stays",
                           "disk_replaced",
                           "new_disk_with_slow_clock",
                           "sim.backed_up",
                           "sim.restored_in_storm",
                           "sim.collections_have_pages",
                           "sim.exec_won",
                           "sim.exec_lost",
                           "sim.exec_lost_after_compaction",
                           "sim.mget_saw_mset",
                           "sim.multis_overlap",
                           "record_rotten"}) {
    EXPECT_TRUE(reached.contains(name)) << name << " was not reached in " << seeds << " seeds";
  }
}

}  // namespace
}  // namespace rift::chaos::sim
