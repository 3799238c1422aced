#include "cli/chaos/sim_seeds.h"

#include <chrono>
#include <cstdio>
#include <fstream>
#include <iterator>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/json_schema.h"
#include "tests/places.h"
#include "tests/unit/cluster/folder.h"

namespace rift::cli {
namespace {

using nlohmann::json;

struct SeedsRun {
  Exit exit = Exit::done;
  json value;
};

// Simulates one seed. `program` runs in place of the process that is to run it again.
SeedsRun simulate(const std::string& program) {
  const SeedsOptions options{.storm = "1s", .storm_time = std::chrono::seconds(1), .extra = {}, .program = program};
  testing::internal::CaptureStdout();
  SeedsRun ran;
  ran.exit = sim_seeds({.format = Format::json}, options);
  std::fflush(stdout);
  ran.value = json::parse(testing::internal::GetCapturedStdout(), nullptr, false);
  return ran;
}

TEST(SimSeeds, AreInconclusiveIfTheNewProcessGivesNoTrace) {
  const SeedsRun ran = simulate("/bin/false");
  EXPECT_EQ(ran.exit, Exit::not_done);
  EXPECT_TRUE(ran.value.at("trace_repeatable").is_null()) << ran.value;
  std::ifstream file(places::source_dir() + "/docs/schemas/sim.json");
  const std::string schema{std::istreambuf_iterator<char>(file), {}};
  EXPECT_EQ(test::JsonSchema(json::parse(schema)).check(ran.value), "");
}

TEST(SimSeeds, AreAViolationIfTheNewProcessGivesAnotherTrace) {
  const cluster::test::Folder folder;
  const SeedsRun ran = simulate(folder.write("program", "#!/bin/sh\necho 0\n", /*executable=*/true));
  EXPECT_EQ(ran.exit, Exit::violation);
  EXPECT_EQ(ran.value.at("trace_repeatable"), false);
}

}  // namespace
}  // namespace rift::cli
