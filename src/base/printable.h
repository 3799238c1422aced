// Makes text from outside safe to show: keys, values, file names, and the output of other programs.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace rift {

constexpr std::size_t printable_bytes_default = 400;

// Replaces what must reach no terminal and no page: control characters, marks that reverse the
// direction of the text, and bytes that are not UTF-8. After `bytes_max` bytes, it ends the text
// with an ellipsis.
std::string printable(std::string_view text, std::size_t bytes_max = printable_bytes_default,
                      std::string_view replacement = "?");

// At most the first `bytes_max` bytes. Never ends inside a UTF-8 character.
std::string_view shortened(std::string_view text, std::size_t bytes_max);

}  // namespace rift
