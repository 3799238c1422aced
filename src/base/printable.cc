#include "base/printable.h"

#include <algorithm>

#include "base/utf8.h"

namespace rift {
namespace {

// Control characters (U+0000 to U+001F, U+007F to U+009F), and the marks that change the direction
// of the text behind them (U+202A to U+202E, U+2066 to U+2069), and U+FFFE and U+FFFF, which XML
// forbids. `symbol` is one UTF-8 character.
bool is_hidden(std::string_view symbol) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(symbol[i]); };
  if (symbol.size() == 1) return byte(0) < 0x20 || byte(0) == 0x7F;
  if (symbol.size() == 2) return byte(0) == 0xC2 && byte(1) < 0xA0;
  if (symbol == "\xEF\xBF\xBE" || symbol == "\xEF\xBF\xBF") return true;
  if (symbol.size() != 3 || byte(0) != 0xE2) return false;
  return (byte(1) == 0x80 && byte(2) >= 0xAA && byte(2) <= 0xAE) ||
         (byte(1) == 0x81 && byte(2) >= 0xA6 && byte(2) <= 0xA9);
}

}  // namespace

std::string printable(std::string_view text, std::size_t bytes_max, std::string_view replacement) {
  std::string shown;
  for (std::string_view rest = shortened(text, bytes_max); !rest.empty();) {
    const std::size_t length = utf8_length(rest);
    const std::string_view symbol = rest.substr(0, std::max<std::size_t>(length, 1));
    shown += length == 0 || is_hidden(symbol) ? replacement : symbol;
    rest.remove_prefix(symbol.size());
  }
  if (text.size() > bytes_max) shown += "\xE2\x80\xA6";
  return shown;
}

std::string_view shortened(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  // Go back to the first byte of the character that would be cut.
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  return text.substr(0, end);
}

}  // namespace rift
