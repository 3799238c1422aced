// A table as HTML and as Markdown.
#include <algorithm>

#include "base/printable.h"
#include "table/table.h"

namespace rift::table {
namespace {

constexpr std::size_t markdown_bytes_max = 4000;

Html html_of(const Cell& cell) { return cell.html ? *cell.html : excerpt(cell.text); }

// A page has room for each head on one line.
Cells heads_of(const Table& table) {
  Cells heads;
  for (const Column& column : table.columns) heads.push_back(column.head);
  for (Cell& head : heads) std::ranges::replace(head.text, '\n', ' ');
  return heads;
}

std::string markdown_row(const Cells& cells) {
  std::string row = "|";
  for (const Cell& cell : cells) row += ' ' + markdown(cell.text) + " |";
  return row + '\n';
}

}  // namespace

Html html(const Table& table) {
  Html heads;
  for (const Cell& head : heads_of(table)) heads += markup("<th scope='col'>{}</th>", html_of(head));
  Html rows;
  for (const Row& row : table.rows) {
    rows += markup("<tr><th scope='row'>{}</th>", html_of(row.cells.at(0)));
    for (std::size_t i = 1; i < row.cells.size(); ++i) rows += markup("<td>{}</td>", html_of(row.cells[i]));
    rows += "</tr>";
  }
  return scrollable(table.title, markup("<table><thead><tr>{}</tr></thead><tbody>{}</tbody></table>", heads, rows));
}

Html scrollable(std::string_view label, const Html& content) {
  // Only what can be focused can be scrolled with the keyboard.
  return markup("<div class='wide' role='group' tabindex='0' aria-label='{}'>{}</div>", label, content);
}

std::string markdown(const Table& table) {
  std::string text = markdown_row(heads_of(table)) + markdown_row(Cells(table.columns.size(), "---"));
  for (const Row& row : table.rows) text += markdown_row(row.cells);
  return text;
}

std::string markdown(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  text.erase(text.find_last_not_of(' ') + 1);
  std::string out;
  for (const char c : printable(text, markdown_bytes_max)) {
    if (std::string_view("\\`*_[]|~{").find(c) != std::string_view::npos) out += '\\';
    out += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string(1, c);
  }
  return out;
}

}  // namespace rift::table
