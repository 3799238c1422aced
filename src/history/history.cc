#include "history/history.h"

#include <chrono>

#include <fmt/core.h>

namespace rift::history {
std::string to_string(Time time, Scale scale) {
  if (scale == Scale::time) return fmt::format("{:.3f} s", to_seconds(time.time_since_epoch()));
  return fmt::format("{} {}", scale == Scale::line ? "line" : "event",
                     time.time_since_epoch() / std::chrono::seconds(1));
}

std::string_view to_string(Kind kind) { return kind_names.at(static_cast<std::size_t>(kind)); }

std::optional<Kind> parse_kind(std::string_view text) {
  for (std::size_t i = 0; i < kind_names.size(); ++i) {
    if (text == kind_names.at(i)) return static_cast<Kind>(i);
  }
  return std::nullopt;
}

std::string_view to_string(Side side) {
  switch (side) {
    case Side::none:
      return "none";
    case Side::majority:
      return "majority";
    case Side::minority:
      return "minority";
  }
  return "invalid_side";
}

}  // namespace rift::history
