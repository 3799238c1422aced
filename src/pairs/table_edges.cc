#include "pairs/table_edges.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "base/printable.h"
#include "base/text.h"
#include "pairs/csv_row.h"

namespace rift::pairs {
namespace {

constexpr std::size_t shown_cell_bytes = 40;
constexpr std::uint64_t telling_rows_min = 3;
constexpr std::array column_words = {"amount", "code", "count", "country", "description", "email", "id",    "item",
                                     "label",  "name", "price", "product", "quantity",    "sku",   "title", "user"};
constexpr std::array total_words = {"total", "totals", "grand total", "subtotal", "sum", "summe", "gesamt"};

bool is_among_words(const auto& words, std::string_view cell) {
  if (cell.ends_with(':')) cell.remove_suffix(1);
  return std::ranges::count(words, ascii_lower(trimmed(cell))) > 0;
}

std::optional<double> number_in_cell(std::string_view cell) {
  double number = 0;
  const auto [end, error] = std::from_chars(cell.begin(), cell.end(), number);
  return error == std::errc() && end == cell.end() ? std::optional(number) : std::nullopt;
}

}  // namespace

TableEdges::Doubt TableEdges::Row::doubt(bool is_likely) const {
  return {.is_likely = is_likely,
          .line = line,
          .row = fmt::format("'{}', '{}'", printable(key, shown_cell_bytes), printable(value, shown_cell_bytes))};
}

void TableEdges::add(const Pair& pair, std::uint64_t line) {
  last_ = {.line = line,
           .key = pair.key.substr(0, 2 * shown_cell_bytes),
           .value = pair.value.substr(0, 2 * shown_cell_bytes),
           .number = number_in_cell(trimmed(pair.value))};
  if (rows_++ == 0) first_ = last_;
  if (is_among_words(total_words, last_.key)) named_total_ = last_;
  if (last_.number) ++numbers_;
  if (pair.value.empty()) ++empty_values_;
  sum_ += last_.number.value_or(0);
}

std::optional<TableEdges::Doubt> TableEdges::header() const {
  if (rows_ == 0) return std::nullopt;
  const bool is_only_text = !first_.number && numbers_ == rows_ - 1;
  const bool is_only_empty = first_.value.empty() && empty_values_ == 1;
  const bool has_names = is_among_words(column_words, first_.key) && is_among_words(column_words, first_.value);
  return first_.doubt(has_names || (rows_ >= telling_rows_min && (is_only_text || is_only_empty)));
}

std::optional<TableEdges::Doubt> TableEdges::total() const {
  const Row& row = named_total_ ? *named_total_ : last_;
  const bool is_sum = row.number && sum_ != 0 && std::abs(sum_ - 2 * *row.number) <= std::abs(sum_) * 1e-9;
  // Among three rows, a sum is often chance: 1, 2, 3.
  if (!named_total_ && (!is_sum || rows_ <= telling_rows_min)) return std::nullopt;
  return row.doubt(named_total_ && is_sum);
}

}  // namespace rift::pairs
