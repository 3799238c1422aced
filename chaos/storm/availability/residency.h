// Keyspaces with replicas per region: draws their numbers, and checks that no data strays into a
// region without replicas.
#pragma once

#include <map>
#include <set>
#include <string>

#include "chaos/sim/cluster.h"

namespace rift::chaos::storm {

// `sizes`: the nodes of each region. `home` gets a replica, unless it is empty.
topology::RegionCopies draw_shares(const std::map<std::string, std::uint32_t>& sizes, const std::string& home,
                                   Rng& random);
void place_by_region(std::vector<topology::KeyspaceSpec>& keyspaces, const sim::Cluster::Options& cluster, Rng& random);

class Residency {
 public:
  explicit Residency(sim::Cluster& cluster) : cluster_(cluster) {}

  // Under faults, a region may keep data until it has handed that over.
  Result<void> check(const topology::Catalog& map);
  // On a healed cluster whose moves have ended. It waits a while for former replicas to clean up.
  Result<void> check_at_rest(const topology::Catalog& map);

 private:
  sim::Cluster& cluster_;
  std::set<std::pair<std::string, std::string>> allowed_;  // keyspace and region, since a rest
};

}  // namespace rift::chaos::storm
