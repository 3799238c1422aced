#include "pairs/pair_table.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "base/units.h"

namespace rift::pairs {
namespace {

constexpr std::string_view separator_line = "sep=";  // first line for Excel: the separator follows

bool is_blank(std::string_view text) { return trimmed(text).empty(); }

std::string column_name(const std::string& cell) { return ascii_lower(trimmed(cell)); }

bool has_name(const Cells& cells, const char* name) {
  return std::any_of(cells.begin(), cells.end(), [&](const std::string& cell) { return column_name(cell) == name; });
}

bool is_header(const Cells& cells) { return has_name(cells, "key") && has_name(cells, "value"); }

// From 1; 0 if the text is no number.
std::size_t column_number(std::string_view text) {
  std::size_t number = 0;
  return std::from_chars(text.begin(), text.end(), number).ptr == text.end() ? number : 0;
}

// Finds the column that --key or --value has `asked` for. Without the flag it is the one that is
// called `flag`, or else the one with the `usual` number.
Result<std::size_t> find_column(const Cells& names, const std::string& flag, const std::string& asked,
                                std::size_t usual) {
  const std::string name = asked.empty() ? flag : column_name(asked);
  const auto found = std::ranges::find(names, name);
  if (std::ranges::count(names, name) > 1) return rift::fail(Code::invalid, "two columns are called " + name);
  if (found != names.end()) return static_cast<std::size_t>(found - names.begin());
  const std::size_t number = asked.empty() ? usual : column_number(asked);
  if (number >= 1 && number <= names.size()) return number - 1;
  return rift::fail(Code::invalid, fmt::format("this row has no column '{}'; set --{} to a column name or to a number "
                                               "up to {}. If the row is a title, delete it",
                                               name, flag, names.size()));
}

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
      "this line contains a stray carriage return (CR); use consistent line endings, or --exact if it is part of the "
      "value");
}

bool PairTable::has_ttl() const { return std::ranges::count(columns_, Column::ttl) > 0; }

Result<std::optional<Pair>> PairTable::next(TextFile& file) {
  while (auto cells = TRY(next_row(file))) {
    if (columns_.empty()) {
      TRY(choose_columns(file, *cells));
      first_row_ = *cells;
      if (has_header_) continue;
    } else if (!options_.is_exact && (is_header(*cells) || (has_header_ && *cells == first_row_))) {
      return file.refuse(
          "a header appears after other rows; remove it or the rows above it, or use --exact if it is data");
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
    return file.refuse("the column separator is ambiguous; add the line sep=, or sep=; at the top of the file");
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
      return file.refuse("a cell begins with a quote; use --format csv to strip quotes, or --exact to keep them");
    if (!is_last) line.remove_prefix(end + 1);
  }
  return cells;
}

Result<void> PairTable::choose_columns(const TextFile& file, const Cells& first) {
  const PairLayout& layout = options_.layout;
  const auto is_name = [](const std::string& asked) { return !asked.empty() && column_number(asked) == 0; };
  has_header_ = layout.has_header.value_or(is_header(first) || is_name(layout.key) || is_name(layout.value));
  if (!has_header_ && !layout.has_header && !options_.is_exact && (has_name(first, "key") || has_name(first, "value")))
    return file.refuse(
        "the header must have both a 'key' and a 'value' column; use --header with --key and --value, or --no-header "
        "if this row is data");
  if (!has_header_ && layout.key.empty() && layout.value.empty()) {
    columns_ = {Column::key, Column::value};
    return {};
  }
  Cells names(first.size());
  if (has_header_) std::ranges::transform(first, names.begin(), column_name);
  std::vector<std::size_t> usual;  // the numbers of the only two columns with a name
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!names[i].empty()) usual.push_back(i + 1);
  }
  if (!has_header_) usual = {1, 2};
  if (usual.size() != 2) usual = {0, 0};
  const auto key = find_column(names, "key", layout.key, usual[0]);
  if (!key) return file.refuse(key.error().detail);
  const auto value = find_column(names, "value", layout.value, usual[*key + 1 == usual[1] ? 0 : 1]);
  if (!value) return file.refuse(value.error().detail);
  if (*key == *value) return file.refuse("key and value are the same column; specify both --key and --value");
  if (std::ranges::count(names, "ttl") > 1) return file.refuse("two columns are called ttl");
  for (std::size_t i = 0; i < names.size(); ++i) {
    const Column other = names[i] == "ttl" ? Column::ttl
                         : has_header_ && names[i].empty() && (layout.key.empty() || layout.value.empty())
                             ? Column::nameless
                             : Column::ignored;
    columns_.push_back(i == *key ? Column::key : i == *value ? Column::value : other);
    if (columns_.back() == Column::ignored)
      ignored_columns_.insert(!names[i].empty() ? std::string(trimmed(first[i])) : fmt::format("column {}", i + 1));
  }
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
      return file.refuse(
          fmt::format("column {} is neither key nor value; begin the file with a header such as key,value, or use "
                      "--key and --value",
                      i + 1));
  }
  if (!has_value)
    return file.refuse(
        "the row has no value; delete it if it is a title or a note. For KEY=VALUE lines, use --format pairs");
  return pair;
}

}  // namespace rift::pairs
