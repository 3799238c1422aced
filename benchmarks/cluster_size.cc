// What traffic, failover and a join cost in a simulated cluster of the given size, as one line of
// JSON. benchmarks/size.py runs it.
#include <algorithm>
#include <cstdlib>
#include <vector>

#include <fmt/core.h>

#include "tests/sim/sized_cluster.h"

namespace {

using namespace rift;
using chaos::sim::SizedCluster;
using Crash = chaos::sim::SimDisk::Crash;

double median_failover_ms(SizedCluster& cluster, Crash crash) {
  constexpr std::size_t rounds = 9;
  std::vector<Duration> times(rounds);
  for (std::size_t i = 0; i < rounds; ++i) times[i] = cluster.failover(crash, std::to_string(i));
  std::ranges::sort(times);
  return to_milliseconds(times[rounds / 2]);
}

void print(const std::string& name, const chaos::sim::Traffic& traffic) {
  fmt::print(R"("{0}_frames": {1:.2f}, "{0}_bytes": {2:.0f}, )", name, traffic.frames, traffic.bytes);
}

}  // namespace

int main(int argc, char** argv) {
  const auto nodes = static_cast<std::uint32_t>(argc == 2 ? std::strtoul(argv[1], nullptr, 10) : 0);
  if (nodes < 3 || nodes > limits::members_max) {
    fmt::print(stderr, "usage: cluster_size NODES, from 3 to {}\n", limits::members_max);
    return 1;
  }
  SizedCluster cluster(nodes, SizedCluster::no_repair);
  fmt::print(R"({{"nodes": {}, )", nodes);
  print("idle", SizedCluster(nodes).idle());
  for (const Mode mode : {Mode::cp, Mode::ap}) {
    for (const Verb verb : {Verb::put, Verb::get})
      print(fmt::format("{}_{}", to_string(mode), name_of(verb)), cluster.per_request(mode, verb));
  }
  fmt::print(R"("kill_ms": {:.0f}, )", median_failover_ms(cluster, Crash::kill));
  fmt::print(R"("power_loss_ms": {:.0f}, )", median_failover_ms(cluster, Crash::power_loss));
  // Three replicas need three nodes before the join.
  const auto moved = nodes > 3 ? fmt::format("{:.1f}", 100 * SizedCluster(nodes - 1).moved_by_join()) : "null";
  fmt::print(R"("moved_percent": {}}})"
             "\n",
             moved);
  return 0;
}
