// Counts for output that scripts may read. counted() in text.h also separates the thousands.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace rift {

// "1 read", "4013 reads". Without `plural`, it appends an s.
inline std::string counted_ungrouped(std::uint64_t number, std::string_view singular, std::string_view plural = {}) {
  std::string text = std::to_string(number).append(" ");
  if (number == 1) return text.append(singular);
  return plural.empty() ? text.append(singular).append("s") : text.append(plural);
}

}  // namespace rift
