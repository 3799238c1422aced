// Formats numbers, times and names for the reports. Internal to chaos/report.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/check/row.h"

namespace rift::chaos::report {

std::string percent(double ratio);                // rounded down: 99.96 % is not 100 %
std::string answered(const check::Tally& tally);  // the share as percent; "-": nothing was counted
std::string in_seconds(Duration duration);        // 1.1 s; below 0.1 s: 35 ms
// Always in seconds, so that times can be compared: "0.0 s".
std::string moment(Time time);
std::string listed(const std::vector<std::string>& things);  // "a, b and c"
std::string listed(const std::vector<NodeId>& nodes);        // "n1, n2 and n3"
// How long after the heal the replicas agreed: "1.1 s", "at the end", "never" or "-".
std::string agreement(const check::Measured& measured);
// How many of the cut links blocked traffic: "11 of 12".
std::string blocking_links(const check::Row& row);
std::string_view mode_label(Mode mode);         // CP, AP
std::string mode_label(const check::Row& row);  // CP, AP, or the store
std::string node_label(NodeId node);            // "n1", "any"
// What people call a key of chaos/load: "cart:7" is "cart 7".
std::string thing(std::string_view key);
// All but the name of a node.
std::string capitalized(std::string text);

// Replaces line breaks by spaces.
std::string on_one_line(std::string text);
constexpr std::size_t settings_bytes_max = 2000;  // of a store

}  // namespace rift::chaos::report
