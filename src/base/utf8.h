// UTF-8 as defined by RFC 3629: without overlong forms and surrogates.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace rift {

// Length of the valid character at the front of `text`, or 0 if there is none. `text` must not be
// empty.
std::size_t utf8_length(std::string_view text);
bool is_utf8(std::string_view text);

}  // namespace rift
