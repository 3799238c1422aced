// How many owners a level needs, and which nodes have acknowledged one write. A repeated
// acknowledgement counts once, and one from a node that is not in the list never. met() counts
// every node in the list. So the caller adds fallback replicas, after the owners, only at level
// ANY or in a sloppy keyspace. Values; used by the parts of one ap replica.
#pragma once

#include <bit>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/outcome.h"

namespace rift::ap {

// Never empty. Placement::counted_nodes() returns fallback replicas in it too, after the owners.
using Owners = std::shared_ptr<const std::vector<NodeId>>;

// Takes all copies for one region; see Placement::needed().
std::size_t owners_needed(Level level, std::size_t copies);
// The highest level that `owners` acknowledgements reach; Level::unspecified if there are none.
Level level_reached(std::size_t owners, std::size_t copies);

class PutQuorum {
 public:
  // `nodes`: first the owners, `copies` of them, then fallback replicas.
  PutQuorum(Owners nodes, std::size_t copies, std::size_t needed)
      : nodes_(std::move(nodes)), copies_(copies), needed_(needed) {}
  PutQuorum(const Owners& owners, std::size_t needed) : PutQuorum(owners, owners->size(), needed) {}

  void acknowledge(NodeId node) { acknowledged_ |= bit(node); }
  // `node` has refused the copy and will not acknowledge it.
  void reject(NodeId node) { rejected_ |= bit(node); }

  bool met() const { return count() >= needed_; }
  bool impossible() const;  // too many nodes have refused
  bool has(NodeId node) const { return (acknowledged_ & bit(node)) != 0; }
  bool may_have(NodeId node) const { return has(node) || (rejected_ & bit(node)) == 0; }
  std::size_t count() const { return static_cast<std::size_t>(std::popcount(acknowledged_)); }
  std::size_t needed() const { return needed_; }
  const std::vector<NodeId>& nodes() const { return *nodes_; }
  void add_fallback(NodeId node);
  std::vector<NodeId> acknowledged() const;
  std::vector<NodeId> stand_ins() const;  // the fallback replicas among acknowledged()
  // `counts_all`: fallback replicas count like owners (sloppy). Otherwise they count only if no
  // owner has acknowledged: then the level is ANY.
  Level reached(bool counts_all) const;

 private:
  static_assert(limits::members_max <= 64);
  std::uint64_t bit(NodeId node) const;  // 0: not in nodes_

  Owners nodes_;
  std::size_t copies_;
  std::size_t needed_;
  std::uint64_t acknowledged_ = 0;  // one bit per node, in the order of nodes_
  std::uint64_t rejected_ = 0;
};

}  // namespace rift::ap
