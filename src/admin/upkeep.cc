#include "admin/upkeep.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/owners.h"

namespace rift::admin {
namespace {

void add_samples(const ReplicaStatus& replica, Staleness& staleness) {
  staleness.sampled += replica[Counter::reads_sampled];
  staleness.unchecked += replica[Counter::reads_unchecked];
  staleness.stale += replica[Counter::reads_stale];
  for (std::size_t i = 0; i < staleness.by_age.size(); ++i) staleness.by_age[i] += replica[stale_ages[i].counter];
  for (std::size_t i = 0; i < staleness.by_versions.size(); ++i)
    staleness.by_versions[i] += replica[stale_versions[i].counter];
}

void add_pairings(const Group& group, NodeId node, Upkeep& upkeep) {
  const std::vector<Comparison>& comparisons = group.replicas.at(node).comparisons;
  for (const NodeId peer : group.owners) {
    if (peer == node) continue;
    const auto last = std::ranges::find(comparisons, peer, &Comparison::peer);
    upkeep.pairings.push_back({.partition = group.name,
                               .node = node,
                               .peer = peer,
                               .last = last == comparisons.end() ? std::nullopt : std::optional(*last)});
  }
}

void add_group(const Survey& survey, const Group& group, Upkeep& upkeep) {
  std::uint64_t tombstones = 0;
  std::uint64_t purged = 0;
  for (const auto& [node, replica] : group.replicas) {
    upkeep.damaged_records += replica[Counter::damaged_records];
    add_samples(replica, upkeep.staleness);
    if (!holds(group.owners, node)) continue;
    add_pairings(group, node, upkeep);
    tombstones = std::max(tombstones, replica[Counter::tombstones]);
    purged = std::max(purged, replica[Counter::purged]);
    for (const Holdup& holdup : replica.holdups) upkeep.holdups[{holdup.node, holdup.why}].insert(group.name);
  }
  upkeep.tombstones += tombstones;
  upkeep.purged += purged;
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply && holds(group.owners, node)) upkeep.silent.insert(node);
  }
}

// An owner without tombstones has no reason to advance its horizon, so it does not count.
WallTime purged_until(const Survey& survey, const std::string& keyspace) {
  std::uint64_t newest = 0;
  std::optional<std::uint64_t> oldest;
  for (const Group& group : survey.groups) {
    for (const auto& [node, replica] : group.replicas) {
      if (group.keyspace != keyspace || !holds(group.owners, node)) continue;
      const std::uint64_t horizon = replica[Counter::horizon_ms];
      newest = std::max(newest, horizon);
      if (replica[Counter::tombstones] > 0) oldest = std::min(oldest.value_or(horizon), horizon);
    }
  }
  return WallTime(WallTime::duration(static_cast<std::int64_t>(oldest.value_or(newest))));
}

// The position of the last bucket that is not empty, or 0.
template <std::size_t Size>
std::size_t last_filled(const std::array<std::uint64_t, Size>& buckets) {
  std::size_t position = Size - 1;
  while (position > 0 && buckets[position] == 0) --position;
  return position;
}

std::string worst_age(const Staleness& staleness) {
  const std::size_t bucket = last_filled(staleness.by_age);
  if (bucket + 1 == staleness.by_age.size()) return "more than " + short_time(stale_ages[bucket - 1].most);
  return "at most " + short_time(stale_ages[bucket].most);
}

std::string worst_versions(const Staleness& staleness) {
  const std::size_t bucket = last_filled(staleness.by_versions);
  if (bucket == 0) return "1 version";
  if (bucket + 1 == staleness.by_versions.size())
    return fmt::format("more than {} versions", stale_versions[bucket - 1].most);
  return fmt::format("at most {} versions", stale_versions[bucket].most);
}

}  // namespace

Staleness::Count Staleness::staler_than(Duration age) const {
  Count count;
  for (std::size_t i = 0; i < by_age.size(); ++i) {
    const Duration above = i == 0 ? Duration::zero() : stale_ages[i - 1].most;
    if (above >= age) count.least += by_age[i];
    if (stale_ages[i].most > age) count.most += by_age[i];
  }
  return count;
}

Upkeep upkeep_of(const Survey& survey, const std::string& keyspace) {
  Upkeep upkeep;
  for (const Group& group : survey.groups) {
    if (group.keyspace == keyspace) add_group(survey, group, upkeep);
  }
  upkeep.purged_until = purged_until(survey, keyspace);
  return upkeep;
}

std::string time_ago(WallTime at, WallTime now) {
  return short_time(std::max(now - at, WallTime::duration::zero())) + " ago";
}

std::string describe_comparisons(const Upkeep& upkeep, WallTime now) {
  if (upkeep.pairings.empty()) return "anti-entropy: no replicas to compare";
  const auto at = [](const Pairing& pairing) { return pairing.last ? pairing.last->at : WallTime(); };
  const Pairing& oldest = *std::ranges::min_element(upkeep.pairings, {}, at);
  std::uint64_t differed = 0;
  for (const Pairing& pairing : upkeep.pairings) differed += pairing.last ? pairing.last->keys_differed : 0;
  const std::string when = oldest.last ? "the replicas were last compared up to " + time_ago(oldest.last->at, now)
                                       : fmt::format("{} has not yet compared {} with {}", to_string(oldest.node),
                                                     oldest.partition, to_string(oldest.peer));
  if (!oldest.last && differed == 0) return "anti-entropy: " + when;
  return fmt::format("anti-entropy: {}; the last comparisons found {} differing {}", when, differed,
                     differed == 1 ? "key" : "keys");
}

std::string describe(const Staleness& staleness) {
  std::string text = fmt::format("{} of {} sampled reads at ONE were stale", staleness.stale, staleness.sampled);
  if (staleness.stale > 0) text += fmt::format(", by {} and {}", worst_age(staleness), worst_versions(staleness));
  if (staleness.unchecked > 0) text += fmt::format("; {} more could not be checked", staleness.unchecked);
  return text;
}

std::string explain_holdup(const topology::Catalog& catalog, NodeId node, Holdup::Why why) {
  const std::string name = to_string(node);
  switch (why) {
    case Holdup::Why::silent:
      if (catalog.member(node) != nullptr && !topology::is_active(catalog, node)) {
        return fmt::format(
            "The node is leaving and unreachable. Start it, or give up the writes that only it has: `rift members "
            "recover --lost {}`",
            name);
      }
      return fmt::format(
          "The node is unreachable, or runs an earlier release. Start or upgrade it. If its data is lost: `rift "
          "members replace {0}`. If it will never come back: `rift members recover --lost {0}`",
          name);
    case Holdup::Why::other_map:
      return "The node has a different cluster map version, and must reconnect to synchronize it; `rift status` shows "
             "which nodes it can "
             "reach";
    case Holdup::Why::keeps_writes:
      return "The node has pending hints, which it delivers once all replicas are reachable; see `rift hints`";
    case Holdup::Why::clock:
      return "The node's clock is behind, so a new write could get an older timestamp. Correct its clock";
    case Holdup::Why::comparing:
      return "The node is still fetching data from the other replicas; a higher node.repair_rate speeds up "
             "anti-entropy. If it has corrupt records, see `rift doctor`";
  }
  return "The reason is unknown to this version of rift; upgrade it";
}

}  // namespace rift::admin
