#include "table/html.h"

#include <algorithm>

namespace rift::table {

Html excerpt(std::string_view text, std::size_t bytes_max) {
  constexpr std::string_view special = "&<>\"'";
  constexpr std::string_view entities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&#39;"};
  Html html;
  for (const char& byte : printable(text, bytes_max, "\xEF\xBF\xBD")) {
    const std::size_t at = special.find(byte);
    html.markup_ += at == std::string_view::npos ? std::string_view(&byte, 1) : entities[at];
  }
  return html;
}

Html excerpt_lines(std::string_view text, std::size_t bytes_max) {
  Html html;
  for (std::string_view rest = shortened(text, bytes_max); !rest.empty();) {
    std::string line(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    std::ranges::replace(line, '\t', ' ');
    std::erase(line, '\r');
    html += excerpt(line, whole) + "\n";
  }
  return text.size() > bytes_max ? html + "\xE2\x80\xA6" : html;
}

}  // namespace rift::table
