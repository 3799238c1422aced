// Checks whether the copies of a keyspace agree. Reads everything that each owner holds of each
// partition, and in ap keyspaces also what fallback replicas keep for the owners, and compares
// digests. During writes, copies differ by what is in flight. Blocking; any thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "topology/catalog.h"

namespace rift::admin {

struct CopyDigest {
  std::uint64_t keys = 0;  // including deletes that are still kept
  // Covers keys, versions and values in the order of the store, which is the same on every owner.
  // In ap it leaves out tombstones: owners purge them at different times, and a delete means the
  // same as an absent key.
  std::uint64_t hash = 0;
  friend bool operator==(const CopyDigest&, const CopyDigest&) = default;
};

struct Copies {
  // By partition, the digest of each owner and next owner that answered, and of each other node
  // that keeps keys.
  std::map<PartitionId, std::map<NodeId, CopyDigest>> held;
  std::map<NodeId, std::string> silent;  // nodes that did not answer, with the reason

  std::vector<PartitionId> differing() const;  // partitions with copies that differ
  // The sum over partitions, each counted on the owner with most keys.
  std::uint64_t keys() const;
  bool agree() const { return silent.empty() && differing().empty(); }
};

// Asks the owners, the next owners and the possible fallback replicas that `catalog` names.
Copies read_copies(const topology::Catalog& catalog, const topology::Keyspace& keyspace);

}  // namespace rift::admin
