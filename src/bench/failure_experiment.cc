// The experiment file of each failure benchmark. Times are in seconds.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "bench/failure.h"

namespace rift::bench {
namespace {

constexpr double client_rate_max = 10'000;  // in an experiment file
constexpr std::uint32_t slow_rate = 100;
// The keys of catch-up and heal are written as fast as both limits allow.
constexpr double fill_rate_max = 5000;
constexpr double fill_bytes_per_second_max = 2.5e6;

std::string cluster_table(std::string_view title, const FailureOptions& options, double length, std::string_view keys) {
  return fmt::format(
      "title = \"{}\"\nnodes = {}\nlength = \"{:.9g}s\"\nretries = true\n\n"
      "[[keyspace]]\nname = \"bench\"\n{}\n",
      title, options.nodes, length, keys);
}

std::string span_keys(double at, double lasts) {
  return fmt::format("at = \"{:.9g}s\"\nfor = \"{:.9g}s\"\n", at, lasts);
}

std::string step_table(std::string_view action, double at, double lasts) {
  return fmt::format("\n[[step]]\n{}{}\n", span_keys(at, lasts), action);
}

// `clients` is "unpinned", or "clients" with a rate for each node. Most puts write a new key, so a
// lost one stays lost. The others and the gets share four keys, so a stale read shows. At a low
// rate, all share one key, or the gets would find nothing to check.
std::string load_table(const FailureOptions& options, std::string_view clients, double rate, double writes,
                       double new_keys = 0.95) {
  const double count = std::ceil(rate / client_rate_max);
  const bool is_slow = options.rate < slow_rate && new_keys < 1;
  return fmt::format(
      "\n[[load]]\n{} = {}\nrate = {:g}\nwrites = {:g}\nnew_keys = {}\nkeys = {}\nvalue_size = {}\n"
      "timeout = \"5s\"\n",
      clients, count, rate / count, writes, is_slow ? 0 : new_keys, is_slow ? 1 : 4, options.value_size);
}

}  // namespace

std::string experiment_file(const FailureOptions& options) {
  const std::string cp = "mode = \"cp\"";
  // Puts have a load of their own, so that they are evenly spaced and a gap is the cluster's.
  const std::string steady =
      load_table(options, "unpinned", options.rate, 1) + load_table(options, "unpinned", options.rate / 2.0, 0);
  const double fill_rate = std::min(fill_rate_max, fill_bytes_per_second_max / std::max(options.value_size, 1U));
  const double fill_time = std::max(options.writes, 1U) / fill_rate;
  const auto fill_at = [&](double at) {
    return load_table(options, "unpinned", fill_rate, 1, 1) + span_keys(at, fill_time);
  };
  const double recovery_time = 10 + fill_time / 2;
  const double cut = to_seconds(options.cut);
  switch (options.kind) {
    case Failure::failover:
      return cluster_table("failover, kill -9 of the leader", options, 6, cp) + steady +
             step_table("kill = \"leader\"", 1, 3.5);
    case Failure::rolling:
      return cluster_table("rolling restart, SIGTERM of the leader and of a follower", options, 12.5, cp) + steady +
             step_table("restart = \"leader\"", 3, 4) + step_table("restart = \"follower\"", 7.5, 4);
    case Failure::catch_up:
      // After the fill, the others have time to compact their logs.
      return cluster_table("catch-up of a restarted follower", options, 11 + fill_time + recovery_time, cp) + steady +
             fill_at(6) + step_table("kill = \"follower\"", 5, 6 + fill_time);
    case Failure::split:
      return cluster_table("availability of an ap keyspace with every node isolated", options, 2 * cut + 5,
                           "mode = \"ap\"\npartitions = 16") +
             load_table(options, "clients", 1.5 * options.rate / options.nodes, 2.0 / 3) +
             step_table("cut = \"each\"", cut, cut);
    case Failure::heal: {
      // Each of the 16 partitions has replicas on both sides of this cut.
      const double lasts = std::max(cut, fill_time + 0.5);
      return cluster_table("convergence of an ap keyspace after a network partition", options,
                           1 + lasts + recovery_time, "mode = \"ap\"\npartitions = 16\ncopies = 3") +
             fill_at(1.1) + step_table("cut = \"n2, n5 / rest\"", 1, lasts);
    }
  }
  return {};
}

}  // namespace rift::bench
