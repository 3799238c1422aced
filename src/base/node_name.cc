#include "base/node_name.h"

#include <charconv>
#include <cstdint>

namespace rift {

std::optional<NodeId> parse_node_name(std::string_view text) {
  if (!text.starts_with('n') && !text.starts_with('N')) return std::nullopt;
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number == 0) return std::nullopt;
  return NodeId(number);
}

Result<NodeId> parse_node(const std::string& text) {
  if (const auto node = parse_node_name(text.starts_with('n') ? text : 'n' + text)) return *node;
  return fail(Code::invalid, "'" + text + "' is not a node name; use n1, n2, ...");
}

}  // namespace rift
