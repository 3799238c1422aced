#include "cli/pair_table.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/utf8.h"
#include "cli/verbs.h"

namespace rift::cli {
namespace {

constexpr std::string_view separator_line = "sep=";  // first line for Excel: the separator follows

std::string_view trimmed(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t\r") - begin + 1);
}

bool is_blank(std::string_view text) { return trimmed(text).empty(); }

std::string column_name(const std::string& cell) { return ascii_lower(trimmed(cell)); }

bool has_name(const Cells& cells, const char* name) {
  return std::any_of(cells.begin(), cells.end(), [&](const std::string& cell) { return column_name(cell) == name; });
}

bool is_header(const Cells& cells) { return has_name(cells, "key") && has_name(cells, "value"); }

// Reads the next line of a row in which the quote of line `opened_in` is still open. `bytes` is the
// size of the row so far.
Result<TextFile::Line> next_line_of_row(TextFile& file, std::uint64_t opened_in, std::size_t bytes) {
  auto next = TRY(file.next());
  if (next && bytes <= TextFile::line_bytes_max) return std::move(*next);
  return file.refuse(fmt::format("the quote that opens in line {} is not closed", opened_in));
}

// Adds lines to the first one of a CSV file until its first cell is complete, because the first
// separator follows that cell.
Result<TextFile::Line> with_first_cell(TextFile& file, TextFile::Line line) {
  const std::uint64_t opened_in = file.lines();
  std::string last = line.text;
  while (separators_in(last).empty() && !CsvRow(',').add(last, "").value_or(true)) {
    const TextFile::Line next = TRY(next_line_of_row(file, opened_in, line.text.size()));
    line.text.append(line.end).append(next.text);
    line.end = next.end;
    last = '"' + next.text;  // this line begins inside the quotes
  }
  return line;
}

}  // namespace

Result<void> refuse_cr(const TextFile& file, std::string_view line) {
  if (line.find('\r') == std::string_view::npos) return {};
  return file.refuse(
      "a CR stands in this line, but not at the end of every line; end all in the same way, or say --exact if it "
      "belongs to the value");
}

Result<std::optional<Pair>> PairTable::next(TextFile& file) {
  while (auto cells = TRY(next_row(file))) {
    if (columns_.empty()) {
      if (is_header(*cells)) {
        TRY(read_header(file, *cells));
        continue;
      }
      columns_ = {Column::key, Column::value};
      if (!options_.is_exact && (has_name(*cells, "key") || has_name(*cells, "value")))
        return file.refuse("a header names two columns, key and value; say --exact if this is a pair");
    } else if (!options_.is_exact && is_header(*cells)) {
      return file.refuse("a header stands below other rows; take them or it away, or say --exact if it is a pair");
    }
    return std::optional(TRY(pair_of(file, std::move(*cells))));
  }
  return std::optional<Pair>();
}

Result<std::optional<Cells>> PairTable::next_row(TextFile& file) {
  while (auto line = TRY(file.next())) {
    if (is_blank(line->text)) continue;
    if (separator_ == '\0') {
      if (options_.has_quotes) line = TRY(with_first_cell(file, std::move(*line)));
      if (TRY(choose_separator(file, line->text))) continue;
    }
    Cells cells = TRY(cells_of(file, std::move(*line)));
    if (!std::all_of(cells.begin(), cells.end(), is_blank)) return std::optional(std::move(cells));
  }
  return std::optional<Cells>();
}

Result<bool> PairTable::choose_separator(const TextFile& file, const std::string& line) {
  if (!options_.has_quotes) {
    separator_ = '\t';
    return false;
  }
  if (line.starts_with(separator_line) && trimmed(line).size() <= separator_line.size() + 1 &&
      line.size() > separator_line.size()) {
    separator_ = line[separator_line.size()];
    return true;
  }
  const std::string found = separators_in(line);
  const auto makes_a_header = [&](char separator) {
    CsvRow row(separator);
    return row.add(line, "").value_or(false) && is_header(std::move(row).take());
  };
  const auto right = found.size() < 2 ? found.begin() : std::find_if(found.begin(), found.end(), makes_a_header);
  if (right == found.end() && !found.empty())
    return file.refuse("this row can be parted in two ways; write the line sep=, or sep=; above it");
  separator_ = found.empty() ? ',' : *right;
  return false;
}

Result<Cells> PairTable::cells_of(TextFile& file, TextFile::Line line) const {
  if (!options_.has_quotes) return split(file, line.text);
  CsvRow row(separator_);
  const std::uint64_t first = file.lines();
  for (std::size_t bytes = 0; true;) {
    const auto is_whole = row.add(line.text, line.end);
    if (!is_whole) return file.refuse(is_whole.error().detail);
    if (*is_whole) return std::move(row).take();
    bytes += line.text.size() + line.end.size();
    line = TRY(next_line_of_row(file, first, bytes));
  }
}

// Most programs treat a quote in TSV as an ordinary character, but spreadsheets put cells in
// quotes. So a leading quote is refused.
Result<Cells> PairTable::split(const TextFile& file, std::string_view line) const {
  if (!options_.is_exact) TRY(refuse_cr(file, line));
  Cells cells;
  for (bool is_last = false; !is_last;) {
    const std::size_t end = line.find(separator_);
    is_last = end == std::string_view::npos;
    cells.emplace_back(line.substr(0, end));
    if (cells.back().starts_with('"') && !options_.is_exact)
      return file.refuse("a cell begins with a quote; --format csv takes quotes off, --exact keeps them");
    if (!is_last) line.remove_prefix(end + 1);
  }
  return cells;
}

Result<void> PairTable::read_header(const TextFile& file, const Cells& names) {
  for (const std::string& cell : names) {
    const std::string name = column_name(cell);
    const Column column = name == "key"     ? Column::key
                          : name == "value" ? Column::value
                          : name == "ttl"   ? Column::ttl
                          : name.empty()    ? Column::nameless
                                            : Column::ignored;
    if (column < Column::ignored && std::find(columns_.begin(), columns_.end(), column) != columns_.end())
      return file.refuse(fmt::format("two columns are called {}", name));
    if (column == Column::ignored) ignored_columns_.emplace(trimmed(cell));
    columns_.push_back(column);
  }
  has_header_ = true;
  return {};
}

Result<Pair> PairTable::pair_of(const TextFile& file, Cells cells) const {
  Pair pair;
  bool has_value = false;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const Column column = i < columns_.size() ? columns_[i] : Column::nameless;
    if (column == Column::key) pair.key = std::move(cells[i]);
    if (column == Column::value) {
      pair.value = std::move(cells[i]);
      has_value = true;
    }
    if (column == Column::ttl && !is_blank(cells[i])) {
      const auto ttl = parse_lifetime(std::string(trimmed(cells[i])));
      if (!ttl) return file.refuse(ttl.error().detail);
      pair.ttl = *ttl;
    }
    if (column == Column::nameless && !is_blank(cells[i]))
      return file.refuse(fmt::format("column {} has no name; begin the file with a header such as key,value", i + 1));
  }
  if (!has_value) return file.refuse("the row has no value; KEY=VALUE lines are --format pairs");
  return pair;
}

}  // namespace rift::cli
