// JSON elements that several verbs share: 64-bit numbers as strings, bytes, nodes and versions.
// Pure functions, except write_json(); any thread.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "kv/request.h"

namespace rift::cli {

nlohmann::ordered_json json_number(std::uint64_t value);
nlohmann::ordered_json json_moment(WallTime at);  // milliseconds since 1970; null if there is none
nlohmann::ordered_json json_nodes(const std::vector<NodeId>& nodes);
nlohmann::ordered_json json_version(const Version& version);
void write_json(const nlohmann::ordered_json& value);  // as one line on stdout
// Keys and values are bytes, but JSON strings are text: bytes that are not UTF-8 go to NAME_base64.
void put_bytes(nlohmann::ordered_json& object, const std::string& name, ByteView bytes);

}  // namespace rift::cli
