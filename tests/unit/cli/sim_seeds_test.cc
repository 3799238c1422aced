#include "cli/chaos/sim_seeds.h"

#include <cstdio>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/json_schema.h"
#include "tests/places.h"

namespace rift::cli {
namespace {

using nlohmann::json;

struct SeedsRun {
  Exit exit = Exit::done;
  json value;
};

SeedsRun print_tally(const chaos::runner::StormTally& tally) {
  testing::internal::CaptureStdout();
  SeedsRun ran;
  ran.exit = Console(Format::json).print(tally_output(tally, {}, "1s"));
  std::fflush(stdout);
  ran.value = json::parse(testing::internal::GetCapturedStdout(), nullptr, false);
  return ran;
}

TEST(SimSeeds, AreInconclusiveIfTheNewProcessGivesNoTrace) {
  const SeedsRun ran = print_tally({.passed = 1, .is_compared = false});
  EXPECT_EQ(ran.exit, Exit::not_done);
  EXPECT_TRUE(ran.value.at("trace_repeatable").is_null()) << ran.value;
  std::ifstream file(places::source_dir() + "/docs/schemas/sim.json");
  const std::string schema{std::istreambuf_iterator<char>(file), {}};
  EXPECT_EQ(test::JsonSchema(json::parse(schema)).check(ran.value), "");
}

TEST(SimSeeds, AreAViolationIfTheNewProcessGivesAnotherTrace) {
  const SeedsRun ran = print_tally({.passed = 1, .is_repeatable = false, .is_compared = true});
  EXPECT_EQ(ran.exit, Exit::violation);
  EXPECT_EQ(ran.value.at("trace_repeatable"), false);
}

}  // namespace
}  // namespace rift::cli
