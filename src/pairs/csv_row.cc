#include "pairs/csv_row.h"

namespace rift::pairs {

// A CR at the end of the text belongs to the cell if a quote is open, else to the line break.
Result<bool> CsvRow::add(std::string_view text, std::string_view line_break) {
  const std::string_view final_cr = text.substr(text.size() - (text.ends_with('\r') ? 1 : 0));
  text.remove_suffix(final_cr.size());
  for (const char symbol : text) TRY(add(symbol));
  if (at_ != At::quoted) return true;
  cells_.back().append(final_cr).append(line_break);
  return false;
}

Result<void> CsvRow::add(char symbol) {
  std::string& cell = cells_.back();
  if (at_ == At::quoted) {
    if (symbol != '"') cell += symbol;
    if (symbol == '"') at_ = At::behind_quote;
  } else if (symbol == separator_) {
    cells_.emplace_back();
    at_ = At::begin;
  } else if (symbol == '"' && at_ != At::plain) {
    if (at_ == At::behind_quote) cell += symbol;  // "" inside quotes means one quote
    at_ = At::quoted;
  } else if (at_ == At::behind_quote) {
    return rift::fail(Code::invalid,
                      "unexpected text after a closing quote; write a quote inside a quoted cell as \"\"");
  } else if (symbol == '"' && cell.find_first_not_of(" \t") == std::string::npos) {
    return rift::fail(Code::invalid, "unexpected whitespace before an opening quote; remove it");
  } else if (symbol == '\r') {
    return rift::fail(Code::invalid, "unexpected carriage return (CR) outside quotes; use consistent line endings");
  } else {
    cell += symbol;
    at_ = At::plain;
  }
  return {};
}

std::string separators_in(std::string_view line) {
  enum class At : std::uint8_t { begin, plain, quoted, behind_quote } at = At::begin;
  std::string found;
  for (const char symbol : line) {
    const bool is_separator = symbol == ',' || symbol == ';' || symbol == '\t';
    if (at == At::quoted) {
      if (symbol == '"') at = At::behind_quote;
    } else if (symbol == '"' && at != At::plain) {
      at = At::quoted;
    } else {
      at = is_separator ? At::begin : At::plain;
      if (is_separator && found.find(symbol) == std::string::npos) found += symbol;
    }
  }
  return found;
}

}  // namespace rift::pairs
