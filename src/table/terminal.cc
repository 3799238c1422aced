#include <algorithm>

#include "base/assert.h"
#include "table/table.h"
#include "table/width.h"

namespace rift::table {
namespace {

// The heads as rows. A head of one line stands in the lower row.
std::vector<Cells> head_rows(const Table& table) {
  Cells upper;
  Cells lower;
  for (const Column& column : table.columns) {
    const std::size_t end = column.head.find('\n');
    const bool has_two_lines = end != std::string::npos;
    upper.emplace_back(has_two_lines ? column.head.substr(0, end) : "");
    lower.emplace_back(has_two_lines ? column.head.substr(end + 1) : column.head);
  }
  std::vector<Cells> rows{upper, lower};
  std::erase_if(rows, [](const Cells& cells) { return std::ranges::all_of(cells, &std::string::empty, &Cell::text); });
  return rows;
}

// The table without its rows, and with the final width of each column.
Table layout_of(Table table) {
  for (Cells& heads : head_rows(table)) table.add(std::move(heads));
  for (const Row& row : std::exchange(table.rows, {})) {
    if (row.is_line) continue;
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      Column& column = table.columns.at(i);
      if (column.fit == Fit::grow) column.width = std::max(column.width, width_of(row.cells[i].text));
    }
  }
  return table;
}

std::string filled(const std::string& text, const Column& column) {
  const std::string shown = column.fit == Fit::clip ? clipped(text, column.width) : text;
  const std::string spaces(column.width - std::min(width_of(shown), column.width), ' ');
  return column.align == Align::left ? shown + spaces : spaces + shown;
}

}  // namespace

std::string terminal_row(const Table& table, const Cells& cells) {
  ASSERT(cells.size() <= table.columns.size());
  std::string line(table.indent, ' ');
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const Cell& cell = cells[i];
    std::string shown = filled(cell.text, table.columns[i]);
    if (i + 1 < cells.size() || table.is_trimmed) shown.append(table.columns[i].gap, ' ');
    line += cell.colour.empty() ? shown : "\x1b[" + std::string(cell.colour) + 'm' + shown + "\x1b[0m";
  }
  return table.is_trimmed ? ended_line(line) : line + '\n';
}

std::string terminal(const Table& table) {
  const Table layout = layout_of(table);
  std::string text;
  for (const Cells& heads : head_rows(table)) text += terminal_row(layout, heads);
  if (table.rule > 0) text += std::string(table.rule, '-') + '\n';
  for (const Row& row : table.rows) text += row.is_line ? row.cells[0].text + '\n' : terminal_row(layout, row.cells);
  return text;
}

}  // namespace rift::table
