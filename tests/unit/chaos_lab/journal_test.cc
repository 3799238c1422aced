#include "chaos/lab/journal.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/faults_of.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/operator.h"
#include "tests/kit/node_ids.h"

namespace rift::chaos::lab {
namespace {

using namespace std::chrono_literals;

const fault::Nodes all = {n1, n2, n3};

struct Kept {
  Kept() { journal.note(settings, Time()); }
  experiment::Experiment saved(Duration now) const {
    const std::string text = journal.as_experiment(keyspaces, Time(now));
    const auto parsed = experiment::parse_experiment(text, "saved");
    EXPECT_TRUE(parsed) << parsed.error().detail << "\n" << text.substr(0, 2000);
    return parsed.value_or(experiment::Experiment());
  }
  std::vector<topology::KeyspaceSpec> keyspaces = experiment::parse_experiment("nodes = 3", "twins")->keyspaces;
  Settings settings{.rate = 60, .levels = {{"bank", {}}, {"carts", {Level::one, Level::one}}}};
  Journal journal;
};

TEST(LabJournal, EveryTroubleComesBackFromTheFile) {
  for (const fault::Fault& fault : std::vector<fault::Fault>{
           fault::Cut{{{n1}, {n2, n3}}}, fault::Cut{{{n1}, {n2}, {n3}}}, fault::Cut{{{n2}, {n1}}, true},
           fault::Cut{{{NodeId()}, {n1}}}, fault::Delay{{{n1, n2}, {n2, n1}}, 200ms, 5ms},
           fault::Delay{{{n3, n1}}, 1500us}, fault::Loss{{{n1, n2}}, 0.25}, fault::Limit{{{n1, n2}}, 250'000},
           fault::Kill{{n2}}, fault::Pause{{n3}}, fault::StepClock{{n1}, -2500ms}}) {
    Kept kept;
    kept.journal.note(Situation{all, {{"id", fault}}}, Time(100s));
    kept.journal.note(Situation{all, {{"id", fault}}}, Time(101s));
    kept.journal.note(Situation{all, {}}, Time(107s));
    const experiment::Experiment saved = kept.saved(500s);
    ASSERT_EQ(saved.steps.size(), 1U);
    Rng random(1);
    EXPECT_THAT(
        MUST(experiment::faults_of(saved.steps[0], {.nodes = all, .cut_off = {}, .leader = {}, .owners = {}}, random)),
        testing::ElementsAre(fault))
        << saved.source;
    EXPECT_EQ(saved.steps[0].at, 5s);
    EXPECT_EQ(saved.steps[0].lasts, 7s);
    EXPECT_EQ(saved.length, 22s);
    EXPECT_EQ(why_not_playable(saved, 3, kept.keyspaces), "");
  }
}

TEST(LabJournal, TheLoadChangesWhenItChangedByHand) {
  Kept kept;
  kept.journal.note(Situation{all, {{"kill", fault::Kill{{n2}}}}}, Time(100s));
  Settings later = kept.settings;
  later.rate = 300;
  later.levels["carts"].write = Level::all;
  kept.journal.note(later, Time(104s));
  const experiment::Experiment saved = kept.saved(110s);
  EXPECT_EQ(saved.steps.at(0).lasts, 10s) << "it still lasts";
  EXPECT_EQ(settings_at(saved, 8900ms), kept.settings);
  EXPECT_EQ(settings_at(saved, 9s), later);
}

TEST(LabJournal, ADayBetweenTwoFaultsBecomesTenSeconds) {
  Kept kept;
  kept.journal.note(Situation{all, {}}, Time());
  kept.journal.note_restart(n1, Time(1min));
  kept.journal.note(Settings{.rate = 600, .levels = kept.settings.levels}, Time(5h));
  kept.journal.note(Situation{all, {{"kill", fault::Kill{{n2}}}}}, Time(25h));
  const experiment::Experiment saved = kept.saved(25h + 4s);
  EXPECT_EQ(saved.steps.at(1).at, 18s);
  EXPECT_EQ(saved.steps.at(1).lasts, 4s);
  EXPECT_EQ(settings_at(saved, 17s).rate, 60);
  EXPECT_EQ(settings_at(saved, 18s).rate, 600);
}

TEST(LabJournal, AnyNumberOfFaultsGivesAFileThatCanBeRead) {
  Kept kept;
  kept.journal.note(Situation{all, {}}, Time());
  EXPECT_TRUE(kept.saved(1s).steps.empty());
  for (int i = 0; i < 3000; ++i) {
    kept.journal.note_restart(n1, Time(i * 10ms));
    kept.journal.note(Settings{.rate = i % 2 * 10.0, .levels = kept.settings.levels}, Time(i * 10ms));
  }
  EXPECT_EQ(kept.saved(60s).steps.size(), 1000U);
}

}  // namespace
}  // namespace rift::chaos::lab
