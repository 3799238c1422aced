#include "cli/common/json_parts.h"

#include <algorithm>
#include <string_view>

#include "base/utf8.h"

namespace rift::cli {

std::string base64(std::string_view bytes) {
  constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text;
  for (std::size_t i = 0; i < bytes.size(); i += 3) {
    std::uint32_t group = 0;
    for (std::size_t j = 0; j < 3; ++j) {
      group = group << 8U | (i + j < bytes.size() ? static_cast<unsigned char>(bytes[i + j]) : 0U);
    }
    const std::size_t letters = std::min<std::size_t>(bytes.size() - i, 3) + 1;
    for (std::size_t j = 0; j < 4; ++j) {
      text += j < letters ? alphabet[group >> (18 - 6 * j) & 63U] : '=';
    }
  }
  return text;
}

Json json_number(std::uint64_t value) { return std::to_string(value); }

Json json_moment(WallTime at) {
  if (at == WallTime()) return nullptr;
  return json_number(static_cast<std::uint64_t>(at.time_since_epoch().count()));
}

Json json_nodes(const std::vector<NodeId>& nodes) {
  return Json::array_of(nodes, [](NodeId node) { return node.value(); });
}

Json json_version(const Version& version) {
  return {{"create_revision", json_number(version.create_revision.value())},
          {"modify_revision", json_number(version.modify_revision.value())},
          {"version", json_number(version.version)},
          {"hlc", json_number(version.hlc)},
          {"dot_node", version.dot_node.value()},
          {"dot_incarnation", json_number(version.dot_incarnation)},
          {"dot_sequence", json_number(version.dot_sequence)}};
}

void put_bytes(Json& object, std::string_view name, ByteView bytes) {
  if (is_utf8(bytes)) {
    object.set(name, bytes);
  } else {
    object.set(std::string(name) + "_base64", base64(bytes));
  }
}

}  // namespace rift::cli
