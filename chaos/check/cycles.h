// Finds and names the cycles in a graph of transactions. Internal to chaos/check.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "chaos/check/isolation.h"

namespace rift::chaos::check {

struct Arc {
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  Dependency dependency = Dependency::ww;
  const std::string* key = nullptr;
  const std::string* element = nullptr;  // wr: appended by `from`; ww and rw: by `to`
};

// The first nodes are the transactions. The others are hubs: a hub stands for an rw arc from each
// of its predecessors to each of its successors, so that these take linear space.
struct TxnGraph {
  std::vector<const Operation*> transactions;
  std::uint32_t hubs = 0;
  std::vector<Arc> arcs;  // none for real time: the operations have their times
};

// Returns the shortest cycle found of each kind, without hubs. It has a cycle that `promised`
// forbids if the graph has one. The search for further kinds and shorter cycles is limited to a
// multiple of the graph's size.
std::map<AnomalyKind, std::vector<Arc>> find_cycles(TxnGraph graph, Isolation promised);

}  // namespace rift::chaos::check
