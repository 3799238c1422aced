#include "base/node_list.h"

namespace rift {

std::vector<std::string> short_names(const std::vector<NodeId>& nodes) {
  constexpr std::size_t long_list_min = 10;
  constexpr std::size_t run_min = 3;
  std::vector<std::string> names;
  for (std::size_t first = 0; first < nodes.size();) {
    std::size_t end = first + 1;
    while (end < nodes.size() && nodes[end].value() == nodes[end - 1].value() + 1) ++end;
    const bool is_run = nodes.size() >= long_list_min && end - first >= run_min;
    names.push_back(to_string(nodes[first]) + (is_run ? " to " + to_string(nodes[end - 1]) : ""));
    first = is_run ? end : first + 1;
  }
  return names;
}

std::string names_of(const std::vector<NodeId>& nodes) {
  std::string names;
  for (const std::string& name : short_names(nodes)) names += (names.empty() ? "" : ", ") + name;
  return names;
}

std::string names_of(const std::vector<NodeId>& nodes, std::string_view between) {
  std::string names;
  for (const NodeId node : nodes) {
    if (!names.empty()) names += between;
    names += to_string(node);
  }
  return names;
}

}  // namespace rift
