#include "cli/chaos/sim_rows.h"

#include <fstream>
#include <iterator>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/json_schema.h"
#include "tests/places.h"

namespace rift::cli {
namespace {

std::string list(Format format) {
  testing::internal::CaptureStdout();
  EXPECT_EQ(list_rows(format), Exit::done);
  std::fflush(stdout);
  return testing::internal::GetCapturedStdout();
}

TEST(SimRows, AreListedByNameAndTitle) {
  const std::string text = list(Format::text);
  EXPECT_EQ(static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n')), all_rows().size());
  EXPECT_NE(text.find("\nleader-isolated          cp  "), std::string::npos) << text;
  const auto value = nlohmann::json::parse(list(Format::json), nullptr, false);
  std::ifstream file(places::source_dir() + "/docs/schemas/sim_list.json");
  const std::string schema{std::istreambuf_iterator<char>(file), {}};
  EXPECT_EQ(test::JsonSchema(nlohmann::json::parse(schema)).check(value), "");
  EXPECT_EQ(value.at("rows").size(), all_rows().size());
}

TEST(SimRows, AreAViolationIfASecondRunGivesAnotherTrace) {
  std::uint64_t runs = 0;
  const auto run = [&runs](const ExperimentRun&, Stop&) -> Result<ExperimentRan> {
    ExperimentRan ran{.story = {}, .trace_hash = runs++};
    ran.story.results.rows.emplace_back().verdict = chaos::check::Verdict::pass;
    return ran;
  };
  const auto exit_of = [&run](bool twice) {
    Stop stop;
    testing::internal::CaptureStdout();
    const Exit exit = MUST(sim_rows(Format::json, {all_rows().front()}, {.twice = twice, .run = run}, stop));
    std::fflush(stdout);
    const std::string text = testing::internal::GetCapturedStdout();
    EXPECT_EQ(text.find("a different trace") != std::string::npos, twice) << text;
    return exit;
  };
  EXPECT_EQ(exit_of(false), Exit::done);
  EXPECT_EQ(exit_of(true), Exit::violation);
}

}  // namespace
}  // namespace rift::cli
