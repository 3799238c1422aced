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
    const std::string& head = column.head.text;
    const std::size_t end = head.find('\n');
    const bool has_two_lines = end != std::string::npos;
    upper.emplace_back(has_two_lines ? head.substr(0, end) : "");
    lower.emplace_back(has_two_lines ? head.substr(end + 1) : head);
  }
  std::vector<Cells> rows{upper, lower};
  std::erase_if(rows, [](const Cells& cells) { return std::ranges::all_of(cells, &std::string::empty, &Cell::text); });
  return rows;
}

Cells with_inset(const Table& table, Cells cells) {
  if (!cells.empty()) cells.front().text.insert(0, table.inset, ' ');
  return cells;
}

// The table without its rows, and with the final width of each column.
Table layout_of(Table table) {
  std::vector<Cells> lines = head_rows(table);
  for (const Row& row : std::exchange(table.rows, {})) {
    if (!row.is_line) lines.push_back(with_inset(table, row.cells));
  }
  for (const Cells& cells : lines) {
    for (std::size_t i = 0; i < cells.size(); ++i) {
      Column& column = table.columns.at(i);
      if (column.fit == Fit::grow) column.width = std::max(column.width, width_of(cells[i].text));
    }
  }
  return table;
}

std::string filled(const std::string& text, const Column& column) {
  const std::string shown = column.fit == Fit::clip ? clipped(text, column.width) : text;
  const std::string spaces(column.width - std::min(width_of(shown), column.width), ' ');
  return column.align == Align::left ? shown + spaces : spaces + shown;
}

std::string line_of(const Table& table, const Cells& cells) {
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

}  // namespace

std::string terminal(const Table& table) { return terminal_heads(table) + terminal_rows(table); }

std::string terminal_heads(const Table& table) {
  const Table layout = layout_of(table);
  std::string text;
  for (const Cells& heads : head_rows(table)) text += line_of(layout, heads);
  return table.rule == 0 ? text : text + std::string(table.rule, '-') + '\n';
}

std::string terminal_rows(const Table& table) {
  const Table layout = layout_of(table);
  std::string text;
  for (const Row& row : table.rows) text += row.is_line ? row.cells[0].text + '\n' : terminal_row(layout, row.cells);
  return text;
}

std::string terminal_row(const Table& table, const Cells& cells) { return line_of(table, with_inset(table, cells)); }

}  // namespace rift::table
