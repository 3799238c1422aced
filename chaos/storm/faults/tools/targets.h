// Chooses the nodes and keys at which a storm aims its faults. No key is given out twice.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/storm/faults/tools/context.h"

namespace rift::chaos::storm {

class Targets {
 public:
  explicit Targets(StormContext& storm)
      : storm_(storm), cluster_(storm.cluster), initial_nodes_(static_cast<std::uint32_t>(cluster_.nodes().size())) {}

  std::uint32_t initial_nodes() const { return initial_nodes_; }  // their ids are 1 to this number
  std::uint32_t cp_copies() const { return storm_.options.cp_copies > 0 ? storm_.options.cp_copies : initial_nodes_; }
  // All nodes. If only some hold the cp keyspace, then the owners of the keyspace `name`.
  std::vector<NodeId> nodes_of(const std::string& name);
  NodeId any_node();
  // A new key of the ap keyspace that the node owns, or does not own.
  std::optional<std::string> new_key_on(NodeId owner) { return new_key(owner, true); }
  std::optional<std::string> new_key_not_on(NodeId stranger) { return new_key(stranger, false); }

 private:
  std::optional<std::string> new_key(NodeId id, bool is_owner);

  StormContext& storm_;
  sim::Cluster& cluster_;
  std::uint32_t initial_nodes_;
  std::uint64_t new_keys_ = 0;
};

}  // namespace rift::chaos::storm
