#include "cli/import_export/json_member.h"

#include <fmt/core.h>

#include "base/utf8.h"
#include "cli/common/json_parts.h"

namespace rift::cli {
namespace {

void append_json_escape(std::string& json, char c) {
  constexpr std::string_view escaped = "\"\\\b\f\n\r\t";
  constexpr std::string_view letters = "\"\\bfnrt";
  const std::size_t at = escaped.find(c);
  json += at == escaped.npos ? fmt::format("\\u{:04x}", int{c}) : std::string{'\\', letters[at]};
}

}  // namespace

void append_json_member(std::string& json, std::string_view name, std::string_view bytes) {
  if (!is_utf8(bytes)) {
    json.append("\"").append(name).append("_base64\":\"").append(base64(bytes)).append("\"");
    return;
  }
  json.append("\"").append(name).append("\":\"");
  for (const char c : bytes) {
    if (c == '"' || c == '\\' || static_cast<unsigned char>(c) < ' ') {
      append_json_escape(json, c);
    } else {
      json += c;
    }
  }
  json += '"';
}

}  // namespace rift::cli
