// Variation: one argument of `rift chaos sweep --vary`. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace rift::chaos::search {

constexpr std::size_t varied_values_max = 100;

struct Variation {
  std::string name;                   // a path into the experiment file: "step.1.by"
  std::vector<std::string> values{};  // at least one; all differ
};

// Parses NAME=VALUES. Commas separate the values, or semicolons if there are any. FROM..TO stands
// for five values, and FROM..TO:STEP for as many as fit.
Result<Variation> parse_variation(std::string_view text);

// A number with an optional unit. Durations are in "ms", and bandwidths in "kbit".
struct Quantity {
  double number = 0;
  std::string unit{};
};
std::optional<Quantity> parse_quantity(std::string_view text);

}  // namespace rift::chaos::search
