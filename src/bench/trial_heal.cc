// The heal trial: an ap keyspace is split while many keys are written, then healed.
#include <algorithm>

#include <fmt/format.h>

#include "bench/pace.h"
#include "bench/split_nodes.h"
#include "bench/trial_load.h"
#include "bench/trial_run.h"
#include "bench/trial_split.h"

namespace rift::bench {
namespace {

constexpr Duration heal_limit = std::chrono::minutes(5);
const chaos::live::Groups sides{{NodeId(1), NodeId(2)}, {NodeId(3), NodeId(4), NodeId(5)}};

bool has_owners_on_both_sides(const topology::Partition& partition) {
  const auto side_of = [](NodeId node) { return node <= NodeId(2); };  // as in `sides`
  return std::any_of(partition.owners.begin(), partition.owners.end(),
                     [&](NodeId owner) { return side_of(owner) != side_of(partition.owners.front()); });
}

// How many keys to write so that about `keys` of them have owners on both sides.
std::uint64_t keys_to_write(const SplitNodes& nodes, std::uint32_t keys) {
  const auto& partitions = nodes.placement().partitions;
  const auto parted =
      static_cast<std::uint64_t>(std::count_if(partitions.begin(), partitions.end(), has_owners_on_both_sides));
  return keys * partitions.size() / std::max<std::uint64_t>(parted, 1) + 1;
}

struct HealRound {
  Duration took{};
  std::uint64_t diverged = 0;
  double cpu_seconds = 0;
  double bytes_per_key = 0;
};

// Returns the load, which knows what it has written.
Result<std::unique_ptr<TrialLoad>> write_during_split(const SplitNodes& nodes, const SplitTrialOptions& options,
                                                      std::uint32_t round) {
  auto load = TRY(TrialLoad::start({.endpoints = nodes.endpoints(),
                                    .keyspace = SplitNodes::keyspace,
                                    .prefix = fmt::format("round{}", round),
                                    .puts_per_second = fill_rate,
                                    .gets_per_second = 0,
                                    .value_size = options.value_size,
                                    .in_flight_max = fill_in_flight}));
  const std::uint64_t wanted = keys_to_write(nodes, options.keys);
  for (const Time limit = TrialLoad::now() + fill_limit; load->acknowledged() < wanted;) {
    if (TrialLoad::now() > limit) return fail(Code::timeout, "timed out writing data during the network partition");
    rest(std::chrono::milliseconds(10));
  }
  load->stop();
  return load;
}

// The number of keys, of this round and all before, that have owners on both sides.
std::uint64_t count_parted(const SplitNodes& nodes, const admin::Copies& copies) {
  std::uint64_t keys = 0;
  for (const topology::Partition& partition : nodes.placement().partitions)
    keys += has_owners_on_both_sides(partition) ? copies.held.at(partition.id).begin()->second.keys : 0;
  return keys;
}

Result<HealRound> split_and_heal(SplitNodes& nodes, const SplitTrialOptions& options, std::uint32_t number,
                                 std::uint64_t parted_before, TrialVerdict& verdict) {
  const Time since = TrialLoad::now();
  TRY(nodes.cut(sides));
  const auto written = TRY(write_during_split(nodes, options, number));
  if (const Duration left = since + options.cut - TrialLoad::now(); left > Duration::zero()) rest(left);
  const auto before = TRY(nodes.usage());
  const Time healed = TrialLoad::now();
  TRY(nodes.heal());
  TRY(nodes.wait_until_delivered(heal_limit));
  HealRound round{.took = TrialLoad::now() - healed};
  const auto after = TRY(nodes.usage());
  const auto copies = TRY(nodes.compare());
  if (const auto differing = copies.differing(); !differing.empty()) {
    verdict.lost += differing.size();
    verdict.complaints.push_back(
        fmt::format("the replicas of {} of {} partitions differ, although no hints are pending", differing.size(),
                    copies.held.size()));
  }
  TRY(judge_load(*written, verdict));
  round.diverged = count_parted(nodes, copies) - parted_before;
  round.cpu_seconds = after.cpu_seconds - before.cpu_seconds;
  round.bytes_per_key = static_cast<double>(after.bytes_between - before.bytes_between) /
                        static_cast<double>(std::max<std::uint64_t>(round.diverged, 1));
  if (options.tell) {
    options.tell(fmt::format(
        "network healed after {:.0f} s: {} keys converged in {:.0f} ms, {:.1f} CPU seconds, {:.0f} bytes per key",
        to_seconds(healed - since), round.diverged, to_milliseconds(round.took), round.cpu_seconds,
        round.bytes_per_key));
  }
  return round;
}

Result<TrialReport> heal(SplitNodes& nodes, const SplitTrialOptions& options) {
  TrialVerdict verdict;
  Figure took{.name = "converged", .title = "from heal until replicas converge", .values = {}};
  std::vector<double> cpu;
  std::vector<double> bytes;
  std::uint64_t diverged = 0;
  for (std::uint32_t i = 0; i < options.rounds; ++i) {
    const HealRound round = TRY(split_and_heal(nodes, options, i, diverged, verdict));
    took.values.push_back(round.took);
    cpu.push_back(round.cpu_seconds);
    bytes.push_back(round.bytes_per_key);
    diverged += round.diverged;
  }
  TrialReport report{.schema = "rift.bench.heal/1", .title = "convergence of an ap keyspace after a network partition"};
  report.figures = {std::move(took)};
  report.counts = {{"diverged_keys", std::to_string(diverged)}};
  report.numbers = {{"cpu_seconds", median(std::move(cpu))}, {"bytes_per_key", median(std::move(bytes))}};
  report.is_violation = verdict.lost > 0 || verdict.failed > 0;
  report.too_slow = too_slow(report.figures.front(), options.p95_max);
  report.verdict = std::move(verdict);
  return report;
}

}  // namespace

TrialResult run_heal_trial(const SplitTrialOptions& options) {
  return run_on_split_nodes({.nodes = options.nodes, .folder = options.folder, .keep = options.keep},
                            [&](SplitNodes& nodes) { return heal(nodes, options); });
}

}  // namespace rift::bench
