// Measures and lays out printable text (base/printable.h) in the columns of a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace rift::table {

// East Asian characters and emoji take two columns.
std::size_t width_of(std::string_view text);

// Cuts a text that is wider than `columns`, and ends it with an ellipsis.
std::string clipped(std::string_view text, std::size_t columns);

// Clips the text and fills it with spaces up to `columns`. The last column stays empty, so that
// neighbours do not touch.
std::string fitted(std::string_view text, std::size_t columns);

// Replaces the spaces at the end by a line break.
std::string ended_line(std::string line);

// Breaks a text into lines of at most `columns`. All but the first begin with `indent` spaces.
std::string wrapped(std::string_view text, std::size_t columns, std::size_t indent);

}  // namespace rift::table
