#include "caller/home_region.h"

#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "topology/regions.h"

namespace rift::caller {

Result<void> check_region(const topology::Catalog& catalog, const std::string& name) {
  if (name.empty() || !topology::has_regions(catalog)) return {};
  std::set<std::string> known;
  for (const auto& [node, member] : catalog.members) {
    if (member.state != topology::MemberState::lost) known.insert(member.region);
  }
  if (known.contains(name)) return {};
  return fail(Code::invalid, fmt::format("the cluster has no region '{}'; set the client's region (RIFT_REGION) to one "
                                         "of: {}",
                                         name, fmt::join(known, ", ")));
}

void HomeRegion::observe(const topology::Catalog& newest, NodeId source) {
  if (first_source_ == NodeId()) first_source_ = source;
  members_.clear();
  is_in_effect_ = topology::has_regions(newest) && (!name_.empty() || first_source_ != NodeId());
  if (!is_in_effect_) return;
  if (!is_named_ && !check_region(newest, name_)) {
    name_.clear();
    first_source_ = source;
  }
  if (name_.empty()) name_ = topology::region_of(newest, first_source_);
  if (name_.empty()) name_ = topology::region_of(newest, source);
  for (const auto& [node, member] : newest.members) {
    if (member.state == topology::MemberState::lost) continue;
    if (name_.empty()) name_ = member.region;  // both sources have left the cluster
    if (member.region == name_) members_.push_back(node);
  }
}

std::vector<NodeId> HomeRegion::among(const std::vector<NodeId>& nodes) const {
  std::vector<NodeId> own;
  std::copy_if(nodes.begin(), nodes.end(), std::back_inserter(own),
               [this](NodeId node) { return holds(members_, node); });
  return own;
}

void HomeRegion::put_first(std::vector<NodeId>& nodes) const {
  if (!is_in_effect_) return;
  std::stable_partition(nodes.begin(), nodes.end(), [this](NodeId node) { return holds(members_, node); });
}

}  // namespace rift::caller
