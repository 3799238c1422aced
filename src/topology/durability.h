// The names of Durability and Merge, as users write them.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "topology/catalog.h"

namespace rift::topology {

std::string_view to_string(Durability durability);  // "fsync", "wal", "none"
Result<Durability> parse_durability(const std::string& text);
std::string_view to_string(Merge merge);  // "lww", "siblings", "set", "counter"
Result<Merge> parse_merge(const std::string& text);

}  // namespace rift::topology
