#include "table/table.h"

namespace rift::table {
namespace {

// The first item, and at most `count` from `from` on.
template <class Item>
void keep(std::vector<Item>& items, std::size_t from, std::size_t count) {
  std::vector<Item> kept;
  for (std::size_t i = 0; i < items.size() && i < from + count; ++i) {
    if (i == 0 || i >= from) kept.push_back(items[i]);
  }
  items = std::move(kept);
}

}  // namespace

Table titled(std::string title, const Cells& heads) {
  Table table{.title = std::move(title)};
  for (const Cell& head : heads) table.columns.push_back({.head = head});
  return table;
}

Table on_grid(Table table, Grid grid) {
  table.is_trimmed = true;
  table.rule = grid.first + (table.columns.size() - 1) * grid.others;
  for (Column& column : table.columns) {
    column.width = (&column == table.columns.data() ? grid.first : grid.others) - column.gap;
    column.fit = Fit::clip;
  }
  return table;
}

std::vector<Table> split(const Table& table, std::size_t columns_max) {
  std::vector<Table> parts;
  for (std::size_t from = 1; from < table.columns.size(); from += columns_max) {
    Table& part = parts.emplace_back(table);
    keep(part.columns, from, columns_max);
    for (Row& row : part.rows) keep(row.cells, from, columns_max);
  }
  return parts;
}

}  // namespace rift::table
