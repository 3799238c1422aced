// Percentiles of measured times.
#pragma once

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/time.h"

namespace rift {

// By nearest rank; `share` is 0.99 for the p99. Returns 0 if `values` is empty.
inline Duration percentile(std::vector<Duration> values, double share) {
  if (values.empty()) return {};
  const auto rank = static_cast<std::ptrdiff_t>(std::ceil(share * static_cast<double>(values.size())));
  const auto at = values.begin() + std::clamp<std::ptrdiff_t>(rank, 1, std::ssize(values)) - 1;
  std::nth_element(values.begin(), at, values.end());
  return *at;
}

}  // namespace rift
