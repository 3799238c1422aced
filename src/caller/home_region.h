// The region of a client, and the members that are in it. No I/O; used by Caller.
//
// An unnamed region is that of the node which gave the first map. It does not follow later maps:
// reads at LOCAL_MAJORITY see the client's writes only while it stays in one region. But it
// changes once the cluster has given up that whole region.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "topology/catalog.h"

namespace rift::caller {

// Fails if the cluster has regions, and `name` is neither empty nor one of them.
Result<void> check_region(const topology::Catalog& catalog, const std::string& name);

class HomeRegion {
 public:
  explicit HomeRegion(std::string name) : is_named_(!name.empty()), name_(std::move(name)) {}

  // `source` is the node that has just returned a map; 0 if it is unknown.
  void observe(const topology::Catalog& newest, NodeId source);

  // Whether both the client and the cluster have a region.
  bool is_in_effect() const { return is_in_effect_; }
  const std::string& name() const { return name_; }
  const std::vector<NodeId>& members() const { return members_; }
  // These two keep the order of the nodes otherwise.
  std::vector<NodeId> among(const std::vector<NodeId>& nodes) const;
  void put_first(std::vector<NodeId>& nodes) const;

 private:
  bool is_named_;
  std::string name_;
  NodeId first_source_;  // the cluster may get its regions later
  bool is_in_effect_ = false;
  std::vector<NodeId> members_;  // empty unless it is in effect
};

}  // namespace rift::caller
