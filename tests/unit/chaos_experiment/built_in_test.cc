#include "chaos/experiment/built_in.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/explain.h"
#include "chaos/experiment/file.h"
#include "tests/places.h"

namespace rift::chaos::experiment {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines(1);
  for (const char symbol : text) symbol == '\n' ? void(lines.emplace_back()) : lines.back().push_back(symbol);
  return lines;
}

TEST(BuiltIns, CanAllBeReadAndExplained) {
  for (const BuiltIn& one : built_ins()) {
    const auto made = parse_experiment(std::string(one.text), one.name);
    ASSERT_TRUE(made.has_value()) << made.error().detail;
    EXPECT_EQ(made->name, one.name);
    const std::string told = explain(*made);
    EXPECT_THAT(told, HasSubstr(made->title));
    for (const std::string& line : lines_of(told)) EXPECT_LE(line.size(), 78U) << one.name << ": " << line;
    for (const Step& step : made->steps) EXPECT_THAT(tell(step, *made), Not(IsEmpty())) << one.name;
    EXPECT_LT(made->fault_ends(), made->length) << one.name;
  }
}

TEST(BuiltIns, AreFoundByNumberAndByForm) {
  EXPECT_THAT(find_built_ins("C3"), SizeIs(1));
  EXPECT_THAT(find_built_ins("C5"), SizeIs(2));
  ASSERT_THAT(find_built_ins("C5-halves"), SizeIs(1));
  EXPECT_EQ(parse(*find_built_ins("C5-halves").front()).nodes, 4U);
  EXPECT_THAT(find_built_ins("c5-HALVES"), SizeIs(1));
  EXPECT_THAT(find_built_ins("C99"), IsEmpty());
  EXPECT_THAT(find_built_ins(""), IsEmpty());
  EXPECT_EQ(find_built_ins("a7").front()->name, "ap-atomic");  // and not A7-skew
  EXPECT_THAT(find_built_ins("ap-atomic"), SizeIs(1));
  EXPECT_TRUE(is_row(*find_built_ins("C16-power").front()));
  EXPECT_FALSE(is_row(*find_built_ins("split-brain").front()));
}

TEST(BuiltIns, AreTheSameByNameAndById) {
  ASSERT_THAT(matrix_rows(), SizeIs(59));
  for (const BuiltIn* row : matrix_rows()) {
    EXPECT_NE(id_of(*row), row->name);
    EXPECT_EQ(is_row(*row), parse(*row).keyspaces.size() == 1) << row->name;
    for (const std::string& name : {row->name, id_of(*row)}) {
      const Experiment found = MUST(find_experiment(name));
      EXPECT_EQ(found.source, row->text);
      EXPECT_EQ(found.name, name);
    }
  }
}

// A planted mistake may name the row that finds it.
TEST(BuiltIns, HaveTheRowsThatFindPlantedMistakes) {
  std::size_t named = 0;
  for (const auto& patch : std::filesystem::directory_iterator(places::source_dir() + "/tests/mistakes")) {
    std::ifstream file(patch.path());
    for (std::string line; std::getline(file, line) && !line.starts_with("diff ");) {
      if (!line.starts_with("row: ")) continue;
      EXPECT_THAT(find_built_ins(line.substr(5)), Not(IsEmpty())) << patch.path() << ": " << line;
      ++named;
    }
  }
  EXPECT_GT(named, 0U);
}

TEST(FindExperiment, TakesAFileOrAName) {
  EXPECT_EQ(MUST(find_experiment("Split-Brain")).name, "split-brain");
  EXPECT_EQ(MUST(find_experiment("A7")).name, "A7");
  EXPECT_THAT(find_experiment("C5").error().detail, HasSubstr("C5 has several variants: even-split, all-isolated"));
  EXPECT_THAT(find_experiment("split-brian").error().detail,
              HasSubstr("'split-brian' is neither a file nor a built-in experiment; did you mean 'split-brain'?"));
  EXPECT_THAT(find_experiment("none.toml").error().detail, HasSubstr("cannot read none.toml"));
}

}  // namespace
}  // namespace rift::chaos::experiment
