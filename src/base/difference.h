// Two long values that begin alike look equal when each is cut to the width of a column.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace rift {

// Returns `value` for a reader who compares it with `other`. If both begin with the same long text,
// "..." replaces all but the last bytes of that text.
inline std::string from_difference(std::string_view value, std::string_view other) {
  constexpr std::size_t context_bytes = 8;
  const auto differs = std::mismatch(value.begin(), value.end(), other.begin(), other.end()).first;
  const auto same = static_cast<std::size_t>(differs - value.begin());
  if (same <= 2 * context_bytes) return std::string(value);
  std::size_t from = same - context_bytes;
  const auto is_inside_character = [&] { return (static_cast<unsigned char>(value[from]) & 0xC0U) == 0x80U; };
  while (from < same && is_inside_character()) ++from;
  return "..." + std::string(value.substr(from));
}

}  // namespace rift
