#include "base/units.h"

#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/core.h>

#include "base/parse_double.h"

namespace rift {

Result<Duration> parse_duration(const std::string& text) {
  double number = 0;
  if (text.empty()) return fail(Code::invalid, "the duration is empty: is a variable not set?");
  const auto [end, error] = parse_double(text, number);
  const std::string unit(end, text.data() + text.size());
  static const std::map<std::string, double> units = {{"us", 1e3}, {"ms", 1e6}, {"s", 1e9}, {"m", 60e9}, {"h", 3600e9}};
  const auto found = units.find(unit);
  constexpr double nanoseconds_max = 1e6 * 3600e9;  // a million hours still fit into a Duration
  if (error != std::errc() || found == units.end() || !(number >= 0 && number * found->second <= nanoseconds_max)) {
    return fail(Code::invalid, fmt::format("'{}' is not a duration; use a value such as 50ms, 1.5s, 2m or 1h", text));
  }
  return Duration(std::llround(number * found->second));
}

Result<Duration> parse_lifetime(const std::string& text) {
  const Duration time = TRY(parse_duration(text));
  if (time > Duration::zero()) return time;
  return fail(Code::invalid, text + " is too short: the duration must be greater than zero");
}

Result<std::uint64_t> parse_rate(const std::string& text) {
  double number = 0;
  const auto [end, error] = parse_double(text, number);
  const std::string unit(end, text.data() + text.size());
  const bool is_known = unit == "mbit" || unit == "kbit" || (unit.empty() && number == 0);
  if (error != std::errc() || !is_known || !(number >= 0 && number <= 1e6))
    return fail(Code::invalid, fmt::format("'{}' is not a rate; use a value such as 2mbit or 500kbit", text));
  if (number == 0) return 0;
  // A tiny limit is still one.
  return std::max<std::uint64_t>(static_cast<std::uint64_t>(number * (unit == "kbit" ? 1e3 : 1e6) / 8), 1);
}

}  // namespace rift
