// From the shoppers through the judge to the comparison, on models of three-node stores. n1 leads
// at first, and is cut off from 5 s to 25 s.
#include <cstdlib>
#include <fstream>
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/load/load.h"
#include "chaos/report/comparison.h"
#include "chaos/report/leadership.h"
#include "example_story.h"

namespace rift::chaos::report {
namespace {

using ::testing::HasSubstr;

enum class Design : std::uint8_t {
  consensus,  // n1 serves nothing during the cut
  standby,    // n1 reads its old copy during the cut, but its writes reach the others
  failover,   // n1 keeps its own copy until 30 s, and then discards it
  leaderless  // the same until the heal; then the last write wins
};

// Requests take a random time. Some writes time out, and take effect later.
class ModelStore final : public load::Store {
 public:
  ModelStore(Design design, std::uint64_t seed) : design_(design), rng_(seed) {
    events_.emplace(at_ms(5000), [this] { apart_ = main_, is_apart_ = true; });
    events_.emplace(at_ms(design == Design::failover ? 30000 : 25000), [this] { rejoin(); });
  }

  void submit(const load::Ask& ask, Done done) override {
    EXPECT_TRUE(ask.request.verb == Verb::get || ask.request.verb == Verb::put);
    if (ask.request.verb == Verb::put && rng_.chance(0.05)) {
      events_.emplace(now_ + std::chrono::seconds(2), [this, ask] { carry_out(ask); });
      Response unknown;
      unknown.outcome = Outcome::unknown;
      unknown.code = Code::timeout;
      return done(unknown, now_);
    }
    const Duration longest = std::chrono::milliseconds(rng_.chance(0.1) ? 900 : 9);
    events_.emplace(now_ + rng_.between(Duration(1), longest), [this, ask, done] { done(carry_out(ask), now_); });
  }

  void run_until(Time time) {
    while (!events_.empty() && events_.begin()->first <= time) {
      const auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    now_ = time;
  }

  check::FinalState final_state() const {
    check::FinalState state;
    for (const auto& [key, held] : main_) state[key] = {held.second};
    return state;
  }

 private:
  using Copy = std::map<std::string, std::pair<Time, std::string>>;

  Response carry_out(const load::Ask& ask) {
    const bool is_cut_off = is_apart_ && ask.node == NodeId(1), is_read = ask.request.verb == Verb::get;
    if (is_cut_off && design_ == Design::consensus) return refuse({}, Code::no_leader, "no leader");
    Copy& copy = is_cut_off && (is_read || design_ != Design::standby) ? apart_ : main_;
    const std::string key = ask.request.key.to_string();
    Response response;
    response.found = is_read && copy.contains(key);
    if (response.found) response.value = Bytes(copy[key].second);
    if (!is_read) copy[key] = {now_, ask.request.value.to_string()};
    return response;
  }

  void rejoin() {
    is_apart_ = false;
    if (design_ != Design::leaderless) return;
    for (const auto& [key, held] : apart_) main_[key] = std::max(main_[key], held);
  }

  Design design_;
  Rng rng_;
  Time now_{};
  std::multimap<Time, std::function<void()>> events_;
  Copy main_;
  Copy apart_;
  bool is_apart_ = false;
};

experiment::Outcome model_outline(Design design) {
  const fault::Nodes one{NodeId(1)}, others{NodeId(2), NodeId(3)};
  experiment::Outcome outcome;
  outcome.timeline = {
      .cut = at_ms(5000), .heal = at_ms(25000), .end = at_ms(35000), .majority = others, .minority = one};
  outcome.injected = {
      {.text = "cut", .fault = fault::Cut{{one, others}}, .begin = at_ms(5000), .end = at_ms(25000), .minority = one}};
  for (const NodeId node : others) outcome.injected[0].effect.links.push_back({NodeId(1), node, 60, 0, 1});
  outcome.results.subject = {.store = "Model",
                             .version = "1.2.3",
                             .failure_timeout = "1500ms",
                             .settings = "fsync=on",
                             .network = check::NetworkKind::packets};
  if (design == Design::leaderless) return outcome;
  outcome.claims = {{"shop", NodeId(1), at_ms(0), at_ms(design == Design::failover ? 29900 : 8000)},
                    {"shop", NodeId(2), at_ms(6500), at_ms(35000)}};
  return outcome;
}

// Every model promises to be durable.
Story shop_on(Design design, std::uint64_t seed, load::Workload workload = load::Workload::shopper) {
  experiment::Outcome outcome = model_outline(design);
  const load::LoadOptions options{.seed = seed,
                                  .workload = workload,
                                  .nodes = outcome.timeline.nodes(),
                                  .keyspaces = {{.keyspace = "shop",
                                                 .mode = workload == load::Workload::cart ? Mode::ap : Mode::cp,
                                                 .keys = 2,
                                                 .speak_redis = true}},
                                  .period = std::chrono::milliseconds(333)};
  ModelStore store(design, seed);
  load::Recorder recorder;
  const auto clients = MUST(load::Load::create(options, recorder, store));
  while (const auto due = clients->next_due()) {
    store.run_until(*due);
    clients->run_due(*due);
  }
  store.run_until(at_ms(60000));
  outcome.history = recorder.take();
  check::Evidence evidence;
  evidence.keyspace = "shop";
  evidence.has_versions = false;
  evidence.has_plain_additions = options.has_plain_additions("shop");
  evidence.operations = outcome.history.operations;
  evidence.timeline = outcome.timeline;
  evidence.faults = {{"cut", evidence.timeline.cut, evidence.timeline.heal}};
  evidence.final_state = store.final_state();
  evidence.owners = 1;
  evidence.digests = {"same"};
  check::Demands demands{.majority = {},
                         .minority = {},
                         .healed = check::Service::any,
                         .attempts_per_side_min = 0,
                         .contended_keys_min = 0};
  demands.not_linearizable = demands.stale = demands.objects = check::Violation::ignored;
  demands.lost_while_healthy = check::Violation::forbidden;
  check::Row& row = outcome.results.rows.emplace_back(check::judge(evidence, {.healthy_until = at_ms(5000)}, demands));
  row.store = "Model";
  row.promises = {"durable"};
  return make_story(example_experiment(), outcome);
}

constexpr std::uint64_t shopper_seeds = 10;

Toll toll_of(const Story& story) { return story.costs[0].toll.value_or(Toll()); }

TEST(Shoppers, LoseNothingInALinearizableStore) {
  for (std::uint64_t seed = 1; seed <= shopper_seeds; ++seed) {
    const Story story = shop_on(Design::consensus, seed);
    ASSERT_EQ(story.results.rows[0].verdict, check::Verdict::pass) << seed << table(story);
    EXPECT_THAT(tell_leadership(story).back(), HasSubstr("No lost write was found."));
  }
}

TEST(Shoppers, DoNotBlameADurableStoreForWhatClientsOverwrote) {
  for (std::uint64_t seed = 1; seed <= shopper_seeds; ++seed) {
    for (const Story& story : {shop_on(Design::standby, seed), shop_on(Design::leaderless, seed),
                               shop_on(Design::consensus, seed, load::Workload::cart)}) {
      ASSERT_EQ(story.results.rows[0].verdict, check::Verdict::expected) << seed << table(story);
      EXPECT_GT(toll_of(story).total(), 0U);
      EXPECT_EQ(toll_of(story).overwritten, toll_of(story).total());
      EXPECT_EQ(toll_of(story).to_two_leaders, 0U);
      EXPECT_EQ(story.promises[0].back().seen, Seen::not_shown);
    }
  }
}

TEST(Shoppers, DoNotRaceWithThemselves) {
  for (const Design design : {Design::standby, Design::failover, Design::leaderless})
    EXPECT_EQ(toll_of(shop_on(design, 1)).to_races, 0U);
}

TEST(Shoppers, ConvictAStoreThatRollsBack) {
  for (std::uint64_t seed = 1; seed <= shopper_seeds; ++seed) {
    const Story story = shop_on(Design::failover, seed);
    ASSERT_EQ(story.results.rows[0].verdict, check::Verdict::fail) << seed << table(story);
    const Toll toll = toll_of(story);
    EXPECT_GT(toll.to_two_leaders, 0U);
    EXPECT_EQ(toll.unexplained(), 0U) << seed;
    EXPECT_EQ(story.promises[0].back().seen, Seen::broken);
    EXPECT_THAT(tell_leadership(story),
                testing::ElementsAre("Leader: n1 from 0.0 s to 29.9 s and n2 from 6.5 s to the end.",
                                     "Both n1 and n2 claimed to lead from 6.5 s to 29.9 s.",
                                     HasSubstr("while there were two leaders")));
  }
}

TEST(Shoppers, AreNotExcusedByAnEarlierWriteThatSurvived) {
  std::vector<check::Operation> operations = example_losses();
  operations.resize(2);  // milk, and later tea
  for (check::Operation& op : operations) op.expected = "";
  const auto is_overwritten = [&operations](const char* left) {
    const check::FinalState end{{"cart:7", {left}}};
    check::LostElements elements = check::find_lost_elements(operations, "carts", end);
    check::mark_overwritten(operations, "carts", end, elements);
    return elements.lost.at(0).is_overwritten;
  };
  EXPECT_TRUE(is_overwritten("tea.9.12"));
  EXPECT_FALSE(is_overwritten("milk.7.31"));
  operations[0].outcome = Outcome::unknown;
  EXPECT_TRUE(is_overwritten("milk.7.31"));
  operations[1].expected = "milk.7.31";
  EXPECT_FALSE(is_overwritten("milk.7.31"));
}

TEST(Leadership, IgnoresAnOverlapOfOneSampleAndOtherKeyspaces) {
  const std::vector<experiment::LeaderClaim> claims{{"a", NodeId(1), at_ms(0), at_ms(5200)},
                                                    {"b", NodeId(3), at_ms(0), at_ms(9000)},
                                                    {"a", NodeId(2), at_ms(5000), at_ms(9000)}};
  EXPECT_TRUE(find_two_leaders(claims, "a").empty());
}

TEST(Comparison, NamesTheConditionsOfEachRunInEveryFormat) {
  std::vector<Story> stories{example_story(), shop_on(Design::consensus, 1), shop_on(Design::standby, 1),
                             shop_on(Design::failover, 1), shop_on(Design::leaderless, 1)};
  stories[0].why_inconclusive = "this machine was busy";
  stories[1].injected[0].end = at_ms(22400);
  stories[3].results.subject.variant = "down_after=30s";
  const std::map<std::string, std::string> formats{{"txt", comparison_table(stories)},
                                                   {"html", comparison_html(stories)},
                                                   {"md", comparison_markdown(stories)},
                                                   {"svg", comparison_svg(stories)},
                                                   {"json", comparison_json(stories)}};
  for (const auto& [format, text] : formats) {
    for (const char* part :
         {"machine was busy", "after=30s)", "1.2.3", "1500ms", "packets", format == "json" ? "17400" : "cut for 17.4 s",
          format == "svg" ? "writes lost" : "fsync=on"})
      EXPECT_NE(text.find(part), std::string::npos) << format << " lacks " << part;
    if (const char* path = std::getenv("RIFT_COMPARISON_OUT")) std::ofstream(path + ('.' + format)) << text;
  }
}

}  // namespace
}  // namespace rift::chaos::report
