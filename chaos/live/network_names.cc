// Reads the names of nodes and groups in network commands.
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "chaos/live/network.h"

namespace rift::chaos::live {

Result<NodeId> parse_node(const std::string& text) {
  const std::string_view digits = text.starts_with("n") ? std::string_view(text).substr(1) : std::string_view(text);
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size() || number == 0) {
    return rift::fail(Code::invalid, fmt::format("'{}' is not a node name; use n1, n2, ...", text));
  }
  return NodeId(number);
}

Result<NodeId> parse_end(const std::string& text) { return text == "c" ? NodeId() : parse_node(text); }

Result<Groups> parse_groups(const std::string& text) {
  Groups groups;
  for (const std::string_view part : split_list(text, '/')) {
    std::vector<NodeId> group;
    for (const std::string_view name : split_list(part, ',')) {
      group.push_back(TRY(parse_end(std::string(name))));
    }
    groups.push_back(std::move(group));
  }
  return groups;
}

}  // namespace rift::chaos::live
