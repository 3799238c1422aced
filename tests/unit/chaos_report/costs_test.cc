#include "chaos/report/costs.h"

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"
#include "chaos/report/words.h"
#include "example_story.h"
#include "table/html.h"

namespace rift::chaos::report {
namespace {

using ::testing::HasSubstr;

std::vector<std::string> texts_of(const Comic& comic) {
  std::vector<std::string> texts;
  for (const Panel& panel : comic.panels) texts.push_back(panel.text);
  return texts;
}

TEST(Costs, JoinLossesWithTheClientsBehindThem) {
  const Story story = example_story();
  EXPECT_TRUE(story.costs[0].elements.empty());
  const Costs& costs = story.costs[1];
  ASSERT_EQ(costs.elements.size(), 1U);
  EXPECT_EQ(headline(costs.elements[0]).text(),
            "cart 7: milk, acknowledged to n1's client at 8.2 s, is missing: n5's client overwrote it without having "
            "seen it");
  ASSERT_EQ(costs.writes.size(), 1U);
  ASSERT_EQ(costs.values().size(), 1U);
  EXPECT_EQ(costs.values()[0]->over->node, NodeId(3));
}

// The cut ends at 25.02 s, and has separated n1 from n5.
TEST(Costs, BlameACutUntilTheNodesHaveReconnected) {
  const auto cause = [](std::int64_t milk_ms, std::int64_t tea_ms) {
    experiment::Outcome outcome = example_outcome();
    for (check::Operation& op : outcome.history.operations) {
      if (op.kind != check::Kind::add) continue;
      op.complete = at_ms(op.index == milk_index ? milk_ms : tea_ms);
      op.invoke = op.complete - std::chrono::milliseconds(3);
    }
    return find_costs(outcome.results.rows[1], outcome).elements.at(0).cause;
  };
  EXPECT_EQ(cause(25'100, 25'200), Cause::partition);
  EXPECT_EQ(cause(25'100, 25'101), Cause::race) << "the writes overlap";
  EXPECT_EQ(cause(30'000, 30'004), Cause::race);
  EXPECT_EQ(cause(1000, 1004), Cause::race);
}

TEST(Costs, CallNoLossAnOrdinaryRaceIfOnlyOneWriterWasCutOffFromAThirdNode) {
  experiment::Outcome outcome = example_outcome();
  const auto cause = [&] { return find_costs(outcome.results.rows[1], outcome).elements.at(0).cause; };
  outcome.injected[0].effect.links = {{NodeId(1), NodeId(2), 14, 0}};
  EXPECT_EQ(cause(), Cause::unknown);
  outcome.injected[0].effect.links.push_back({NodeId(5), NodeId(2), 14, 0});
  EXPECT_EQ(cause(), Cause::race);
}

TEST(Costs, KeepLossesThatNoClientOfTheRunKnows) {
  experiment::Outcome outcome = example_outcome();
  check::Measured& m = outcome.results.rows[1].measured;
  m.losses.push_back({.row = {.key = "k9", .loser = {"x", "1.2.3.4"}, .winner = {{}, "1.2.3.5"}}});
  const Story story = make_story(example_experiment(), outcome);
  EXPECT_EQ(story.costs[1].writes.size(), 2U);
  EXPECT_TRUE(story.costs[1].writes[1].is_winner_delete);
  EXPECT_EQ(story.costs[1].values().size(), 1U);
}

TEST(Comics, ShowALossAndARefusalInTheOrderOfTime) {
  const Story story = example_story();
  ASSERT_EQ(story.comics.size(), 2U);
  EXPECT_THAT(texts_of(story.comics[0]),
              ::testing::ElementsAre(
                  "Starting at 5.0 s, n1 and n4 cannot reach n2, n3 and n5.",
                  "n1's client adds milk to cart 7. The write is acknowledged at 8.2 s.",
                  "n5's client adds tea at 11.4 s. It had read cart 7 without milk, so its write drops that item.",
                  "At the end, cart 7 does not contain milk. The last read returned bread and tea."));
  EXPECT_THAT(story.comics[1].title.text(), HasSubstr(": a write was refused while the node was cut off"));
}

TEST(Comics, ShowAnOldReadIfNothingIsLost) {
  experiment::Outcome outcome = example_outcome();
  check::Measured& m = outcome.results.rows[1].measured;
  m.elements = {};
  m.losses.clear();
  m.lost = {};
  m.staleness.offenders = {{.read = milk_index + 4, .newer = milk_index + 2, .age = std::chrono::seconds(3)}};
  const Story story = make_story(example_experiment(), outcome);
  ASSERT_EQ(story.comics.size(), 2U);
  EXPECT_EQ(story.comics[0].title.text(),
            "cart 7: a stale value was read 3.0 s after a newer one had been acknowledged");
  EXPECT_THAT(texts_of(story.comics[0]).back(), HasSubstr("reads cart 7 and still gets it without tea."));
  EXPECT_THAT(html(story), HasSubstr("No acknowledged write was lost"));
}

TEST(Pace, SumsEachSideInTimeSteps) {
  const Story story = example_story();
  const Pace& pace = story.paces[0];
  ASSERT_EQ(pace.sides.size(), 2U);
  const SidePace& minority = *pace.find(check::Side::minority);
  EXPECT_EQ(minority.steps.size(), 70U);
  EXPECT_EQ(minority.steps[0].attempts, 40U);
  EXPECT_NEAR(minority.steps[0].p50.value_or(0), 2, 0.1);
  EXPECT_FALSE(minority.steps[30].p50);  // while it was cut off
  EXPECT_EQ(minority.during.answered, 0U);
  EXPECT_EQ(minority.during.total(), 1600U);
}

TEST(Promises, TellWhatHeldAndWhatWasOnlyAllowedToBreak) {
  experiment::Outcome outcome = example_outcome();
  for (auto& row : outcome.results.rows) row.measured.linearizability.keys = 40;
  outcome.results.rows[1].sessions = {.judged = 100, .unread_writes = 3};
  const Story story = make_story(example_experiment(), outcome);
  const auto seen = [](const Promises& promises) {
    std::string text;
    for (const Promise& one : promises)
      text += fmt::format("{}{}, ", one.is_made ? "" : "not promised ", to_string(one.seen));
    return text;
  };
  EXPECT_EQ(seen(story.promises[0]), "held, held, held, held, held, ");
  EXPECT_EQ(seen(story.promises[1]),
            "not promised broken, not promised held, not promised broken, held, not promised broken, ");
}

TEST(Promises, DurabilityIsNotShownIfLaterWritesMayHideALoss) {
  experiment::Outcome outcome = example_outcome();
  outcome.results.rows[0].measured.may_hide_losses = true;
  EXPECT_EQ(make_story(example_experiment(), outcome).promises[0].back().seen, Seen::not_shown);
}

TEST(Promises, RealTimeOrderOfSnapshotsSurvivesWriteSkewButNoLongFork) {
  for (const auto kind : {check::AnomalyKind::g2, check::AnomalyKind::g_nonadjacent_realtime}) {
    experiment::Outcome outcome = example_outcome();
    outcome.results.rows[0].measured.isolation = {
        .promised = check::Isolation::strong_snapshot_isolation, .transactions = 9, .anomalies = {{.kind = kind}}};
    const Promise order = make_story(example_experiment(), outcome).promises[0].front();
    EXPECT_TRUE(order.is_made);
    EXPECT_EQ(order.seen, kind == check::AnomalyKind::g2 ? Seen::held : Seen::broken);
  }
}

TEST(Words, RoundsAvailabilityDown) {
  EXPECT_EQ(percent(0.99999), "99.9 %");
  EXPECT_EQ(percent(1), "100 %");
  EXPECT_EQ(percent(0), "0 %");
  EXPECT_EQ(percent(0.0001), "< 0.1 %");
  EXPECT_EQ(grouped(0), "0");
  EXPECT_EQ(grouped(1234567), "1,234,567");
  EXPECT_EQ(grouped(123456), "123,456");
  EXPECT_EQ(in_seconds(std::chrono::milliseconds(3)), "3 ms");
}

TEST(Words, ALongTextIsCutBetweenTwoCharacters) {
  const std::string word = "\xD0\xB4\xD0\xB0\xE2\x82\xAC";  // two letters of 2 bytes, a sign of 3
  EXPECT_EQ(table::excerpt(word, 7).str(), word);
  for (const std::size_t most : {4U, 5U, 6U})
    EXPECT_EQ(table::excerpt(word, most).str(), "\xD0\xB4\xD0\xB0\xE2\x80\xA6") << most;
  EXPECT_EQ(table::excerpt(word, 3).str(), "\xD0\xB4\xE2\x80\xA6");
}

TEST(Comics, KeepLongValuesApart) {
  experiment::Outcome outcome = example_outcome();
  check::Measured& m = outcome.results.rows[1].measured;
  m.elements = {};
  m.losses[0].row.loser.value = std::string(500, 'x') + "old";
  m.losses[0].row.winner.value = std::string(500, 'x') + "new";
  EXPECT_THAT(texts_of(make_story(example_experiment(), outcome).comics.at(0)).back(),
              HasSubstr("keep ...xxxxxxxxnew, and ...xxxxxxxxold is lost."));
}

}  // namespace
}  // namespace rift::chaos::report
