// The first column of a table of members: the node, and its region if any member has one.
#pragma once

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "topology/catalog.h"

namespace rift::cli {

class NodeColumn {
 public:
  explicit NodeColumn(const topology::Catalog& map) {
    for (const auto& [node, member] : map.members) {
      if (!member.region.empty()) region_width_ = std::max({region_width_, member.region.size(), width_min});
    }
  }

  std::string cell(std::string_view node, std::string_view region) const {
    if (region_width_ == 0) return fmt::format("{:<{}}", node, width_min);
    return fmt::format("{:<{}} {:<{}} ", node, width_min, region, region_width_);
  }
  std::string cell(const topology::Member& member) const {
    return cell(to_string(member.node), member.region.empty() ? "-" : member.region);
  }

 private:
  static constexpr std::size_t width_min = 6;
  std::size_t region_width_ = 0;
};

}  // namespace rift::cli
