// Which nodes a fault leaves able to serve: the verdict and the report show the two sides apart.
#pragma once

#include <optional>

#include "chaos/fault/fault.h"

namespace rift::chaos::fault {

struct Sides {
  Nodes majority;
  Nodes minority;
  friend bool operator==(const Sides&, const Sides&) = default;
};

// The majority side can exchange messages both ways with a leader that reaches a majority: the
// present one if it still does, else any node that could lead. Everybody is on the minority side if
// no node reaches a majority.
Sides sides_of(const Nodes& nodes, const Links& cut, const std::optional<NodeId>& leader);

// The nodes that reach no owner which reaches a majority of the owners.
Nodes without_quorum(const Nodes& nodes, const Nodes& owners, const Links& cut);

}  // namespace rift::chaos::fault
