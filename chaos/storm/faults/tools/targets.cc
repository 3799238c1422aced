#include "chaos/storm/faults/tools/targets.h"

#include "base/node_list.h"

namespace rift::chaos::storm {

std::vector<NodeId> Targets::nodes_of(const std::string& name) {
  auto owners = cp_copies() < initial_nodes_ ? cluster_.owners(name) : std::vector<NodeId>();
  return owners.size() < 3 ? cluster_.ids() : owners;
}

// In a large cluster, half of the faults aim at the cp keyspace. Few would hit it by chance.
NodeId Targets::any_node() {
  const bool is_aimed = cp_copies() < initial_nodes_ && storm_.random().chance(0.5);
  const auto ids = is_aimed ? nodes_of(storm_.options.cp_keyspace) : cluster_.ids();
  return ids[storm_.random().below(ids.size())];
}

std::optional<std::string> Targets::new_key(NodeId id, bool is_owner) {
  constexpr int tries_max = 64;
  for (int i = 0; i < tries_max; ++i) {
    std::string key = "lonely" + std::to_string(++new_keys_);
    if (holds(cluster_.owners(storm_.options.ap_keyspace, key), id) == is_owner) return key;
  }
  return std::nullopt;
}

}  // namespace rift::chaos::storm
