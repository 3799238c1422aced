#include "chaos/experiment/run.h"

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "memory_system.h"

namespace rift::chaos::experiment {
namespace {

using check::Verdict;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// One cp keyspace with a light load, and these steps.
Experiment experiment(const std::string& steps, const std::string& length = "15s", const std::string& top = "") {
  return MUST(parse_experiment(fmt::format(R"(
    length = "{}"
    {}
    [[keyspace]]
    name = "bank"
    [[load]]
    clients = 1
    rate = 5
    {}
  )",
                                           length, top, steps),
                               "tea"));
}

Outcome run(const Experiment& experiment, MemorySystem& system, const RunOptions& options = {}) {
  return MUST(run_experiment(experiment, system, options));
}

std::string reasons(const Outcome& outcome) {
  std::string text(to_string(outcome.results.rows.front().verdict));
  for (const std::string& reason : outcome.results.rows.front().reasons) text += "\n" + reason;
  return text;
}
Verdict verdict(const Outcome& outcome) { return outcome.results.rows.front().verdict; }

TEST(Run, PassesWithoutFaults) {
  MemorySystem system;
  const Outcome outcome = run(experiment(""), system);
  EXPECT_EQ(verdict(outcome), Verdict::pass) << reasons(outcome);
  EXPECT_EQ(outcome.history.operations.size(), 5U * 5 * 15);
  EXPECT_THAT(system.begun, IsEmpty());
  EXPECT_EQ(system.sampling_since, Time(seconds(5)));  // the last ten seconds are calm
}

TEST(Run, AcceptsARunThatIsShorterThanTheCalm) {
  MemorySystem system;
  const Outcome outcome = run(experiment("", "5s"), system);
  EXPECT_EQ(verdict(outcome), Verdict::pass) << reasons(outcome);
  EXPECT_LE(outcome.timeline.cut, outcome.timeline.heal);
}

TEST(Run, BeginsAndEndsStepsAtTheirTimes) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "2s"
    for = "2500ms"
    cut = "n1, n2 / rest"
    [[step]]
    at = "6s"
    for = "1s"
    pause = "n5"
  )"),
                              system);
  ASSERT_THAT(system.begun, SizeIs(2));
  EXPECT_EQ(system.begun[0].at, Time(seconds(2)));
  EXPECT_EQ(system.begun[0].ended, Time(milliseconds(4500)));
  EXPECT_EQ(system.begun[1].at, Time(seconds(6)));
  EXPECT_EQ(system.begun[1].ended, Time(seconds(7)));
  EXPECT_EQ(verdict(outcome), Verdict::pass) << reasons(outcome);
  ASSERT_THAT(outcome.injected, SizeIs(2));
  EXPECT_EQ(outcome.injected[0].text, "cut n1 n2 / n3 n4 n5");
  EXPECT_EQ(outcome.injected[1].text, "pause n5");
  EXPECT_EQ(outcome.timeline.cut, Time(seconds(2)));
  EXPECT_EQ(outcome.timeline.heal, Time(seconds(7)));
  EXPECT_THAT(outcome.timeline.changes, ElementsAre(Time(milliseconds(4500)), Time(seconds(6))));
  std::vector<std::string> names;
  for (const auto& fault : outcome.history.faults) names.push_back(fault.name);
  EXPECT_THAT(names, ElementsAre("leader", "cut", "end_of_cut", "pause", "end_of_pause", "promises_order"));
}

TEST(Run, MarksOperationsWithTheirSideWhileACutLasts) {
  MemorySystem system;
  const Outcome outcome = run(experiment("[[step]]\nat = \"2s\"\nfor = \"3s\"\ncut = \"n1, n2 / rest\""), system);
  for (const auto& op : outcome.history.operations) {
    const bool is_cut = op.invoke >= Time(seconds(2)) && op.invoke < Time(seconds(5));
    const auto side = op.node <= NodeId(2) ? history::Side::minority : history::Side::majority;
    EXPECT_EQ(op.side, is_cut ? side : history::Side::none) << to_seconds(op.invoke.time_since_epoch());
  }
}

TEST(Run, EndsEverythingThatLastsAtAHeal) {
  MemorySystem system;
  run(experiment(R"(
    [[step]]
    at = "2s"
    cut = "leader / rest"
    [[step]]
    at = "3s"
    kill = "n5"
    [[step]]
    at = "4s"
    heal = "all"
  )"),
      system);
  ASSERT_THAT(system.begun, SizeIs(2));
  EXPECT_EQ(system.begun[0].ended, Time(seconds(4)));
  EXPECT_EQ(system.begun[1].ended, Time(seconds(4)));
}

TEST(Run, WaitsForALeaderWhereAStepNeedsOne) {
  MemorySystem system;
  system.on_time = [&](Time now) {
    system.leader = now > Time(seconds(1)) && now < Time(milliseconds(3500)) ? std::nullopt : std::optional(NodeId(4));
  };
  const Outcome outcome = run(experiment("[[step]]\nat = \"2s\"\nfor = \"3s\"\ncut = \"leader / rest\""), system);
  ASSERT_THAT(system.begun, SizeIs(1));
  EXPECT_GE(system.begun[0].at, Time(milliseconds(3500)));
  EXPECT_LE(system.begun[0].at, Time(milliseconds(3700)));
  EXPECT_EQ(system.begun[0].ended, Time(seconds(5)));
  EXPECT_EQ(outcome.injected[0].text, "cut n4 / n1 n2 n3 n5");
  EXPECT_EQ(outcome.timeline.cut, system.begun[0].at);
}

TEST(Run, IsAnErrorIfNobodyLeadsForTenSeconds) {
  MemorySystem system;
  system.on_time = [&](Time now) {
    if (now > Time(seconds(1))) system.leader.reset();
  };
  const Outcome outcome = run(experiment("[[step]]\nat = \"2s\"\nfor = \"1s\"\nkill = \"leader\"", "25s"), system);
  EXPECT_EQ(verdict(outcome), Verdict::error);
  EXPECT_THAT(reasons(outcome), HasSubstr("a fault could not be injected: not_ready: there is currently no leader"));
  EXPECT_THAT(system.begun, IsEmpty());
}

TEST(Run, CarriesOutCutsThatOverlap) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "2s"
    for = "4s"
    cut = "n1 / rest"
    [[step]]
    at = "3s"
    for = "4s"
    cut = "n2 / rest"
  )"),
                              system);
  ASSERT_THAT(system.begun, SizeIs(2));
  EXPECT_EQ(system.begun[0].ended, Time(seconds(6)));
  EXPECT_EQ(system.begun[1].ended, Time(seconds(7)));
  EXPECT_THAT(outcome.injected[0].minority, ElementsAre(NodeId(1)));
  EXPECT_THAT(outcome.injected[1].minority, ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_THAT(outcome.timeline.minority, ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_THAT(outcome.timeline.majority, ElementsAre(NodeId(3), NodeId(4), NodeId(5)));
}

TEST(Run, PutsNewMachinesOnTheSideOfTheMajority) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "2s"
    for = "5s"
    cut = "n1, n2 / rest"
    [[step]]
    at = "3s"
    for = "4s"
    members = "replace n2"
    [[step]]
    at = "4s"
    for = "3s"
    members = "add"
  )"),
                              system);
  std::vector<std::string> faults;
  for (const auto& one : system.begun) faults.push_back(fault::describe(one.fault));
  EXPECT_THAT(faults, ElementsAre("cut n1 n2 / n3 n4 n5", "replace n2", "cut n1 / n3 n4 n5 n2", "add n6",
                                  "cut n1 / n3 n4 n5 n2 n6"));
  for (const auto& one : system.begun) EXPECT_TRUE(one.ended.has_value());
  for (const auto& link : outcome.results.rows.front().links) EXPECT_LT(std::max(link.from, link.to), NodeId(6));
  EXPECT_THAT(outcome.timeline.minority, ElementsAre(NodeId(1)));
}

TEST(Run, IsSkippedIfTheStageLacksAFault) {
  MemorySystem system;
  system.cannot = {Action::pause};
  const Outcome outcome = run(experiment("[[step]]\nat = \"2s\"\nfor = \"1s\"\npause = \"any\""), system);
  EXPECT_EQ(verdict(outcome), Verdict::skipped);
  EXPECT_THAT(reasons(outcome), HasSubstr("skipped: pause = \"any\": no such fault here"));
  ASSERT_THAT(outcome.injected, SizeIs(1));
  EXPECT_EQ(outcome.injected[0].skipped, "no such fault here");
}

TEST(Run, FailsToStartWithTheReasonOfTheStage) {
  MemorySystem system;
  system.set_up_error = "no disk";
  const auto outcome = run_experiment(experiment(""), system, {});
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().detail, "no disk");
}

TEST(Run, FailsToStartWithoutALeader) {
  MemorySystem system;
  system.leader.reset();
  EXPECT_EQ(run_experiment(experiment(""), system, {}).error().code, Code::no_leader);
}

TEST(Run, IsAnErrorIfAFaultCannotBeInjected) {
  MemorySystem system;
  system.fault_error = "no such process";
  const Outcome outcome = run(experiment("[[step]]\nat = \"2s\"\nfor = \"1s\"\nkill = \"any\""), system);
  EXPECT_EQ(verdict(outcome), Verdict::error);
  EXPECT_THAT(reasons(outcome), HasSubstr("a fault could not be injected: io: no such process"));
}

TEST(Run, IsAnErrorIfAnOperationNeverGetsAnAnswer) {
  MemorySystem system;
  system.memory.is_silent = true;
  const Outcome outcome = run(experiment("", "2s"), system);
  EXPECT_EQ(verdict(outcome), Verdict::error);
  EXPECT_THAT(reasons(outcome), HasSubstr("operations never got a response"));
}

TEST(Run, DoesNotPassIfACopyCannotBeRead) {
  MemorySystem system;
  system.unreadable = {NodeId(3)};
  const Outcome outcome = run(experiment("", "2s"), system);
  EXPECT_EQ(verdict(outcome), Verdict::error);
  EXPECT_THAT(reasons(outcome), HasSubstr("unreachable: n3: it does not answer"));
}

TEST(Run, ReadsTheLastValuesAfterAnElectionAtTheEnd) {
  const auto verdict_with_election_until = [](Duration until) {
    MemorySystem system;
    system.on_time = [&](Time now) {
      const bool is_electing = now > Time(milliseconds(1800)) && now < Time(until);
      system.memory.refusal = is_electing ? refuse({}, Code::no_leader, "") : Response();
    };
    return verdict(run(experiment("workload = \"cart\"", "2s"), system));
  };
  EXPECT_EQ(verdict_with_election_until(seconds(4)), Verdict::pass);
  EXPECT_EQ(verdict_with_election_until(seconds(60)), Verdict::error);
}

TEST(Run, ExcusesTheClusterIfThisProgramStoodStill) {
  const std::string steps = "[[step]]\nat = \"2s\"\nfor = \"8s\"\npause = \"n5\"\n[expect.bank]\ngap = \"1s\"";
  MemorySystem busy;
  busy.stands_still_at = Time(seconds(4));
  busy.stands_still_for = seconds(3);
  const Outcome excused = run(experiment(steps, "20s"), busy);
  EXPECT_EQ(verdict(excused), Verdict::inconclusive) << reasons(excused);
  EXPECT_THAT(reasons(excused), HasSubstr("stalled for 3.0"));
  MemorySystem mute;
  mute.on_time = [&](Time now) {
    mute.memory.refusal =
        now > Time(seconds(4)) && now < Time(seconds(7)) ? refuse({}, Code::overloaded, "") : Response();
  };
  const Outcome failed = run(experiment(steps, "20s"), mute);
  EXPECT_EQ(verdict(failed), Verdict::fail) << reasons(failed);
}

TEST(Run, HoldsNoGapAgainstTheClusterThatAShortStallExplains) {
  MemorySystem system;
  system.stands_still_at = Time(seconds(4));
  system.stands_still_for = milliseconds(350);
  const Outcome outcome =
      run(experiment("[[step]]\nat = \"2s\"\nfor = \"8s\"\npause = \"n5\"\n[expect.bank]\ngap = \"300ms\"", "120s"),
          system);
  EXPECT_EQ(verdict(outcome), Verdict::inconclusive) << reasons(outcome);
  EXPECT_THAT(reasons(outcome), HasSubstr("the experiment runner itself stalled for 0.35 s"));
}

TEST(Run, HoldsNoOutageAgainstTheClusterWhileNoClientSends) {
  const std::string steps = "\n[[step]]\nat = \"2s\"\nfor = \"8s\"\npause = \"n5\"\n[expect.bank]\ngap = \"3s\"";
  for (const char* load : {"for = \"3s\"", "at = \"8s\""}) {
    MemorySystem system;
    const Outcome outcome = run(experiment(load + steps), system);
    EXPECT_EQ(verdict(outcome), Verdict::inconclusive) << reasons(outcome);
    EXPECT_THAT(reasons(outcome), HasSubstr("but no client sent a request for"));
  }
}

TEST(Run, CannotShowServiceDuringACutWithinTheGracePeriod) {
  MemorySystem system;
  const Outcome outcome =
      run(experiment("[[step]]\nat = \"2s\"\nfor = \"2s\"\ncut = \"n1 / rest\"\n[expect.bank]\nminority = \"served\""),
          system);
  EXPECT_EQ(verdict(outcome), Verdict::inconclusive);
  EXPECT_THAT(reasons(outcome), HasSubstr("the fault ended within the grace period"));
}

TEST(Run, ChangesTheClockOfAStoppedNode) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "1s"
    for = "2s"
    kill = "n3"
    [[step]]
    at = "2s"
    for = "3s"
    clock = "n3"
    by = "+60s"
  )"),
                              system);
  EXPECT_EQ(verdict(outcome), Verdict::pass) << reasons(outcome);
}

TEST(Run, KnowsWhenEachNodeWasApart) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "1s"
    for = "4s"
    cut = "n1 / rest"
    [[step]]
    at = "7s"
    for = "3s"
    pause = "n3"
  )"),
                              system);
  const auto is_apart = [&](std::uint32_t node, int second) {
    return outcome.timeline.is_apart(NodeId(node), Time(seconds(second)), Time(seconds(second)));
  };
  EXPECT_TRUE(is_apart(1, 2));
  EXPECT_FALSE(is_apart(3, 2));
  EXPECT_FALSE(is_apart(1, 6));
  EXPECT_FALSE(is_apart(1, 8));
  EXPECT_TRUE(is_apart(3, 8));
}

TEST(Run, DemandsNoServiceWhileMostNodesAreDead) {
  MemorySystem system;
  system.on_time = [&](Time) {
    system.memory.refusal = system.running().size() < 3 ? refuse({}, Code::no_leader, "") : Response();
  };
  const Outcome outcome = run(
      experiment("[[step]]\nat = \"2s\"\nfor = \"8s\"\nkill = \"n1, n2, n3\"\n[expect.bank]\nmajority = \"served\""),
      system);
  EXPECT_EQ(verdict(outcome), Verdict::inconclusive) << reasons(outcome);
}

TEST(Run, CutsTheLinksOfAPausedNodeToo) {
  MemorySystem system;
  const Outcome outcome = run(experiment(R"(
    [[step]]
    at = "1s"
    for = "2s"
    pause = "n3"
    [[step]]
    at = "2s"
    for = "3s"
    cut = "n1 / rest"
  )"),
                              system);
  EXPECT_EQ(outcome.injected.at(1).text, "cut n1 / n2 n3 n4 n5");
}

TEST(Run, IsAnErrorIfThereIsNoLinkToDelay) {
  MemorySystem system;
  const Outcome outcome =
      run(experiment("[[step]]\nat = \"1s\"\ndelay = \"all\"\nby = \"50ms\"", "15s", "nodes = 1"), system);
  EXPECT_THAT(reasons(outcome), HasSubstr("a network fault needs at least two nodes"));
}

TEST(Run, IsAnErrorIfAProgramNamesNoKeyspaceOfTheExperiment) {
  for (const auto& [name, reason] :
       {std::pair("", "does not name a keyspace"), std::pair("bnak", "the keyspace 'bnak'")}) {
    MemorySystem system;
    system.recorded.emplace_back().history.operations.emplace_back().keyspace = name;
    const Outcome outcome = run(experiment("", "2s"), system);
    EXPECT_EQ(verdict(outcome), Verdict::error);
    EXPECT_THAT(reasons(outcome), HasSubstr(reason));
  }
}

TEST(Run, StreamsItsHistory) {
  MemorySystem system;
  std::string lines;
  const Outcome outcome = run(experiment("", "2s"), system, {.history = [&](std::string_view line) { lines += line; }});
  EXPECT_EQ(MUST(history::read_history(lines)), outcome.history);
}

TEST(Run, TellsItsProgress) {
  MemorySystem system;
  std::vector<std::string> phases;
  run(experiment("[[step]]\nat = \"2s\"\nfor = \"1s\"\npause = \"n5\""), system,
      {.progress = [&](const Progress& progress) {
        EXPECT_EQ(progress.length, seconds(15));
        EXPECT_EQ(progress.operations, progress.history->operations.size());
        if (phases.empty() || phases.back() != progress.phase) phases.push_back(progress.phase);
      }});
  EXPECT_THAT(phases, ElementsAre("calm", "pause n5", "healed", "checking"));
}

TEST(Run, EndsWithoutAVerdictIfItIsStopped) {
  MemorySystem system;
  const auto outcome = run_experiment(
      experiment(""), system, {.is_stopped = [&] { return system.begun.empty() && system.now() > Time(seconds(3)); }});
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().code, Code::refused);
  EXPECT_LT(system.now(), Time(seconds(4)));
}

TEST(Run, StartsTheProgramOfTheUser) {
  const Experiment made = MUST(parse_experiment(
      "length = \"2s\"\n[[keyspace]]\nname = \"bank\"\n[[load]]\ncommand = \"./bot {endpoint}\"", "tea"));
  MemorySystem system;
  system.runs_programs = true;
  history::Operation& op = system.recorded.emplace_back().history.operations.emplace_back();
  op.keyspace = "bank";
  op.key = "k";
  op.invoke = Time(seconds(101));
  op.complete = Time(seconds(102));
  system.recorded.front().zero = Time(seconds(100));
  const Outcome outcome = run(made, system);
  EXPECT_THAT(system.commands, ElementsAre("./bot {endpoint}"));
  ASSERT_THAT(outcome.history.operations, SizeIs(1));
  EXPECT_EQ(outcome.history.operations[0].invoke, Time(seconds(1)));

  MemorySystem without;
  const Outcome skipped = run(made, without);
  EXPECT_EQ(verdict(skipped), Verdict::skipped);
  EXPECT_THAT(reasons(skipped), HasSubstr("skipped: command ./bot {endpoint}: no programs here"));
}

// What a person at the keyboard does, by the second at which the key is pressed.
class Keys {
 public:
  Keys(MemorySystem& system, std::map<int, std::function<void(const Controls&)>> keys)
      : system_(system), keys_(std::move(keys)) {}
  void operator()(const Controls& controls) {
    if (keys_.empty() || system_.now() < Time(seconds(keys_.begin()->first))) return;
    const auto key = keys_.extract(keys_.begin());
    key.mapped()(controls);
  }

 private:
  MemorySystem& system_;
  std::map<int, std::function<void(const Controls&)>> keys_;
};

Step step(Action action, const char* where) {
  Step made;
  made.action = action;
  made.where = MUST(fault::parse_where(where));
  return made;
}

TEST(Controls, StrikeHealAndFinish) {
  MemorySystem system;
  std::vector<std::string> told;
  const auto outcome = run(
      experiment("", "60s"), system,
      {.interact = Keys(
           system,
           {{2,
             [&](const Controls& c) {
               told.push_back(c.inject(step(Action::cut, "leader / rest")).value_or("refused"));
             }},
            {3, [&](const Controls& c) { told.push_back(c.inject(step(Action::pause, "n5")).value_or("refused")); }},
            {5, [&](const Controls& c) { told.push_back(c.heal()); }},
            {6, [&](const Controls& c) { told.push_back(c.heal()); }},
            {7, [&](const Controls& c) { told.push_back(c.inject(step(Action::kill, "n4")).value_or("refused")); }},
            {8, [&](const Controls& c) { c.finish(); }}})});
  EXPECT_THAT(told, ElementsAre("cut n1 / n2 n3 n4 n5", "pause n5", "healed: cut n1 / n2 n3 n4 n5, pause n5",
                                "no fault was active", "kill n4"));
  ASSERT_THAT(system.begun, SizeIs(3));
  EXPECT_GE(system.begun[2].ended, Time(seconds(8)));
  EXPECT_LT(system.begun[2].ended, Time(milliseconds(8500)));
  EXPECT_EQ(verdict(outcome), Verdict::pass) << reasons(outcome);
  EXPECT_LT(outcome.history.operations.back().invoke, Time(milliseconds(12'500)));
  EXPECT_GT(outcome.history.operations.back().invoke, Time(seconds(11)));
}

TEST(Controls, StrikeNothingLaterIfNobodyLeadsNow) {
  MemorySystem system;
  system.on_time = [&](Time now) {
    system.leader = now > Time(seconds(1)) && now < Time(seconds(3)) ? std::nullopt : std::optional(NodeId(4));
  };
  std::string told;
  run(experiment(""), system,
      {.interact = Keys(
           system, {{2, [&](const Controls& c) { told = c.inject(step(Action::kill, "leader")).error().detail; }}})});
  EXPECT_EQ(told, "there is currently no leader");
  EXPECT_THAT(system.begun, IsEmpty());
}

TEST(Controls, SayWhatTheStageLacks) {
  MemorySystem system;
  system.cannot = {Action::kill};
  std::string told;
  run(experiment(""), system,
      {.interact =
           Keys(system, {{2, [&](const Controls& c) { told = c.inject(step(Action::kill, "n1")).error().detail; }}})});
  EXPECT_EQ(told, "no such fault here");
}

}  // namespace
}  // namespace rift::chaos::experiment
