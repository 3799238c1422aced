// Runs whole simulated clusters under storms. A failure names its seed, and `rift sim --seeds N..N`
// replays it.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <set>

#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"

namespace rift::chaos::sim {
namespace {

// With fewer seeds, a rare branch may be missed by chance.
constexpr std::uint64_t seeds_for_every_branch = 100;

std::string describe(const storm::RunResult& result) {
  std::string text =
      "replay with: rift sim --seeds " + std::to_string(result.seed) + ".." + std::to_string(result.seed);
  for (const std::string& failure : result.failures) text += "\n  " + failure;
  return text;
}

// Runs a tenth of the seeds twice in one process, to show that they repeat. Over all seeds, storms
// must reach the rare branches that they were made for: a simulator that never meets a batch, a
// torn round or a repeated message proves nothing.
TEST(Sim, SeedsPassRepeatAndReachTheRareBranches) {
  const std::uint64_t seeds = seed_count();
  std::set<std::string> reached;
  std::set<std::string> faults;
  std::uint64_t with_snapshots = 0;
  Duration simulated{};
  const auto begun = std::chrono::steady_clock::now();
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const storm::RunResult first = storm::run_seed({.seed = seed});
    EXPECT_TRUE(first.passed()) << describe(first);
    EXPECT_GT(first.operations, 100U) << describe(first);
    EXPECT_GT(first.acknowledged_writes, 20U) << describe(first);
    for (const auto& [mark, count] : first.marks) reached.insert(mark);
    for (const auto& [fault, count] : first.faults) faults.insert(fault);
    with_snapshots += first.marks.contains("cp.snapshot_installed") ? 1 : 0;
    simulated += first.simulated;
    if (seed > (seeds + 9) / 10) continue;
    const storm::RunResult second = storm::run_seed({.seed = seed});
    EXPECT_EQ(first.trace_hash, second.trace_hash) << describe(first);
  }
  const std::chrono::duration<double> wall = std::chrono::steady_clock::now() - begun;
  std::printf("a snapshot was installed in %llu seeds\n", static_cast<unsigned long long>(with_snapshots));
  std::printf("%llu seeds: %.2f simulated hours in %.0f s\n", static_cast<unsigned long long>(seeds),
              to_seconds(simulated) / 3600, wall.count());
  if (seeds < seeds_for_every_branch) return;
  EXPECT_GT(with_snapshots * 2, seeds) << "a snapshot was installed in too few seeds";
  for (const char* mark : {"node.round_with_several_requests",
                           "node.round_on_several_shards",
                           "node.forward_repeated",
                           "node.stands_in",
                           "node.request_waits_for_leader",
                           "raft.leader_gone",
                           "raft.pre_vote_answered_again",
                           "node.store_refused",
                           "node.leader_sleeps",
                           "node.follower_sleeps",
                           "node.woken_by_silence",
                           "node.woken_by_pressure",
                           "sim.syncs_shared",
                           "sim.power_loss_took_batches",
                           "sim.crash_inside_a_round",
                           "sim.frame_dropped",
                           "sim.frame_repeated",
                           "sim.frame_reordered",
                           "cp.dedup_replay",
                           "cp.log_compacted",
                           "cp.large_value_swept",
                           "cp.large_value_replaced",
                           "cp.snapshot_installed",
                           "cp.snapshot_outruns_the_log",
                           "cp.members_changed",
                           "cp.expire_proposed",
                           "cp.compact_proposed",
                           "node.born_as_learner",
                           "raft.newcomer_needs_snapshot",
                           "raft.joint_left",
                           "raft.removed_leader_goes",
                           "sim.entry_behind_a_snapshot_compared",
                           "cp.read_waits_for_token",
                           "ap.refused_clock_is_off",
                           "ap.refused_stamps_are_ahead",
                           "ap.read_degraded",
                           "ap.read_hedged",
                           "ap.stood_in",
                           "ap.token_not_met",
                           "ap.token_from_ahead"}) {
    EXPECT_TRUE(reached.contains(mark)) << mark << " was not reached in " << seeds << " seeds";
  }
  for (const char* fault : {"split",
                            "one_way_cut",
                            "feigned_death",
                            "kill",
                            "power_loss",
                            "power_loss_of_all",
                            "crash_inside_a_round",
                            "pause",
                            "disk_stall",
                            "pressure",
                            "pressure_of_a_majority",
                            "disk_without_room",
                            "wall_clock_step",
                            "wall_clock_step_of_all",
                            "wall_clock_jump",
                            "lossy_network",
                            "clean_stop",
                            "disturbed_election",
                            "election_duel",
                            "election_duel_won",
                            "orphaned_write",
                            "stop_with_debts",
                            "twin_writes",
                            "token_carried",
                            "lost_copies",
                            "lost_only_copy",
                            "lost_appends",
                            "lost_configuration",
                            "slept_through_an_election",
                            "shape",
                            "slow_links",
                            "copies_shrunk_and_grown",
                            "member_added",
                            "member_replaced",
                            "member_removed",
                            "leadership_transferred",
                            "keyspace_created",
                            "keyspace_dropped",
                            "owner_back",
                            "stood_in_twice",
                            "lost_owner_followed",
                            "wall_clock_off_by_a_day",
                            "boot_in_1970"}) {
    EXPECT_TRUE(faults.contains(fault)) << fault << " was not drawn in " << seeds << " seeds";
  }
}

// A long run takes every extra. A short run takes only those that no seed draws.
TEST(Sim, AStormWithAnyExtraRepeatsItself) {
  for (const storm::ExtraSwitch& known : storm::extra_switches) {
    if (known.is_drawn && seed_count() < seeds_for_every_branch) continue;
    const storm::RunOptions options{.seed = 3, .extra = known.extra};
    EXPECT_EQ(storm::run_seed(options).trace_hash, storm::run_seed(options).trace_hash) << known.name;
  }
}

}  // namespace
}  // namespace rift::chaos::sim
