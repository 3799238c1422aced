// Short lists of nodes, in the order of a map or configuration. Any thread.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace rift {

inline bool holds(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

// Beyond this many nodes, commands and reports summarize instead of giving each node a line.
constexpr std::size_t nodes_shown_max = 16;

// One name for each node. In a list of ten or more, a run of nodes is one item: "n1 to n32".
std::vector<std::string> short_names(const std::vector<NodeId>& nodes);
// Joins the short names: "n1, n2, n5".
std::string names_of(const std::vector<NodeId>& nodes);
// Joins all names, as a command takes them.
std::string names_of(const std::vector<NodeId>& nodes, std::string_view between);

}  // namespace rift
