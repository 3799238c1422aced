#include "chaos/fault/sides.h"

#include <algorithm>
#include <set>

namespace rift::chaos::fault {
namespace {

class Reach {
 public:
  explicit Reach(const Links& cut) : cut_(cut.begin(), cut.end()) {}

  std::size_t count(NodeId from, const Nodes& nodes) const {
    return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), [&](NodeId to) {
      return from == to || (!cut_.contains({from, to}) && !cut_.contains({to, from}));
    }));
  }
  // Those of `voters` that reach most of them.
  Nodes possible_leaders(const Nodes& voters) const {
    Nodes leaders = voters;
    std::erase_if(leaders, [&](NodeId node) { return count(node, voters) * 2 <= voters.size(); });
    return leaders;
  }

 private:
  std::set<Link> cut_;
};

}  // namespace

Sides sides_of(const Nodes& nodes, const Links& cut, const std::optional<NodeId>& leader) {
  const Reach reach(cut);
  const bool stays = leader && reach.count(*leader, nodes) * 2 > nodes.size();
  const Nodes leaders = stays ? Nodes{*leader} : reach.possible_leaders(nodes);
  Sides sides;
  for (const NodeId node : nodes) (reach.count(node, leaders) > 0 ? sides.majority : sides.minority).push_back(node);
  return sides;
}

Nodes without_quorum(const Nodes& nodes, const Nodes& owners, const Links& cut) {
  const Reach reach(cut);
  const Nodes leaders = reach.possible_leaders(owners);
  Nodes without = nodes;
  std::erase_if(without, [&](NodeId node) { return reach.count(node, leaders) > 0; });
  return without;
}

}  // namespace rift::chaos::fault
