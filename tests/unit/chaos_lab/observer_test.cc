// The load, the judge and the words together, on a store of maps in virtual time.
#include "chaos/lab/observer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "history/record.h"
#include "tests/kit/node_ids.h"

namespace rift::chaos::lab {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

std::string headline(const Scene& scene) {
  std::string text = state_in_words(scene);
  for (const auto& keyspace : scene.keyspaces) text += " " + service_in_words(scene, keyspace);
  return text;
}

// While `is_split`, n1 is alone: bank refuses it, and carts gives it a copy of its own.
class TwoSides final : public load::Store {
 public:
  void submit(const load::Ask& ask, Done done) override {
    const caller::Operation& request = ask.request;
    const bool is_apart = is_split && ask.node == n1;
    if (is_apart && request.keyspace == "bank" && !is_bank_careless)
      return done(refuse({}, Code::no_leader, "no leader"), now + 1ms);
    Response& held = (is_apart ? apart_ : main_)[{request.keyspace, request.key.to_string()}];
    if (request.verb != Verb::get) {
      held.found = true;
      held.value = request.value;
      request.keyspace == "bank" ? void(held.version.modify_revision = Revision(++writes_))
                                 : void(held.version.hlc = ++writes_);
    }
    held.receipt.served_by = ask.node;
    done(held, now + latency);
  }
  void split() {
    is_split = true;
    apart_ = main_;
  }
  void heal() {
    is_split = false;
    for (const auto& [place, held] : apart_) {
      if (held.version.hlc > main_[place].version.hlc) main_[place] = held;
    }
  }

  Time now{};
  Duration latency = 1ms;
  bool is_split = false;
  bool is_bank_careless = false;

 private:
  std::map<Place, Response> main_, apart_;
  std::uint64_t writes_ = 0;
};

class LabObserver : public testing::Test {
 protected:
  static Observer::Options options(const Desk& desk) {
    std::vector<topology::Member> members;
    for (const NodeId node : desk.situation.nodes)
      members.push_back({.node = node, .client_address = to_string(node), .peer_address = to_string(node), .disk = {}});
    auto map = MUST(topology::found({}, members));
    const auto keyspaces = MUST(experiment::parse_experiment("nodes = 3", "twins")).keyspaces;
    for (const auto& spec : keyspaces) map = MUST(topology::create_keyspace(map, spec));
    return {.keyspaces = keyspaces,
            .map = std::make_shared<topology::Catalog>(map),
            .desk = desk,
            .key_prefix = "",
            .backs_off = true,
            .read_losses = [](const auto&, const auto&, const LossLogs::Done& done) { done(LossPage()); }};
  }
  void pass(Duration time) {
    std::map<NodeId, NodeStatus> statuses;
    for (const NodeId node : desk.situation.nodes) statuses[node].reachable = desk.situation.nodes;
    for (const Time end = store.now + time; store.now < end; store.now += 10ms) {
      observer.run_due(store.now);
      if (store.now.time_since_epoch() % 250ms == 0ms) observer.look(statuses, store.now);
    }
  }
  void split() {
    store.split();
    desk.settings.shares_carts = true;
    desk.situation.troubles = {{"cut-1", fault::Cut{{{n1}, {n2, n3}}}}};
    observer.take(desk, store.now);
  }
  void heal() {
    store.heal();
    desk.settings.shares_carts = false;
    desk.situation.troubles.clear();
    observer.take(desk, store.now);
  }
  const Scene& scene() const { return observer.scene(); }

  Desk desk{.situation = {.nodes = {n1, n2, n3}},
            .settings = {.levels = {{"bank", {}}, {"carts", {Level::one, Level::one}}}}};
  TwoSides store;
  Observer observer{options(desk), store};
};

TEST_F(LabObserver, ACalmClusterCostsNothing) {
  pass(50s);
  EXPECT_EQ(headline(scene()), "3 nodes, all connected. bank serves all clients. carts serves all clients.");
  EXPECT_EQ(scene().wrong, "");
  EXPECT_GT(scene().checked, 4900U);
}

TEST_F(LabObserver, ASplitShowsWhatEachKeyspaceGivesUp) {
  pass(2s);
  split();
  pass(9s);
  EXPECT_THAT(headline(scene()), testing::MatchesRegex("n1 is cut off. bank refuses the clients of n1 .300 unserved.. "
                                                       "carts serves all clients, but [0-9]+ reads were stale."));
  const Why& refused = *scene().reads.example({"bank", n1}, 5);
  EXPECT_THAT(refused.arithmetic, testing::MatchesRegex("1 of 3 replicas can be reached from n1. .* needs 2."));
  EXPECT_THAT(scene().reads.example({"carts", n1}, std::nullopt)->sentence, HasSubstr("and got a stale value: n"));
  EXPECT_TRUE(scene().lost.empty()) << "the other side may still have them";

  heal();
  EXPECT_THAT(headline(scene()), Not(HasSubstr("lost"))) << "no cart was audited yet";
  pass(5s);
  EXPECT_THAT(
      headline(scene()),
      testing::MatchesRegex(
          "All replicas converged .* bank left 1.. reads and 1.. writes unserved at n1, but had no stale reads or "
          "lost writes. carts served all clients, but .* acknowledged writes are lost."));
  EXPECT_EQ(scene().totals("bank")[Mark::refused], 300U);
  ASSERT_FALSE(scene().lost.empty());
  for (const LostWrite& lost : scene().lost) {
    ASSERT_TRUE(lost.winner);
    EXPECT_NE(lost.write.node == n1, lost.winner->node == n1) << "only the other side can have overwritten it";
  }
  EXPECT_EQ(scene().wrong, "");

  split();
  EXPECT_EQ(scene().totals("bank")[Mark::refused], 0U) << "a new fault begins the counts again";
}

TEST_F(LabObserver, AWrongAnswerOfCpTurnsTheLampRedWithinTwoSecondsAndForGood) {
  pass(2s);
  store.is_bank_careless = true;
  split();
  pass(2s);
  EXPECT_THAT(scene().wrong, HasSubstr(" in bank: "));
  heal();
  pass(60s);
  EXPECT_THAT(scene().wrong, HasSubstr(" in bank: "));
}

TEST_F(LabObserver, KeysAreNotForgottenWhileTheLoadRests) {
  pass(3s);
  for (const double rate : {0.0, 100.0}) {
    desk.settings.rate = rate;
    observer.take(desk, store.now);
    pass(100s);
  }
  EXPECT_EQ(scene().wrong, "");
}

TEST_F(LabObserver, SlowResponsesWithoutAFaultLowerTheLoadForAWhile) {
  split();
  store.latency = 300ms;
  pass(5s);
  EXPECT_EQ(busy_in_words(scene()), "") << "the fault may be the cause";
  heal();
  pass(15s);
  EXPECT_THAT(busy_in_words(scene()), HasSubstr("This machine is too busy"));
  const std::uint64_t before = scene().checked;
  pass(2s);
  EXPECT_EQ(scene().checked - before, 25U);
  store.latency = 1ms;
  pass(35s);
  EXPECT_EQ(busy_in_words(scene()), "");
}

// A lost-write log is sorted by the wall clock of its node.
TEST_F(LabObserver, AWrongClockHidesNoRowOfALostWriteLog) {
  std::set<Time> log, seen;
  std::size_t rows_read = 0;
  Observer::Options with_log = options(desk);
  with_log.read_losses = [&](const Lanes::Row& row, const std::string& cursor, const LossLogs::Done& done) {
    LossPage page;
    auto it = cursor.empty() ? log.begin() : log.upper_bound(Time(Duration(std::stoll(cursor))));
    for (; row.second == n1 && it != log.end() && page.losses.size() < 10; ++it, ++rows_read) {
      seen.insert(*it);
      page.losses.emplace_back();
      page.next = std::to_string(it->time_since_epoch().count());
    }
    done(page);
  };
  Observer reader(with_log, store);
  std::map<NodeId, NodeStatus> statuses;
  for (const NodeId node : desk.situation.nodes) statuses[node].reachable = desk.situation.nodes;
  ReplicaStatus& replica = statuses[n1].replicas.emplace_back();
  replica.mode = Mode::ap, replica.role = ReplicaRole::owner;
  const auto lose = [&](int rows, Duration clock_error) {
    for (int i = 0; i < rows; ++i) log.insert((store.now += 1001us) + clock_error);
    replica.counters.set(Counter::concurrent_losses, log.size());
    rows_read = 0;
    reader.look(statuses, store.now);
  };
  for (const std::chrono::seconds by : {60s, -60s}) {
    desk.situation.troubles = {{"clock", fault::StepClock{{n1}, by}}};
    reader.take(desk, store.now);
    lose(35, by);
    desk.situation.troubles.clear();
    reader.take(desk, store.now);
    for (const Duration pause : {1s, 1s, 60s, 1s}) {
      store.now += pause;
      lose(1, {});
      EXPECT_EQ(seen.size(), log.size());
    }
    EXPECT_LE(rows_read, 11U) << "the log is in order again, so its last page is enough";
  }
}

TEST(LabJudge, ItsMemoryDoesNotGrowWithTheTime) {
  TwoSides store;
  Judge judge;
  const auto on_begin = [&judge](const history::Operation& asked, const auto& keyspace) {
    return [&judge, index = judge.begin(asked, keyspace)](history::Operation op, const auto&...) {
      op.index = index;
      judge.end(op);
    };
  };
  load::Traffic traffic({.nodes = {n1, n2}, .keyspaces = {{.name = "carts", .mode = Mode::ap}}, .on_begin = on_begin},
                        store);
  traffic.set({.levels = {{"carts", {}}}}, Time());
  for (; store.now < Time(10min); store.now += 100ms) {
    traffic.run_due(store.now);
    for (const Judge::Audit& audit : judge.due_audits(store.now, 100)) judge.end_audit(audit, "");
    judge.forget(store.now);
    ASSERT_LT(judge.keys(), 150U);
  }
}

TEST(LabJudge, AnAuditIsVoidIfTheCartWasUsedMeanwhile) {
  Judge judge;
  const auto add = [&](const char* item) {
    history::Operation asked;
    asked.keyspace = "carts", asked.key = "cart:1", asked.kind = history::Kind::add, asked.value = history::Value(item);
    asked.index = judge.begin(asked, {.name = "carts", .mode = Mode::ap});
    asked.outcome = Outcome::done, asked.complete = Time(1s), asked.expected = history::Value("");
    asked.version = history::version_text({.hlc = asked.index + 1});
    judge.end(asked);
  };
  add("milk.1.1");
  const auto first = judge.due_audits(Time(2s), 1);
  add("tea.2.1");
  EXPECT_TRUE(judge.end_audit(first.at(0), "milk.1.1").empty());
  const auto lost = judge.end_audit(judge.due_audits(Time(2s), 1).at(0), "tea.2.1");
  ASSERT_EQ(lost.size(), 1U);
  EXPECT_THAT(explain(lost[0]).sentence,
              testing::AllOf(HasSubstr("acknowledged milk in cart:1"), HasSubstr("added tea")));
  EXPECT_TRUE(judge.due_audits(Time(2s), 1).empty());
}

TEST(LabLossLogs, ReadsOnlyAfterANewLossAndOnlyFromTheLastPage) {
  std::size_t rows = 0, rows_read = 0;
  std::set<std::string> seen;
  const auto read = [&](const auto&, const std::string& cursor, const LossLogs::Done& done) {
    LossPage page;
    for (std::size_t i = cursor.empty() ? 0 : std::stoul(cursor); i < rows && page.losses.size() < 10; ++i) {
      page.losses.emplace_back().key = std::to_string(i);
      page.next = std::to_string(i + 1);
    }
    rows_read += page.losses.size();
    done(page);
  };
  LossLogs logs(read, [&](const auto&, const ConcurrentLoss& loss) { seen.insert(loss.key); });
  Scene scene{.keyspaces = {{.name = "carts", .mode = Mode::ap}}};
  auto& counters = scene.statuses[n1].replicas.emplace_back().counters;
  Rng rng(1);
  for (int look = 0; look < 200; ++look) {
    const std::size_t added = rng.chance(0.5) ? rng.below(25) : 0;
    rows += added;
    counters.set(Counter::concurrent_losses, rows);
    rows_read = 0;
    ASSERT_TRUE(logs.catch_up(scene));
    ASSERT_EQ(seen.size(), rows);
    ASSERT_LE(rows_read, added == 0 ? 0 : added + 10);
  }
}

TEST(LabWords, ATimeoutIsNeverCalledARefusal) {
  history::Operation op;
  op.kind = history::Kind::write, op.node = n1, op.outcome = Outcome::unknown;
  const caller::Operation request{.verb = Verb::put, .level = Level::one};
  const Response response = refuse({}, Code::timeout, "no answer");
  const Situation situation{.nodes = {n1, n2, n3}};
  const Why why =
      explain({op, request, response}, {.mode = Mode::cp, .owners = situation.nodes, .situation = situation});
  EXPECT_THAT(why.sentence, Not(HasSubstr("refused")));
  EXPECT_THAT(why.moral, HasSubstr("may have taken effect"));
  EXPECT_THAT(why.arithmetic, HasSubstr("needs 2")) << "a cp write needs a majority at any level";
  const Situation paused{.nodes = situation.nodes, .troubles = {{"", fault::Pause{{n1}}}}};
  EXPECT_THAT(explain({op, request, response}, {.owners = paused.nodes, .situation = paused}).moral,
              HasSubstr("may still have happened"));
}

TEST(LabWords, ADeadNodeRefusesNobodyAndASlowAnswerIsSeen) {
  history::Operation op;
  op.node = n1, op.outcome = Outcome::not_done, op.complete = Time(300ms);
  const Response response = refuse({}, Code::unreachable, "connection refused");
  const Situation whole{.nodes = {n1, n2}};
  EXPECT_EQ(mark_of({op, {}, response}, whole), Mark::down);
  op.outcome = Outcome::done;
  EXPECT_EQ(mark_of({op, {}, {}}, whole), Mark::waited);
}

TEST(LabWords, RefusalsAndSilenceAreToldApartNodeByNode) {
  Scene scene{.now = Time(5s),
              .keyspaces = {{.name = "carts"}},
              .desk = {.situation = {{n1, n2, n3}, {{"", fault::Kill{{n1}}}}}}};
  for (const auto& [node, mark] :
       {std::pair(n1, Mark::refused), std::pair(n1, Mark::stale), std::pair(n2, Mark::unknown)})
    scene.reads.add({"carts", node}, Time(5s), mark,
                    [mark = mark] { return Why{.sentence = mark == Mark::stale ? "old" : "other"}; });
  EXPECT_EQ(headline(scene),
            "n1 is down. carts refuses the clients of n1 (1 unserved), and does not respond to the clients of n2 (1 "
            "unserved); 1 read was stale.");
  EXPECT_EQ(scene.reads.example({"carts", n1}, 5, 1)->sentence, "old") << "a refusal hides no other mark";
}

TEST(LabWords, RefusedWritesHideNoReads) {
  Scene scene{.now = Time(5s),
              .keyspaces = {{.name = "carts", .mode = Mode::ap}},
              .desk = {.situation = {{n1, n2, n3}, {{"", fault::Kill{{n3}}}}},
                       .settings = {.levels = {{"carts", {Level::one, Level::all}}}}}};
  const auto add = [&](Lanes& lanes, NodeId node, Mark mark) {
    lanes.add({"carts", node}, Time(5s), mark, [] { return Why(); });
  };
  for (const NodeId node : {n1, n2, n3}) {
    add(scene.reads, node, node == n3 ? Mark::down : Mark::answered);
    add(scene.writes, node, node == n3 ? Mark::down : Mark::refused);
  }
  add(scene.writes, n1, Mark::unknown);
  EXPECT_EQ(headline(scene), "n3 is down. carts refuses writes at n1 and n2 (3 unserved), but serves reads there.");
  EXPECT_EQ(unserved_in_words(scene, "carts"), "left 1 read unserved at n3, and 4 writes at all nodes");
  for (int i = 0; i < 8; ++i) add(scene.reads, n3, Mark::down);
  add(scene.reads, n1, Mark::election);
  EXPECT_EQ(unserved_in_words(scene, "carts", Of::reads), "left 9 reads unserved at n3 (1 more elsewhere)");
}

TEST(LabWords, ACutOffNodeKeepsClientsWaitingOnlyIfItNeedsOtherNodes) {
  Scene scene{.now = Time(5s),
              .keyspaces = {{.name = "carts", .mode = Mode::ap}},
              .desk = {.situation = {{n1, n2, n3}, {{"", fault::Cut{{{n1}, {n2, n3}}}}}},
                       .settings = {.levels = {{"carts", {Level::one, Level::one}}}}}};
  scene.reads.open({"carts", n1}, scene.now - 100ms);
  EXPECT_EQ(headline(scene), "n1 is cut off. carts serves all clients.");
  scene.writes.open({"carts", n1}, scene.now - 300ms);
  EXPECT_EQ(headline(scene), "n1 is cut off. carts serves all clients. 1 request is waiting.");
  scene.desk.settings.levels["carts"].write = Level::majority;
  EXPECT_EQ(headline(scene), "n1 is cut off. carts keeps the clients of n1 waiting (2 requests).");
}

TEST(LabWords, NobodyIsServedWhileNoNodeRuns) {
  const Scene scene{.keyspaces = {{.name = "bank", .mode = Mode::cp}},
                    .desk = {.situation = {{n1, n2}, {{"", fault::Kill{{n1}}}, {"", fault::Pause{{n2}}}}},
                             .settings = {.levels = {{"bank", {}}}}}};
  EXPECT_EQ(headline(scene), "n1 is down, n2 is paused. bank serves no clients, because no node is running.");
}

TEST(LabScene, CopiesDoNotAgreeWhileAFollowerLags) {
  Scene scene{.desk = {.situation = {.nodes = {n1}}}, .earlier_commits = {{PartitionId(2), LogIndex(9)}}};
  scene.statuses[n1].reachable = {n1};
  ReplicaStatus& replica = scene.statuses[n1].replicas.emplace_back();
  replica.partition = PartitionId(2), replica.leader = n2, replica.applied = LogIndex(8);
  EXPECT_FALSE(scene.do_copies_agree());
  replica.applied = LogIndex(9);
  EXPECT_TRUE(scene.do_copies_agree());
}

TEST(LabWords, SaysWhatIsWrong) {
  const auto words = [](const std::vector<fault::Fault>& faults) {
    Situation situation{.nodes = {n1, n2, n3}};
    for (const fault::Fault& fault : faults) situation.troubles.push_back({"", fault});
    return in_words(situation);
  };
  EXPECT_EQ(words({fault::Delay{{{n1, n3}}, 1s}, fault::Delay{{{n2, n3}}, 1s}}), "2 links of n3 are slow");
  EXPECT_EQ(words({fault::Cut{{{n1}, {n2}}, true}}), "n1 cannot send to n2");
  EXPECT_EQ(words({fault::Cut{{{n1}, {n2}}, true}, fault::Cut{{{n3}, {n1}}, true}}), "n1 is cut off");
  EXPECT_EQ(words({fault::Cut{{{n1}, {n2}, {n3}}}}), "the network is split into 3 parts, and none has a majority");
  EXPECT_EQ(words({fault::Kill{{n2}}, fault::StepClock{{n3}, -2s}}), "n2 is down, the clock of n3 is 2.0 s behind");
  EXPECT_EQ(words({fault::Kill{{n1}}, fault::Pause{{n2}}, fault::Kill{{n3}}, fault::Loss{{{n1, n2}}, 0.1}}),
            "n1 is down, n2 is paused, 2 more faults are active");
}

}  // namespace
}  // namespace rift::chaos::lab
