// Writes JSON straight into a buffer. Export and import do this for every row, where building a
// Json would cost several allocations. Pure.
#pragma once

#include <string>
#include <string_view>

namespace rift::cli {

// Appends "NAME":"BYTES", exactly as put_bytes() and Json::dump() would write that member. `name`
// must need no escaping.
void append_json_member(std::string& json, std::string_view name, std::string_view bytes);

}  // namespace rift::cli
