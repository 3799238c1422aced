// Lays out printable text (words.h) in the columns of a terminal. Internal to chaos/report.
#pragma once

#include <string>
#include <string_view>

namespace rift::chaos::report {

// Fills the text with spaces up to `columns`, or cuts it and ends it with an ellipsis. The last
// column stays empty, so that neighbours do not touch.
std::string fitted(std::string_view text, std::size_t columns);

// Replaces the spaces at the end by a line break.
std::string ended_line(std::string line);

// Breaks a text into lines of at most `columns`. All but the first begin with `indent` spaces.
std::string wrapped(std::string_view text, std::size_t columns, std::size_t indent);

}  // namespace rift::chaos::report
