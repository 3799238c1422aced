// Checks that each read saw the writes that it was promised, where the keyspace as a whole promises
// no order. A cp read with a maximum staleness must see every write that was acknowledged more than
// that long before it began. An ap read must see every earlier acknowledged write whose level
// overlaps its own. A read sees a write if it returns its version or a newer one; a merged value
// must contain the write. Takes O(n log n). Pure functions, called after a run.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/fault/geography.h"

namespace rift::chaos::check {

struct VisibilityReport {
  std::uint64_t judged = 0;              // reads that had to see at least one write
  std::vector<std::uint64_t> missed{};   // operation indexes of those that did not, ascending
  std::vector<std::uint64_t> witness{};  // a missed write, and the first of those reads
  std::string reason{};                  // one sentence about the witness
};

inline bool is_bounded_read(const Operation& op) { return op.kind == Kind::read && op.max_staleness > Duration(); }

// Compares revisions, and the values of registers that have none.
VisibilityReport check_bounded_reads(std::span<const Operation> operations, std::string_view keyspace);

using RegionsByNode = std::map<NodeId, std::string>;
// Also covers the nodes in `operations` that joined later.
RegionsByNode regions_by_node(const fault::Geography& geography, std::span<const Operation> operations);

// What is known about an ap keyspace. It must not be sloppy, and no fault may have taken writes
// that it had acknowledged before a sync.
struct OverlapRules {
  // The levels of operations that name none. If unspecified, those operations are not judged.
  Level read_level = Level::unspecified;
  Level write_level = Level::unspecified;
  bool merges = false;  // it holds sets, counters or siblings
  // No replica moved or lost data, so ONE overlaps ALL.
  bool are_replicas_fixed = false;
  // What LOCAL_MAJORITY promises: itself if each region always had two replicas or more, MAJORITY
  // in a cluster without regions, and otherwise ONE.
  Level local_counts_as = Level::one;
  RegionsByNode regions{};
};

// Leaves out degraded answers, and those without a version.
VisibilityReport check_overlaps(std::span<const Operation> operations, std::string_view keyspace,
                                const OverlapRules& rules);

}  // namespace rift::chaos::check
