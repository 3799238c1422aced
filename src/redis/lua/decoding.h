// JSON and MessagePack for scripts. Values are flat lists of tokens here, because the library must
// have returned before Lua may raise an error.
#pragma once

#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::redis {

enum class Mark : std::uint8_t { nil, json_null, array, map, end };
using Token = std::variant<Mark, bool, double, std::string>;

Result<std::vector<Token>> decode_json(ByteView text);
// Any number of values in a row. The keys of a map must be strings.
Result<std::vector<Token>> decode_msgpack(ByteView bytes);
std::string encode_msgpack(double number);
std::string encode_msgpack(ByteView text);
// With its quotes. As in cjson, other bytes than UTF-8 pass unchanged.
std::string encode_json(ByteView text);

}  // namespace rift::redis
