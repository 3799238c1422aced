// Durations and rates as people write them.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace rift {

// Accepts "50ms", "1.5s" or "2m", but not a number without a unit.
Result<Duration> parse_duration(const std::string& text);
// Like parse_duration(), but refuses 0. As the time to live of a key, 0 would mean that it never
// expires.
Result<Duration> parse_lifetime(const std::string& text);
// "2mbit" or "500kbit" in bytes per second; "0" means no limit.
Result<std::uint64_t> parse_rate(const std::string& text);

}  // namespace rift
