// Builds a Geography from what a user has written, in an experiment file or on the command line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/fault/geography.h"

namespace rift::chaos::experiment {

// Refuses a name that is taken, also by a node or a role, and a node that has a region already.
Result<void> add_region(fault::Geography& geography, fault::Region region);
// The lowest numbers that no region lists.
std::vector<NodeId> unplaced_nodes(const fault::Geography& geography, std::uint32_t count);
std::uint32_t count_nodes(const fault::Geography& geography);

using RegionPair = std::pair<std::string, std::string>;
Result<void> add_round_trip(fault::Geography& geography, const RegionPair& ends, Duration time);
std::vector<RegionPair> pairs_without_round_trip(const fault::Geography& geography);

// The options of `rift cluster up`.
struct RegionOptions {
  std::string regions{};  // "us,eu" or "us=3,eu=2"
  // "us.eu=90ms", or "90ms" for all other pairs. Those of fault::three_continents() are known.
  std::vector<std::string> round_trips{};
  // Regions without a count share the nodes that the others leave. Nothing: each of them has three.
  std::optional<std::uint32_t> nodes{};
};
Result<fault::Geography> parse_regions(const RegionOptions& options);

std::string describe_regions(const fault::Geography& geography);      // "us: n1 n2; eu: n3"
std::string describe_round_trips(const fault::Geography& geography);  // "us.eu 90 ms, ..."

}  // namespace rift::chaos::experiment
