#include "health/wording.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace rift::health {

std::string short_time(Duration time) {
  using namespace std::chrono_literals;
  if (time < 10ms) return fmt::format("{:.2g} ms", to_milliseconds(time));
  if (time < 1s) return fmt::format("{} ms", time / 1ms);
  if (time < 10s) return fmt::format("{:.2g} s", to_seconds(time));
  if (time < 2min) return fmt::format("{} s", time / 1s);
  if (time < 2h) return fmt::format("{} min", time / 1min);
  return fmt::format("{} h", time / 1h);
}

std::string short_size(std::uint64_t bytes) {
  if (bytes < 1000) return fmt::format("{} B", bytes);
  if (bytes < 1'000'000) return fmt::format("{} kB", bytes / 1000);
  return fmt::format("{:.1f} MB", static_cast<double>(bytes) / 1e6);
}

std::string short_list(const std::vector<std::string>& items, std::size_t shown_max) {
  const auto shown = std::span(items).first(std::min(items.size(), shown_max));
  const std::string rest = shown.size() < items.size() ? fmt::format(" and {} more", items.size() - shown.size()) : "";
  return fmt::format("{}{}", fmt::join(shown, ", "), rest);
}

}  // namespace rift::health
