// The check of availability (chaos/storm/scenarios/outages.cc), and its model.
// `rift sim --with outages --seeds N` replays a failure.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <set>

#include "chaos/run/sim_store.h"
#include "chaos/storm/availability/model.h"
#include "chaos/storm/availability/residency.h"
#include "chaos/storm/runner.h"
#include "tests/kit/seeds.h"
#include "tests/places.h"

namespace rift::chaos::storm {
namespace {

TEST(Outages, RequestsAndHealthAgreeWithTheModel) {
  constexpr std::uint64_t many = 500;
  const std::uint64_t seeds = seed_count(many);
  std::set<std::string> reached;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunResult result = run_seed({.seed = seed, .extra = Extra::outages});
    EXPECT_TRUE(result.passed()) << "rift sim --with outages --seeds " << seed << "\n  " << result.failures.front();
    for (const auto& [mark, count] : result.marks) reached.insert(mark);
    for (const auto& [fault, count] : result.faults) reached.insert(fault);
  }
  EXPECT_THAT(reached, testing::IsSupersetOf({"sim.must_be_served", "sim.must_be_refused"}));
  if (seeds < many) return;
  EXPECT_THAT(reached, testing::IsSupersetOf({"disk_hangs", "disk_full", "one_way_cut", "add_done", "member_removed",
                                              "replace_done", "recover_done", "rebalance_done", "label_done",
                                              "rolling_restart_done", "backup_done", "leader_stopped_at_home"}));
}

TEST(Outages, ARegionWithoutReplicasStoresNothing) {
  constexpr std::uint64_t many = 100;
  const std::uint64_t seeds = seed_count(many);
  std::set<std::string> reached;
  for (std::uint64_t seed = 1; seed <= (seeds < many ? seeds / 2 : seeds); ++seed) {
    const RunResult result = run_seed({.seed = seed, .extra = Extra::residency});
    EXPECT_TRUE(result.passed()) << "rift sim --with residency --seeds " << seed << "\n  " << result.failures.front();
    for (const auto& [fault, count] : result.faults) reached.insert(fault);
  }
  if (seeds < many) return;
  EXPECT_THAT(reached, testing::IsSupersetOf({"relocate_done", "recover_done", "member_removed"}));
}

// Each partition has two of the three nodes in us, so the third can be its fallback replica.
TEST(Outages, ASloppyQuorumTakesNoFallbackFromARegionWithoutReplicas) {
  sim::World world(1);
  sim::Cluster::Options options;
  options.nodes = 9;
  options.network.geography = fault::three_continents(options.nodes);
  sim::Cluster cluster(world, options);
  MUST(cluster.found());
  MUST(cluster.create_keyspace(
      {.name = "carts", .mode = Mode::ap, .partitions = 8, .sloppy = true, .region_copies = {{"us", 2}}}));
  world.run_for(std::chrono::seconds(3));
  cluster.node(NodeId(1)).crash(sim::SimDisk::Crash::kill);
  world.run_for(std::chrono::seconds(3));
  run::SimStore store(cluster, {.retry = false}, Time());
  std::uint32_t done = 0;
  for (std::uint32_t i = 1; i <= 40; ++i) {
    caller::Operation put{.keyspace = "carts", .verb = Verb::put, .key = Bytes(std::to_string(i))};
    put.level = Level::majority;
    store.submit({.client = i, .node = NodeId(2 + i % 8), .request = put},
                 [&](const Response& response, Time) { done += response.outcome == Outcome::done ? 1 : 0; });
  }
  world.run_for(std::chrono::seconds(3));
  EXPECT_EQ(done, 40U);
  const auto kept = Residency(cluster).check(*cluster.catalog());
  EXPECT_TRUE(kept) << kept.error().detail;
}

model::Nodes nodes_from(std::uint32_t first, std::uint32_t last) {
  model::Nodes nodes;
  for (std::uint32_t n = first; n <= last; ++n) nodes.emplace_back(n);
  return nodes;
}

// The table's columns. Its client is at n1, and each three nodes are a region.
std::vector<model::Faults> failures_of_the_table(NodeId neighbour) {
  model::Faults none;
  for (const NodeId node : nodes_from(1, 9)) none.regions[node] = std::to_string((node.value() - 1) / 3);
  std::vector<model::Faults> failures(4, none);
  failures[0].down = {neighbour};
  for (const NodeId node : nodes_from(7, 9)) failures[1].down.insert(node);
  for (const NodeId near : nodes_from(1, 3)) {
    for (const NodeId far : nodes_from(4, 9)) failures[2].cuts.emplace(near, far);
  }
  for (const NodeId other : nodes_from(2, 9)) failures[3].cuts.emplace(NodeId(1), other);
  return failures;
}

std::string row_of(Mode mode, Level level) {
  const model::Replicas replicas{
      .mode = mode, .present = mode == Mode::ap ? nodes_from(1, 9) : model::Nodes{NodeId(1), NodeId(4), NodeId(7)}};
  std::string name(to_string(level));
  for (char& letter : name) letter = static_cast<char>(std::toupper(letter));
  std::string row =
      "| " + std::string(to_string(mode)) + ", " + name + (level == Level::any ? " (only writes) |" : " |");
  for (const model::Faults& faults : failures_of_the_table(replicas.present[1])) {
    const auto works = [&](model::Access access) {
      const model::Duty duty = duty_of(faults, replicas, {NodeId(1), level, access});
      EXPECT_NE(duty, model::Duty::may) << row;
      return duty == model::Duty::must;
    };
    row += works(model::Access::put) ? " yes |" : works(model::Access::read) ? " only reads |" : " no |";
  }
  return row + "\n";
}

TEST(Outages, TheManualShowsTheTableOfTheModel) {
  std::string table;
  for (const Level level : {Level::one, Level::majority, Level::all}) table += row_of(Mode::cp, level);
  for (const Level level :
       {Level::any, Level::one, Level::local_majority, Level::majority, Level::each_majority, Level::all})
    table += row_of(Mode::ap, level);
  std::ifstream page(places::source_dir() + "/docs/reference/consistency.md");
  EXPECT_THAT(std::string(std::istreambuf_iterator<char>(page), {}), testing::HasSubstr(table));
}

}  // namespace
}  // namespace rift::chaos::storm
