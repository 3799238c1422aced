// JSON elements that several verbs share: 64-bit numbers as strings, bytes, nodes and versions.
// Pure functions; any thread.
#pragma once

#include <string>
#include <vector>

#include "cli/command/json.h"
#include "kv/request.h"

namespace rift::cli {

Json json_number(std::uint64_t value);
Json json_moment(WallTime at);  // milliseconds since 1970; null if there is none
Json json_nodes(const std::vector<NodeId>& nodes);
Json json_version(const Version& version);
// Keys and values are bytes, but JSON strings are text: bytes that are not UTF-8 go to NAME_base64.
void put_bytes(Json& object, std::string_view name, ByteView bytes);
std::string base64(std::string_view bytes);

}  // namespace rift::cli
