#include "table/width.h"

#include <algorithm>

#include "base/utf8.h"

namespace rift::table {
namespace {

// Removes the first character from `text`, which must not be empty.
std::string_view take_symbol(std::string_view& text) {
  const std::string_view symbol = text.substr(0, std::max<std::size_t>(utf8_length(text), 1));
  text.remove_prefix(symbol.size());
  return symbol;
}

std::size_t width_of_symbol(std::string_view symbol) {
  if (symbol.size() == 4) return 2;
  if (symbol.size() != 3) return 1;
  const auto first = static_cast<unsigned char>(symbol[0]), second = static_cast<unsigned char>(symbol[1]);
  const bool is_wide = (first == 0xE1 && second < 0x86) || (first == 0xE2 && second >= 0xBA) ||
                       (first > 0xE2 && first < 0xED) || (first == 0xED && second < 0x9F) ||
                       (first == 0xEF && second >= 0xA4 && second < 0xBE);
  return is_wide ? 2 : 1;
}

}  // namespace

std::size_t width_of(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) width += width_of_symbol(take_symbol(text));
  return width;
}

std::string clipped(std::string_view text, std::size_t columns) {
  if (width_of(text) <= columns) return std::string(text);
  std::string out;
  for (std::size_t used = 0;;) {
    const std::string_view symbol = take_symbol(text);
    used += width_of_symbol(symbol);
    if (used >= columns) return out + "\xE2\x80\xA6";
    out += symbol;
  }
}

std::string fitted(std::string_view text, std::size_t columns) {
  const std::string shown = clipped(text, columns - 1);
  return shown + std::string(columns - width_of(shown), ' ');
}

std::string ended_line(std::string line) {
  line.erase(line.find_last_not_of(' ') + 1);
  return line + '\n';
}

std::string wrapped(std::string_view text, std::size_t columns, std::size_t indent) {
  std::string out;
  std::size_t used = 0;
  const auto break_line = [&] { out += '\n' + std::string(indent, ' '), used = indent; };
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(' '), text.size());
    std::string_view word = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const bool is_first = out.empty();
    if (!is_first && used + 1 + width_of(word) > columns) {
      break_line();
    } else if (!is_first) {
      out += ' ', ++used;
    }
    while (!word.empty()) {  // a word may be longer than a line
      const std::string_view symbol = take_symbol(word);
      if (used + width_of_symbol(symbol) > columns) break_line();
      out += symbol, used += width_of_symbol(symbol);
    }
  }
  return out;
}

}  // namespace rift::table
