#include <set>

#include <gtest/gtest.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/explain.h"
#include "chaos/experiment/file.h"
#include "chaos/search/schedules.h"
#include "chaos/search/shrink.h"

namespace rift::chaos::search {
namespace {

using experiment::Action;
using experiment::Experiment;
using experiment::Step;
using std::chrono::seconds;

Draft draft_of(const std::string& text) { return MUST(Draft::of(experiment::parse_experiment(text, "e").value())); }

Draft drawn(const Draft& calm, std::uint64_t seed) {
  return MUST(with_drawn_faults(
      calm, {.seed = seed, .is_possible = [](const Step& step) { return step.action != Action::clock; }}));
}

std::vector<std::string> faults_in(const Experiment& whole) {
  std::vector<std::string> all;
  for (const Step& step : whole.steps) {
    if (step.action != Action::heal) all.push_back(duration_text(step.at) + experiment::tell(step, whole));
  }
  return all;
}

ShrinkOptions failing_with(const std::function<std::vector<std::string>(const Experiment&)>& failures) {
  return {.run = [failures](const Experiment& one, const std::string&) -> Result<Trial> {
            return Trial{.failures = failures(one)};
          },
          .keep = [](const Draft&) { return Result<void>(); }};
}

TEST(Draft, KeepsTheMeaningOfEveryBuiltInExperiment) {
  for (const experiment::BuiltIn& built_in : experiment::built_ins()) {
    const Experiment before = parse(built_in);
    const Experiment after = MUST(Draft::of(before).value().parse());
    EXPECT_EQ(faults_in(after), faults_in(before)) << built_in.name;
    EXPECT_EQ(after.operations(), before.operations()) << built_in.name;
  }
}

TEST(Control, HasTheLengthAndTheLoadsOfEveryBuiltInExperimentWithFaults) {
  for (const experiment::BuiltIn& built_in : experiment::built_ins()) {
    SCOPED_TRACE(built_in.name);
    const Experiment whole = parse(built_in);
    const auto control = control_of(whole);
    ASSERT_EQ(control.has_value(), !whole.steps.empty());
    if (!control) continue;
    EXPECT_TRUE(control->steps.empty());
    EXPECT_EQ(control->length, whole.length);
    EXPECT_EQ(control->fault_ends(), whole.fault_ends());
    EXPECT_EQ(control->operations(), whole.operations());
    for (const auto& [name, demands] : control->demands) {
      EXPECT_FALSE(check::wants_a_violation(demands));
      EXPECT_EQ(demands.minority.writes, check::Service::any);
    }
  }
}

TEST(Control, KeepsThePromisesThatOnlyAFaultMayBreak) {
  const Experiment whole = MUST(experiment::parse_experiment(R"(
    step = [{at = "1s", for = "1s", kill = "n1"}]
    expect = {bank = {lost = "some"}, carts = {stale = "never"}})",
                                                             "e"));
  const Experiment control = MUST(control_of(whole));
  EXPECT_EQ(control.demands.at("bank").lost, check::Violation::promised);
  EXPECT_EQ(control.demands.at("carts").stale, check::Violation::forbidden);
}

TEST(Draft, KeepsEveryCharacterOfACommand) {
  const Draft draft = draft_of(R"(check = "\n'a' \"\"\" ''' \\ \t\r\u001b é $x")");
  EXPECT_EQ(MUST(draft.parse()).hooks.check, "\n'a' \"\"\" ''' \\ \t\r\x1b é $x");
}

TEST(Schedules, VaryAndLeaveTimeToRecover) {
  std::set<Action> actions;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const Draft calm = draft_of(fmt::format("nodes = {}\nlength = '{}s'", 1 + seed % 5, 5 + seed % 31));
    const Experiment one = MUST(drawn(calm, seed).parse());
    EXPECT_EQ(drawn(calm, seed).text(), one.source);
    EXPECT_LE(one.fault_ends(), one.length * 3 / 4) << one.source;
    for (const Step& step : one.steps) actions.insert(step.action);
  }
  using enum Action;
  EXPECT_EQ(actions, (std::set{cut, delay, loss, reset, kill, power_loss, pause, disk}));
}

TEST(Schedules, KeepOnlyTheExpectationsThatHoldUnderAnyFault) {
  const Draft draft = draft_of("expect.carts = {lost = 'never', stale = 'some', minority = 'served', gap = '1s'}");
  const check::Demands demands = MUST(without_faults(draft).parse()).demands.at("carts");
  EXPECT_EQ(demands.lost, check::Violation::forbidden);
  EXPECT_EQ(demands.stale, check::Violation::ignored);
  EXPECT_EQ(demands.minority.writes, check::Service::any);
  EXPECT_FALSE(demands.gap_max);
}

// The model's bug needs a restart that begins during a limit of at least 4 s, and two clients.
// Every other candidate fails too, but in another check.
TEST(Shrink, LeavesWhatTheSameFailureNeeds) {
  const auto model = [](const Experiment& one) -> std::vector<std::string> {
    const auto limit = std::ranges::find(one.steps, Action::limit, &Step::action);
    const auto restart = std::ranges::find(one.steps, Action::restart, &Step::action);
    const bool is_hit = limit < restart && restart != one.steps.end() && restart->at < one.end_of(*limit) &&
                        limit->lasts >= seconds(4) && one.loads.back().clients >= 2;
    return {is_hit ? "the bug" : "another"};
  };
  const std::string calm = "length = '60s'\nload = [{clients = 1}, {clients = 9, roaming = 3}]\n";
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Draft large = draft_of(drawn(draft_of(calm), seed).text() + R"(
      [[step]]
      at = "9s"
      limit = "n1"
      to = "1mbit"
      [[step]]
      at = "20s"
      for = "3s"
      restart = "n2"
      repeat = {times = 3, every = "5s"})");
    const Shrunk shrunk = MUST(shrink(large, failing_with(model)));
    const Experiment small = MUST(shrunk.draft.parse());
    ASSERT_EQ(model(small).front(), "the bug") << small.source;
    EXPECT_TRUE(shrunk.is_minimal);
    EXPECT_EQ(small.steps.size(), 2U);
    EXPECT_LT(small.length, seconds(11)) << small.source;
    EXPECT_EQ(small.loads.at(0).clients + small.loads.at(0).roaming, 2U);
  }
}

TEST(Shrink, KeepsTheDrawnCutOfARegionAndThinsTheRegions) {
  const auto cuts_asia = [](const Experiment& one) {
    return std::vector<std::string>(one.source.find("cut = \"asia / rest") != std::string::npos ? 1 : 0, "bug");
  };
  const Draft calm = without_faults(Draft::of(experiment::find_experiment("regions").value()).value());
  std::uint64_t seed = 0;
  while (cuts_asia(drawn(calm, seed).parse().value()).empty()) ASSERT_LT(++seed, 100U);
  const Experiment small = MUST(shrink(drawn(calm, seed), failing_with(cuts_asia)).value().draft.parse());
  EXPECT_EQ(small.steps.size(), 1U);
  EXPECT_EQ(small.geography.regions.size(), 3U);
  EXPECT_EQ(small.nodes, 3U);
}

TEST(Shrink, KeepsTheMainCauseOfALoss) {
  ShrinkOptions options = failing_with({});
  options.run = [](const Experiment& one, const std::string&) -> Result<Trial> {
    const auto count = [&](Action action) {
      return static_cast<std::uint64_t>(std::ranges::count(one.steps, action, &Step::action));
    };
    const std::uint64_t to_cut = 94 * count(Action::cut), to_races = 2 * count(Action::delay);
    if (to_cut + to_races == 0) return Trial{.verdict = check::Verdict::pass};
    check::Row row;
    row.keyspace = "carts";
    row.failed_rules = {"lost"};
    row.reasons = {"lost: " + std::to_string(to_cut + to_races)};
    return with_losses(trial_of({.replay = {}, .rows = {row}}), row, {{"cut", to_cut}, {"races", to_races}});
  };
  const Shrunk shrunk = MUST(shrink(draft_of("step = [{at = '1s', for = '1s', delay = 'n1 / rest', by = '5ms'}, "
                                             "{at = '3s', for = '1s', cut = 'each'}]"),
                                    options));
  const Experiment small = MUST(shrunk.draft.parse());
  ASSERT_EQ(small.steps.size(), 1U);
  EXPECT_EQ(small.steps.front().action, Action::cut);
  EXPECT_EQ(shrunk.cause, "cut");
  EXPECT_EQ(shrunk.before.text, "carts: lost: 96");
  EXPECT_EQ(shrunk.after.text, "carts: lost: 94");
}

constexpr const char* one_pause = "length = '5s'\nstep = [{at = '1s', for = '1s', pause = 'n1'}]";

TEST(Shrink, NeedsTwoRealFailuresOfThree) {
  for (const std::string runs : {"FF..", "F.F.", "F..F", "FFF", "FF.F", "..F.FF"}) {
    std::size_t next = 0;
    const auto flaky = [&](const Experiment&) {
      return std::vector<std::string>(runs.at(next++) == 'F' ? 1 : 0, "bug");
    };
    Shrunk shrunk =
        MUST(shrink(draft_of(one_pause), failing_with([&](const Experiment& one) {
                      return next < runs.size() && one.length == seconds(5) ? flaky(one) : std::vector<std::string>();
                    })));
    EXPECT_EQ(shrunk.draft.tables("step").empty(), std::ranges::count(runs, 'F') == 3) << runs;
  }
}

TEST(Shrink, KeepsTheSimulatedSeedThatFails) {
  ShrinkOptions options =
      failing_with([](const Experiment& one) { return std::vector<std::string>(one.seed == 3 ? 1 : 0, "bug"); });
  options.is_deterministic = true;
  options.has_time = [] { return false; };
  const Shrunk shrunk = MUST(shrink(draft_of(one_pause), options));
  EXPECT_EQ(MUST(shrunk.draft.parse()).seed, 3U);
  EXPECT_FALSE(shrunk.is_minimal);
}

}  // namespace
}  // namespace rift::chaos::search
