// Reads the pairs of a table that a spreadsheet or a program has saved: CSV, or TSV without quotes.
// A header names the columns. Without a header there are two columns, key and value.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/text_file.h"
#include "pairs/csv_row.h"
#include "pairs/pair.h"

namespace rift::pairs {

// Refuses a line that contains a CR, which may belong to the value or to the line end. For formats
// in which the value ends with the line.
Result<void> refuse_cr(const TextFile& file, std::string_view line);

class PairTable {
 public:
  struct Options {
    bool has_quotes = true;  // false: TSV
    bool is_exact = false;   // accept what is a mistake in most files
    PairLayout layout{};
  };
  explicit PairTable(Options options) : options_(std::move(options)) {}

  // The next pair, or nothing after the last one. Only this object may read from `file`.
  Result<std::optional<Pair>> next(TextFile& file);

  bool has_header() const { return has_header_; }
  const std::set<std::string>& ignored_columns() const { return ignored_columns_; }
  bool has_ttl() const;

 private:
  enum class Column : std::uint8_t { key, value, ttl, ignored, nameless };

  Result<std::optional<Cells>> next_row(TextFile& file);
  // `line` holds the first cell and the separator after it. Returns true if it only names the
  // separator, as Excel's "sep=;" does.
  Result<bool> choose_separator(const TextFile& file, const std::string& line);
  Result<Cells> cells_of(TextFile& file, TextFile::Line line) const;
  Result<Cells> split(const TextFile& file, std::string_view line) const;
  Result<void> choose_columns(const TextFile& file, const Cells& first);
  Result<Pair> pair_of(const TextFile& file, Cells cells) const;

  Options options_;
  char separator_ = '\0';        // '\0': not known yet
  std::vector<Column> columns_;  // empty before the first row
  Cells first_row_;
  bool has_header_ = false;
  std::set<std::string> ignored_columns_;
};

}  // namespace rift::pairs
