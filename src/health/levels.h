// Which replicas a consistency level needs, in a cluster with or without regions. Pure.
#pragma once

#include <string>
#include <vector>

#include "topology/catalog.h"

namespace rift::health {

// A request needs answers from `needed` of these replicas.
struct Quorum {
  std::vector<NodeId> replicas;
  std::size_t needed = 0;
  std::string region{};  // set if only the replicas of this region count

  std::size_t count_among(const std::vector<NodeId>& nodes) const;
  bool is_met_by(const std::vector<NodeId>& nodes) const { return count_among(nodes) >= needed; }
};

using Losses = std::vector<topology::LostOwner>;

// A request at `level` through a node in the region `from` needs all of these. `lost` is for a read
// of an ap partition whose replicas have yet to resync (topology::lost_owners_of()).
std::vector<Quorum> quorums_of(const topology::Catalog& map, const std::vector<NodeId>& replicas, Level level,
                               const std::string& from = {}, const Losses& lost = {});

// The default level of writes, but at least MAJORITY in cp, where a leader needs a quorum.
Level write_level_of(const topology::Keyspace& keyspace);
bool has_default_level(const topology::Keyspace& keyspace, Level level);
// Whether regions are in effect, and a default level of the keyspace counts replicas by region.
bool counts_by_region(const topology::Catalog& map, const topology::Keyspace& keyspace);

}  // namespace rift::health
