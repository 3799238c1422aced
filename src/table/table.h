// A table is columns and rows of cells. It says nothing of where it is shown: functions render it.
//
//   Table members{.columns = {{"node", 6}, {"replicas", 8, Align::right}, {"address"}}};
//   members.add({"n1", 12, "10.0.0.1:7101"});
//   print(terminal(members));
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/html.h"

namespace rift::table {

struct Cell {
  Cell(std::string words = {}) : text(std::move(words)) {}
  Cell(std::string_view words) : text(words) {}
  Cell(const char* words) : text(words) {}
  Cell(std::integral auto number) : text(std::to_string(number)) {}
  Cell(std::string words, Html rich) : text(std::move(words)), html(std::move(rich)) {}
  Cell(Html rich) : html(std::move(rich)) {}

  std::string text;          // a terminal gets it as it is, so it must be printable
  std::optional<Html> html;  // what HTML shows in place of the text
  std::string_view colour;   // for a terminal: an ANSI code, such as "1;32"
};
using Cells = std::vector<Cell>;

enum class Align { left, right };

// What a terminal does with a cell that is wider than its column.
enum class Fit {
  push,  // the cell pushes the rest of its line to the right
  grow,  // the column becomes as wide as its widest cell or its head
  clip,  // the cell ends with an ellipsis
};

// All but the head apply only to a terminal.
struct Column {
  Cell head{};            // a line break in it gives two lines
  std::size_t width = 0;  // spaces fill each cell to this width; a last column needs none
  Align align = Align::left;
  Fit fit = Fit::push;
  std::size_t gap = 1;  // the spaces between it and the next column
};

struct Row {
  Cells cells;           // may be fewer than the columns
  bool is_line = false;  // its one cell ignores the columns and the indent
};

struct Table {
  std::vector<Column> columns{};
  std::vector<Row> rows{};
  std::string title{};  // in HTML, it names the table for screen readers
  // The rest applies only to a terminal.
  std::size_t indent = 0;
  std::size_t inset = 0;    // indents the first cell of each row within its column
  std::size_t rule = 0;     // the length of a line of dashes below the heads
  bool is_trimmed = false;  // no line ends with a space

  void add(Cells cells) { rows.push_back({.cells = std::move(cells)}); }
  // Adds a heading or a remark between the rows, for a terminal.
  void add_line(std::string line) { rows.push_back({.cells = {std::move(line)}, .is_line = true}); }
};

Table titled(std::string title, const Cells& heads);

struct Grid {
  std::size_t first;   // the width of the first column, with its gap
  std::size_t others;  // that of each other one
};
// Gives the columns fixed widths, clips the cells to them, and draws a rule below the heads.
Table on_grid(Table table, Grid grid);
// Tables that each have the first column, and at most `columns_max` of the others.
std::vector<Table> split(const Table& table, std::size_t columns_max);

// The heads, unless all are empty, and then the rows. Each line ends with a line break.
std::string terminal(const Table& table);
// Its two parts, for tables that share their heads.
std::string terminal_heads(const Table& table);
std::string terminal_rows(const Table& table);
// One row alone, for a command that prints the heads first and then each row as it comes.
std::string terminal_row(const Table& table, const Cells& cells);

// The first cell of each row is its head. The table is scrollable().
Html html(const Table& table);
// A box that scrolls sideways where it does not fit. `label` names it for screen readers.
Html scrollable(std::string_view label, const Html& content);

std::string markdown(const Table& table);
std::string markdown(std::string text);  // escapes it, and puts it on one line

}  // namespace rift::table
