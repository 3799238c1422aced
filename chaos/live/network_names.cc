// Reads the names in requests to a supervisor. They are those of experiment files, except the roles
// that need a leader or a random draw. A node may also be a bare number.
#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "chaos/fault/where.h"
#include "chaos/live/network.h"

namespace rift::chaos::live {
namespace {

// Reports write a group as "n1 n2". An empty name between commas stays, so that it is refused.
std::vector<std::string_view> names_in_group(std::string_view group) {
  std::vector<std::string_view> names;
  for (const std::string_view item : split_list(group, ',')) {
    for (const std::string_view name : split_list(item, ' ')) {
      if (!name.empty() || item.empty()) names.push_back(name);
    }
  }
  return names;
}

std::optional<fault::Selector> selector_of(const std::string& text, const fault::Geography& geography) {
  auto selector = fault::parse_selector(text, geography);
  if (!selector) selector = fault::parse_selector('n' + text, {});
  return selector ? std::optional(*selector) : std::nullopt;
}

bool has_role(const std::optional<fault::Selector>& selector, fault::Role role) {
  return selector && selector->role == role;
}

}  // namespace

Result<std::vector<NodeId>> parse_place(const std::string& text, const fault::Geography& geography) {
  const auto selector = selector_of(text, geography);
  std::string names;
  for (const fault::Region& region : geography.regions) {
    if (region.name == (has_role(selector, fault::Role::region) ? selector->region.name : text)) return region.nodes;
    names += ", " + region.name;
  }
  if (has_role(selector, fault::Role::node) || has_role(selector, fault::Role::clients))
    return std::vector{selector->node};
  return rift::fail(Code::invalid,
                    fmt::format("'{}' is {}; use n1, n2, ...{}", text,
                                geography.empty() ? "not a node name" : "neither a node nor a region", names));
}

Result<Groups> parse_groups(const std::string& text, const fault::Geography& geography, std::vector<NodeId> nodes) {
  Groups groups;
  std::optional<std::size_t> with_rest;
  for (const std::string_view part : split_list(text, '/')) {
    groups.emplace_back();
    for (const std::string_view name : names_in_group(part)) {
      if (has_role(selector_of(std::string(name), geography), fault::Role::rest)) {
        if (with_rest) return rift::fail(Code::invalid, "'rest' is named twice");
        with_rest = groups.size() - 1;
        continue;
      }
      for (const NodeId node : TRY(parse_place(std::string(name), geography))) {
        groups.back().push_back(node);
        std::erase(nodes, node);
      }
    }
  }
  if (!with_rest) return groups;
  std::ranges::copy(nodes, std::back_inserter(groups[*with_rest]));
  if (groups[*with_rest].empty()) return rift::fail(Code::invalid, "no node is left for 'rest'; name fewer nodes");
  return groups;
}

}  // namespace rift::chaos::live
