// The upkeep of an ap keyspace, summed from the reports of its owners: comparisons, tombstones,
// damaged records and the staleness of reads. Totals count from the start of each node. Pure; any
// thread.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/members.h"
#include "health/wording.h"

namespace rift::admin {

// The sampled reads at ONE.
struct Staleness {
  std::uint64_t sampled = 0;
  std::uint64_t unchecked = 0;  // further samples, for which an owner has not answered
  std::uint64_t stale = 0;
  std::array<std::uint64_t, std::size(stale_ages)> by_age{};
  std::array<std::uint64_t, std::size(stale_versions)> by_versions{};

  // The number of samples that were staler than `age`. It is a range if `age` lies inside a bucket.
  struct Count {
    std::uint64_t least = 0;
    std::uint64_t most = 0;
    friend bool operator==(const Count&, const Count&) = default;
  };
  Count staler_than(Duration age) const;
};

// One owner and another one with which it compares a partition.
struct Pairing {
  std::string partition;  // "carts/3"
  NodeId node;
  NodeId peer;
  std::optional<Comparison> last;  // absent: none since the node started
};

struct Upkeep {
  std::vector<Pairing> pairings;  // of the owners that answer
  std::uint64_t tombstones = 0;   // each partition is counted on the owner that has most
  std::uint64_t purged = 0;       // likewise
  // No owner that answers keeps an older tombstone. 0: one of them has purged nothing yet.
  WallTime purged_until{};
  std::map<std::pair<NodeId, Holdup::Why>, std::set<std::string>> holdups;  // with the partitions
  std::set<NodeId> silent;                                                  // owners
  std::uint64_t damaged_records = 0;
  Staleness staleness;
};

Upkeep upkeep_of(const Survey& survey, const std::string& keyspace);

using health::short_time;
// Returns "3.2 s ago". `at` may be slightly after `now`, because clocks differ.
std::string time_ago(WallTime at, WallTime now);
// One short line each, for `rift status`.
std::string describe_comparisons(const Upkeep& upkeep, WallTime now);
std::string describe(const Staleness& staleness);
// Says why `node` holds up the purge, and what to do about it.
std::string explain_holdup(const topology::Catalog& catalog, NodeId node, Holdup::Why why);

}  // namespace rift::admin
