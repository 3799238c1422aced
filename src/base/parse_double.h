// std::from_chars for a double, which Emscripten's standard library lacks.
#pragma once

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <string>
#include <string_view>

namespace rift {

// Reads the decimal number at the start of `text`.
inline std::from_chars_result parse_double(std::string_view text, double& number) {
#ifdef __EMSCRIPTEN__
  // strtod alone would also accept spaces, a plus sign and hexadecimal numbers.
  const std::string digits(text.substr(0, text.find_first_not_of("0123456789.eE+-")));
  char* end = nullptr;
  errno = 0;
  number = std::strtod(digits.c_str(), &end);
  if (end == digits.c_str() || text.starts_with('+')) return {text.data(), std::errc::invalid_argument};
  return {text.data() + (end - digits.c_str()), errno == 0 ? std::errc() : std::errc::result_out_of_range};
#else
  return std::from_chars(text.data(), text.data() + text.size(), number);
#endif
}

}  // namespace rift
