// A table is columns and rows of cells. It says nothing of where it is shown: functions render it.
//
//   Table members{.columns = {{"node", 6}, {"replicas", 8, Align::right}, {"address"}}};
//   members.add({"n1", 12, "10.0.0.1:7101"});
//   print(terminal(members));
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace rift::table {

enum class Align { left, right };

// What a terminal does with a cell that is wider than its column.
enum class Fit {
  push,  // the cell pushes the rest of its line to the right
  grow,  // the column becomes as wide as its widest cell or its head
  clip,  // the cell ends with an ellipsis
};

// All but the head apply only to a terminal.
struct Column {
  std::string head{};     // a line break in it gives two lines
  std::size_t width = 0;  // spaces fill each cell to this width; a last column needs none
  Align align = Align::left;
  Fit fit = Fit::push;
  std::size_t gap = 1;  // the spaces between it and the next column
};

struct Cell {
  Cell(std::string words = {}) : text(std::move(words)) {}
  Cell(std::string_view words) : text(words) {}
  Cell(const char* words) : text(words) {}
  Cell(std::integral auto number) : text(std::to_string(number)) {}

  std::string text;         // a terminal gets it as it is, so it must be printable
  std::string_view colour;  // an ANSI code, such as "1;32"
};
using Cells = std::vector<Cell>;

struct Row {
  Cells cells;           // may be fewer than the columns
  bool is_line = false;  // its one cell ignores the columns and the indent
};

struct Table {
  std::vector<Column> columns{};
  std::vector<Row> rows{};
  // The rest applies only to a terminal.
  std::size_t indent = 0;
  std::size_t rule = 0;     // the length of a line of dashes below the heads
  bool is_trimmed = false;  // no line ends with a space

  void add(Cells cells) { rows.push_back({.cells = std::move(cells)}); }
  // Adds a title or a remark between the rows.
  void add_line(std::string line) { rows.push_back({.cells = {std::move(line)}, .is_line = true}); }
};

// The heads, unless all are empty, and then the rows. Each line ends with a line break.
std::string terminal(const Table& table);
// One row alone, for a command that prints the heads first and then each row as it comes.
std::string terminal_row(const Table& table, const Cells& cells);

}  // namespace rift::table
