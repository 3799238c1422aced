// Counts the operations of a whole run, and names those that no checker looks at. Pure function.
#pragma once

#include <map>
#include <string>

#include "chaos/check/availability.h"

namespace rift::chaos::check {

struct Coverage {
  OutcomeCounts outcomes;
  std::uint64_t checked = 0;  // answered operations that a checker understands
  // By name: commands that no checker understands, and operations on keys without a model.
  std::map<std::string, std::uint64_t> unchecked;
};

constexpr std::size_t unchecked_names_max = 20;  // further names are counted as "others"

Coverage find_coverage(std::span<const Operation> operations, std::string_view keyspace);

}  // namespace rift::chaos::check
