// Creates and drops keyspaces during a storm. Each keyspace has one change at a time. Whatever was
// begun is completed, even after the storm.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

class KeyspaceChanges {
 public:
  explicit KeyspaceChanges(Toolbox& tools) : tools_(tools), cluster_(tools.cluster) {}

  // Creates the temporary keyspace, or drops it if it exists.
  void toggle_temporary();
  // Only with Extra::rebirths. Returns false if the state of the cluster does not allow it.
  bool recreate();

 private:
  void cut_off(std::span<const NodeId> members);
  void create(const topology::KeyspaceSpec& spec, std::function<void()> then);
  void drop(const std::string& name, std::function<void()> then);

  Toolbox& tools_;
  sim::Cluster& cluster_;
  std::uint64_t temporary_keyspaces_ = 0;  // created so far
  bool has_temporary_ = false;
  bool is_temporary_changing_ = false;
  bool is_recreating_ = false;
};

}  // namespace rift::chaos::storm
