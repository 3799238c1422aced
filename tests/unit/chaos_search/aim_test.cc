#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "chaos/search/hidden_steps.h"
#include "chaos/search/schedules.h"

namespace rift::chaos::search {
namespace {

const std::string shop_file = R"(nodes = 3
  length = "20s"
  check = "true"
  service = [{name = "shop", on = "all", command = "a", ready = "b"}]
)";

bool hides(const std::string& first, const std::string& second) {
  const std::string steps = "step = [{at = '2s', for = '10s', " + first + "}, {" + second + "}]";
  return has_hidden_step(MUST(experiment::parse_experiment(shop_file + steps, "e")));
}

TEST(HiddenSteps, AreThoseWithoutAnOpenLinkOrARunningNode) {
  const std::string within = "at = '3s', for = '9s', ", beyond = "at = '3s', for = '10s', ";
  EXPECT_TRUE(hides("cut = 'n1 / rest'", within + "loss = 'n1 / rest', share = 0.1"));
  EXPECT_FALSE(hides("cut = 'n1 / rest'", beyond + "loss = 'n1 / rest', share = 0.1"));
  EXPECT_FALSE(hides("cut = 'n1 / rest'", within + "loss = 'n2 / rest', share = 0.1"));
  EXPECT_TRUE(hides("cut = 'leader / rest'", within + "cut = 'n2 > rest'")) << "n2 may lead";
  EXPECT_TRUE(hides("kill = 'all'", beyond + "reset = 'c / all'"));
  EXPECT_TRUE(hides("pause = 'n2'", within + "clock = 'n2', by = '1s'"));
  EXPECT_TRUE(hides("kill = 'shop'", within + "cut = 'shop(n1) / rest'"));
  EXPECT_FALSE(hides("kill = 'shop(n2)'", within + "pause = 'shop'"));
}

TEST(Schedules, AimAtServicesAndAtRepliesInFlight) {
  const auto shop = MUST(experiment::parse_experiment(shop_file, "e"));
  const Draft calm = MUST(Draft::of(shop));
  std::map<std::string, int> during_slow_replies, all;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const Draft drawn = MUST(with_drawn_faults(calm, {.seed = seed, .is_possible = [](const auto&) { return true; }}));
    const auto one = MUST(drawn.parse());
    EXPECT_FALSE(has_hidden_step(one)) << one.source;
    const auto slow = std::ranges::find(one.steps, R"(delay = "all > c")", &experiment::Step::text);
    for (const experiment::Step& step : one.steps) {
      ++all[step.text];
      if (slow != one.steps.end() && step.at > slow->at && step.at < one.end_of(*slow))
        ++during_slow_replies[step.text];
    }
  }
  EXPECT_GE(during_slow_replies[R"(reset = "c / all")"], 20);
  EXPECT_GE(during_slow_replies[R"(kill = "shop")"], 20);
  EXPECT_GE(all[R"(delay = "rest > n3")"], 20);
  EXPECT_GT(all[R"(pause = "shop")"], 0);
}

}  // namespace
}  // namespace rift::chaos::search
