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
  EXPECT_EQ(Console(format).print(list_rows()), Exit::done);
  std::fflush(stdout);
  return testing::internal::GetCapturedStdout();
}

TEST(SimRows, AreListedByNameAndTitle) {
  const std::string text = list(Format::text);
  EXPECT_EQ(static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n')),
            chaos::runner::rows_with_one_keyspace().size());
  EXPECT_NE(text.find("\nleader-isolated          cp  "), std::string::npos) << text;
  const auto value = nlohmann::json::parse(list(Format::json), nullptr, false);
  std::ifstream file(places::source_dir() + "/docs/schemas/sim_list.json");
  const std::string schema{std::istreambuf_iterator<char>(file), {}};
  EXPECT_EQ(test::JsonSchema(nlohmann::json::parse(schema)).check(value), "");
  EXPECT_EQ(value.at("rows").size(), chaos::runner::rows_with_one_keyspace().size());
}

TEST(SimRows, AreAViolationIfASecondRunGivesAnotherTrace) {
  std::uint64_t runs = 0;
  const auto run = [&runs](const chaos::runner::Run&, chaos::runner::Listener&) -> Result<chaos::runner::Report> {
    chaos::runner::Report ran{.trace_hash = runs++};
    ran.story.results.rows.emplace_back().verdict = chaos::check::Verdict::pass;
    return ran;
  };
  const auto exit_of = [&run](bool twice) {
    chaos::runner::Listener listener;
    chaos::runner::Suite suite({.twice = twice, .run = run}, listener);
    const Console console(Format::json);
    testing::internal::CaptureStdout();
    const Exit exit = console.print(MUST(sim_rows({chaos::runner::rows_with_one_keyspace().front()}, suite, console)));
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
