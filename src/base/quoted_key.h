// Shows a user's key in a line of the log or of a status.
#pragma once

#include <string>
#include <string_view>

namespace rift {

// Quotes the key, and writes each byte that is not plain ASCII as \xNN.
inline std::string quoted_key(std::string_view key) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text = "\"";
  for (const char each : key) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte >= ' ' && byte <= '~' && each != '"' && each != '\\') {
      text += each;
    } else {
      text += {'\\', 'x', digits[byte >> 4], digits[byte & 15]};
    }
  }
  return text + '"';
}

}  // namespace rift
