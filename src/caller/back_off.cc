#include "caller/back_off.h"

#include <algorithm>

#include "base/limits.h"

namespace rift::caller {
namespace {

constexpr std::uint32_t doublings_max = 16;
// The scout keeps this pace for the time of a few elections. After that it slows down too: its wait
// grows by a fifth of the further time.
constexpr Duration scout_wait_max = std::chrono::milliseconds(100);
constexpr Duration scout_hurries_for = 3 * limits::election_timeout_max;
constexpr int scout_slowdown = 5;

Duration jittered(Duration ceiling, Rng& rng) { return rng.between(ceiling / 2, ceiling); }

}  // namespace

Time BackOff::wait(const Refused& refused, const RetryPolicy& policy, Time now, Rng& rng) {
  const Duration least =
      std::clamp<Duration>(policy.back_off_min, std::chrono::milliseconds(1), limits::request_budget_max);
  const Duration most = std::clamp(policy.back_off_max, least, limits::request_budget_max);
  const std::uint32_t doublings = std::min(std::max(refused.sent, 1U) - 1, doublings_max);
  const Duration ceiling = std::min(least * (1 << doublings), most);

  Outage& outage = outages_.try_emplace(refused.partition, Outage{.since = now, .last = now}).first->second;
  if (now - std::exchange(outage.last, now) > 2 * most) outage.since = now;  // that was another one
  const Duration late = std::max(now - outage.since - scout_hurries_for, Duration::zero());
  const Duration pace = std::max(scout_wait_max, least);
  if (!outage.scout) outage.scout = refused.operation;
  const Duration longest =
      outage.scout == refused.operation ? std::min(ceiling, pace + late / scout_slowdown) : ceiling;
  if (longest > pace) outage.sleepers[refused.operation] = now + jittered(pace, rng);
  return now + jittered(longest, rng);
}

BackOff::Woken BackOff::hear(PartitionId partition, const Response& response) {
  const auto it = outages_.find(partition);
  if (it == outages_.end()) return {};
  Outage& outage = it->second;
  const NodeId leader = response.receipt.leader;
  const bool is_new_leader = leader != NodeId() && std::exchange(outage.leader, leader) != leader;
  // One replica alone answers a read during an outage too.
  const bool is_served = response.code == Code::condition_failed ||
                         (response.outcome == Outcome::done && response.receipt.read_path != ReadPath::local);
  if (!is_served && !is_new_leader) return {};
  Woken woken(outage.sleepers.begin(), outage.sleepers.end());
  outage.sleepers.clear();
  if (is_served) outages_.erase(it);
  return woken;
}

BackOff::Woken BackOff::wake_all() {
  Woken woken;
  for (const auto& [partition, outage] : std::exchange(outages_, {}))
    woken.insert(woken.end(), outage.sleepers.begin(), outage.sleepers.end());
  return woken;
}

BackOff::Woken BackOff::forget(PartitionId partition, std::uint64_t operation) {
  const auto it = outages_.find(partition);
  if (it == outages_.end()) return {};
  Outage& outage = it->second;
  outage.sleepers.erase(operation);
  if (outage.scout != operation) return {};
  outage.scout.reset();
  if (outage.sleepers.empty()) return {};
  const auto successor = outage.sleepers.extract(outage.sleepers.begin());
  outage.scout = successor.key();
  return {{successor.key(), successor.mapped()}};
}

}  // namespace rift::caller
