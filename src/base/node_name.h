// Reads the name of a node.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace rift {

std::optional<NodeId> parse_node_name(std::string_view text);  // "n3"
// As a user may type it: "n3" or "3".
Result<NodeId> parse_node(const std::string& text);

}  // namespace rift
