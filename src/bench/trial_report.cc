#include "bench/trial_report.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/percentile.h"

namespace rift::bench {

std::optional<std::string> too_slow(const Figure& figure, Duration p95_max) {
  if (p95_max <= Duration::zero()) return std::nullopt;
  if (figure.values.empty()) return fmt::format("{}: nothing was measured", figure.title);
  const Duration p95 = percentile(figure.values, 0.95);
  if (p95 <= p95_max) return std::nullopt;
  return fmt::format("too slow: {}: p95 is {:.1f} ms, at most {:.1f} ms are allowed", figure.title,
                     to_milliseconds(p95), to_milliseconds(p95_max));
}

double median(std::vector<double> values) {
  if (values.empty()) return 0;
  std::sort(values.begin(), values.end());
  const std::size_t half = values.size() / 2;
  return values.size() % 2 == 1 ? values[half] : (values[half - 1] + values[half]) / 2;
}

}  // namespace rift::bench
