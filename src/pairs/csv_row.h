// Parses one row of a CSV file by RFC 4180. Blanks are part of a cell, and a quoted cell may
// continue on the next line. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace rift::pairs {

using Cells = std::vector<std::string>;

class CsvRow {
 public:
  explicit CsvRow(char separator) : separator_(separator) {}

  // Adds a line and the line break after it. Returns true if the row is complete: then only take()
  // may follow. Returns false if a quote is still open: add the next line, too.
  Result<bool> add(std::string_view text, std::string_view line_break);
  Cells take() && { return std::move(cells_); }

 private:
  enum class At : std::uint8_t { begin, plain, quoted, behind_quote };  // position within a cell

  Result<void> add(char symbol);

  char separator_;
  Cells cells_{1};
  At at_ = At::begin;
};

// The separators (comma, semicolon, tab) that occur in the line outside quotes.
std::string separators_in(std::string_view line);

}  // namespace rift::pairs
