#include "chaos/runner/suite.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/runner/scratch.h"

namespace rift::chaos::runner {
namespace {

using chaos::check::Verdict;
using testing::HasSubstr;

// Runs nothing: each run takes the next of the given verdicts, and ERROR does not even start.
class SuiteOfVerdicts : public testing::Test {
 protected:
  SuiteOfVerdicts() { options_.junit = scratch_.path() + "/junit.xml"; }
  ~SuiteOfVerdicts() override { scratch_.remove(); }

  Result<Verdict> run_with(std::vector<Verdict> verdicts) {
    options_.run = [&](const runner::Run& run, Listener&) -> Result<Report> {
      const Verdict verdict = verdicts.at(0);
      verdicts.erase(verdicts.begin());
      if (verdict == Verdict::error) return rift::fail(Code::io, "no port");
      Report ran;
      ran.story.results.seed = run.seed;
      ran.story.results.rows.emplace_back().keyspace = "bank";
      ran.story.results.rows.back().verdict = verdict;
      return ran;
    };
    Listener listener;
    Suite suite(options_, listener);
    suite.add(stores_);
    auto overall = suite.run([this](std::size_t, std::span<const Report> reports, const std::string&) {
      seeds_.push_back(reports.front().story.results.seed);
      return Result<void>();
    });
    verdicts_ = suite.verdicts(0);
    return overall;
  }
  std::string junit() const {
    std::ifstream file(options_.junit);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  const Scratch scratch_ = Scratch::make("suite").value();
  Suite::Options options_;
  std::vector<runner::Run> stores_ = {runner::Run{.on = On::sim}};
  Suite::Verdicts verdicts_;
  std::vector<std::uint64_t> seeds_;
};

TEST_F(SuiteOfVerdicts, CountsOnlyAViolationOrAnErrorOfTheControlRun) {
  stores_.front().control.emplace();
  EXPECT_EQ(MUST(run_with({Verdict::expected, Verdict::inconclusive})), Verdict::pass);
  EXPECT_EQ(MUST(run_with({Verdict::fail, Verdict::error})), Verdict::fail);
  EXPECT_EQ(MUST(run_with({Verdict::pass, Verdict::error})), Verdict::error);
  EXPECT_EQ(MUST(run_with({Verdict::pass, Verdict::fail})), Verdict::fail);
  EXPECT_EQ(verdicts_.at("bank"), Verdict::pass);
  EXPECT_THAT(junit(), HasSubstr("name='rift bank without faults (sim, seed 1)'"));
}

TEST_F(SuiteOfVerdicts, WritesOneJUnitFileWithTheStoreAndSeedInEachName) {
  stores_.push_back({.plan = {.experiment = {}, .recipe = MUST(stores::find_recipe("etcd"))}, .on = On::sim});
  options_.seeds = 2;
  EXPECT_EQ(MUST(run_with({Verdict::pass, Verdict::pass, Verdict::pass, Verdict::fail})), Verdict::fail);
  EXPECT_EQ(verdicts_.at("rift bank"), Verdict::pass);
  EXPECT_EQ(verdicts_.at("etcd bank"), Verdict::fail);
  EXPECT_THAT(junit(), HasSubstr("tests='4' failures='1'"));
  EXPECT_THAT(junit(), HasSubstr("name='rift bank (sim, seed 1)'"));
  EXPECT_THAT(junit(), HasSubstr("name='etcd bank (sim, seed 2)'"));
}

TEST_F(SuiteOfVerdicts, WhenStrictFailsInJUnitExactlyIfTheCommandFails) {
  const auto all = {Verdict::pass,         Verdict::fail,    Verdict::expected, Verdict::not_shown,
                    Verdict::inconclusive, Verdict::skipped, Verdict::error};
  options_.seeds = 2;
  stores_.front().is_strict = true;
  for (const Verdict first : all) {
    for (const Verdict second : all) {
      const bool is_done = MUST(run_with({first, second})) == Verdict::pass;
      EXPECT_EQ(junit().find("failures='0' errors='0'") != std::string::npos, is_done) << junit();
      if (first == Verdict::skipped || first == Verdict::inconclusive) {
        EXPECT_FALSE(is_done);
      }
    }
  }
}

TEST_F(SuiteOfVerdicts, SkipsWithoutFailingUnlessStrict) {
  EXPECT_EQ(MUST(run_with({Verdict::skipped})), Verdict::pass);
  EXPECT_THAT(junit(), HasSubstr("failures='0' errors='0' skipped='1'"));
}

TEST_F(SuiteOfVerdicts, TriesFurtherSeedsOnlyUntilAViolationShows) {
  options_.attempts = 3;
  EXPECT_EQ(MUST(run_with({Verdict::not_shown, Verdict::expected})), Verdict::pass);
  EXPECT_EQ(MUST(run_with({Verdict::not_shown, Verdict::not_shown, Verdict::not_shown})), Verdict::inconclusive);
  EXPECT_EQ(MUST(run_with({Verdict::fail})), Verdict::fail);
  EXPECT_THAT(seeds_, testing::ElementsAre(2, 3, 1));
}

TEST_F(SuiteOfVerdicts, LeavesNoGreenJUnitFileIfItEndsEarly) {
  options_.seeds = 3;
  options_.survives_errors = false;
  EXPECT_EQ(run_with({Verdict::pass, Verdict::error}).error().detail, "no port");
  EXPECT_THAT(junit(), HasSubstr("tests='2' failures='0' errors='1'"));
}

}  // namespace
}  // namespace rift::chaos::runner
