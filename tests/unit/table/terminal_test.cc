#include <gtest/gtest.h>

#include "table/table.h"
#include "table/width.h"

namespace rift::table {
namespace {

TEST(TerminalTable, FillsAndAlignsEachCell) {
  Table table{.columns = {{"node", 6}, {.head = "replicas", .width = 8, .align = Align::right, .gap = 2}, {"disk"}}};
  table.add({"n1", 12, "a"});
  EXPECT_EQ(terminal(table),
            "node   replicas  disk\n"
            "n1           12  a\n");
}

TEST(TerminalTable, AWideCellPushesGrowsOrIsClipped) {
  const auto with = [](Fit fit) {
    Table table{.columns = {{.width = 3, .fit = fit}, {}}};
    table.add({"abcde", "x"});
    table.add({"a", "y"});
    return terminal(table);
  };
  EXPECT_EQ(with(Fit::push), "abcde x\na   y\n");
  EXPECT_EQ(with(Fit::grow), "abcde x\na     y\n");
  EXPECT_EQ(with(Fit::clip), "ab… x\na   y\n");
}

TEST(TerminalTable, KeepsTheSpacesAtTheEndUnlessItIsTrimmed) {
  Table table{.columns = {{.width = 3}, {}}, .indent = 2};
  table.add({"a", ""});
  table.add({"b"});
  EXPECT_EQ(terminal(table), "  a   \n  b  \n");
  table.is_trimmed = true;
  EXPECT_EQ(terminal(table), "  a\n  b\n");
}

TEST(TerminalTable, HasHeadsOfTwoLinesARuleAndLinesThatWidenNoColumn) {
  Table table{.columns = {{.head = "level", .fit = Fit::grow}, {"lost\nwrites"}}, .rule = 12};
  table.add_line("a long title");
  table.add({"one", 3});
  EXPECT_EQ(terminal(table),
            "      lost\n"
            "level writes\n"
            "------------\n"
            "a long title\n"
            "one   3\n");
}

TEST(TerminalTable, AColourTakesNoRoom) {
  Cell verdict = "ok";
  verdict.colour = "32";
  EXPECT_EQ(terminal_row({.columns = {{.width = 3}, {}}}, {verdict, "x"}), "\x1b[32mok  \x1b[0mx\n");
}

TEST(TerminalTable, AWideTableSplitsIntoPartsThatRepeatTheFirstColumn) {
  Table table = titled("", {"to", "a", "b", "c"});
  table.inset = 1;
  table.add({"eu", 1, 2, 12345});
  const std::vector<Table> parts = split(table, 2);
  ASSERT_EQ(parts.size(), 2U);
  EXPECT_EQ(terminal(on_grid(parts[0], {.first = 5, .others = 4})), "to   a   b\n-------------\n eu  1   2\n");
  EXPECT_EQ(terminal(on_grid(parts[1], {.first = 5, .others = 4})), "to   c\n---------\n eu  12…\n");
}

TEST(Width, CountsTwoColumnsForAWideCharacter) {
  EXPECT_EQ(width_of("é茶"), 3U);
  EXPECT_EQ(fitted("茶茶茶", 5), "茶…  ");
  EXPECT_EQ(fitted("茶茶", 5), "茶茶 ");
}

TEST(Width, WrapsBetweenWordsAndInsideALongOne) {
  EXPECT_EQ(wrapped("one two three", 7, 2), "one two\n  three");
  EXPECT_EQ(wrapped("abcdefgh", 5, 1), "abcde\n fgh");
}

}  // namespace
}  // namespace rift::table
