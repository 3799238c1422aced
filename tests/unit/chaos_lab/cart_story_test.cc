// The cart story on simulated nodes, and what the lab, the demo and the report say about it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "chaos/lab/cart_story_json.h"
#include "chaos/report/cart_pages.h"
#include "chaos/report/html_parts.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::lab::cart_story_test {
namespace {

using experiment::Cart;
using experiment::CartStory;
using report::CartReply;
using testing::HasSubstr;
using testing::Not;
using Copies = std::array<Cart, 3>;

constexpr std::size_t read_page = 3;
constexpr std::size_t heal_page = 5;

CartStory told(const experiment::Experiment& cluster = experiment::cart_story_cluster(), std::uint64_t seed = 1) {
  run::SimSystem system(seed);
  return MUST(experiment::run_cart_story(cluster, system));
}

Copies everywhere(const Cart& cart) { return {cart, cart, cart}; }

// The seeds let each of the three nodes lead before the cut.
TEST(CartStory, CpRefusesApLosesTheTeaAndMergingStillReadsStale) {
  const Cart bread = {"bread"};
  const Cart with_tea = {"bread", "tea"};
  const Cart with_rice = {"bread", "rice"};
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    const auto [cp, ap, merging] = told(experiment::cart_story_cluster(), seed);
    for (const experiment::CartStore& store : {cp, ap, merging}) {
      EXPECT_EQ(store.cut.copies, everywhere(bread));
      EXPECT_EQ(store.tea.outcome, Outcome::done);
      EXPECT_EQ(store.read.copies, (Copies{with_tea, with_tea, bread}));
    }
    EXPECT_EQ(cp.read.outcome, Outcome::not_done);
    EXPECT_EQ(cp.rice.outcome, Outcome::not_done);
    EXPECT_EQ(cp.heal.copies, everywhere(with_tea));
    EXPECT_EQ(cp.heal.answer, with_tea);
    EXPECT_EQ(ap.read.answer, bread);
    EXPECT_EQ(ap.rice.copies, (Copies{with_tea, with_tea, with_rice}));
    EXPECT_EQ(ap.heal.copies, everywhere(with_rice));
    EXPECT_EQ(merging.read.answer, bread);
    EXPECT_EQ(merging.heal.copies, everywhere({"bread", "tea", "rice"}));
  }
}

TEST(CartStory, NamesWhatEachStoreGaveUp) {
  const auto [cp, ap, merging] = report::cart_tallies(told());
  const auto costs = [](const report::CartTally& it) { return std::tuple(it.refused, it.stale, it.lost, it.gave_up); };
  EXPECT_EQ(costs(cp), std::tuple(2, 0, 0, "availability"));
  EXPECT_EQ(costs(ap), std::tuple(0, 1, 1, "consistency"));
  EXPECT_EQ(costs(merging), std::tuple(0, 1, 0, "consistency"));
}

TEST(CartStory, ShowsTheStaleCartOfACpStoreThatReadsAtOne) {
  experiment::Experiment cluster = experiment::cart_story_cluster();
  cluster.keyspaces.front().read = Level::one;
  const CartStory story = told(cluster);
  const report::CartPanel cp = report::cart_pages(story).at(read_page).panels[0];
  EXPECT_EQ(cp.reply, CartReply::stale);
  EXPECT_EQ(cp.reply_words, "bread (tea is missing)");
  EXPECT_EQ(report::cart_tallies(story)[0].gave_up, "consistency and availability");
  for (const std::string& text : {report::cart_story_text(story), report::cart_story_html(story).str()})
    EXPECT_THAT(text, Not(HasSubstr("stays Consistent")));
}

TEST(CartStory, BlamesNoLossOnAnApStoreThatDidNotServeTheLaptop) {
  experiment::Experiment cluster = experiment::cart_story_cluster();
  cluster.keyspaces[1].read = cluster.keyspaces[1].write = Level::majority;
  const CartStory story = told(cluster);
  const auto pages = report::cart_pages(story);
  EXPECT_EQ(pages.at(read_page).panels[1].reply_words, "no answer");
  EXPECT_EQ(pages.at(heal_page).panels[1].lost, Copies());
  EXPECT_THAT(report::cart_story_text(story), Not(HasSubstr("is lost")));
}

TEST(CartStory, SendsTheLaptopsWriteAlthoughItsReadFailed) {
  experiment::Experiment cluster = experiment::cart_story_cluster();
  cluster.keyspaces[1].read = Level::majority;
  const experiment::CartStore ap = told(cluster).ap;
  EXPECT_NE(ap.read.outcome, Outcome::done);
  EXPECT_EQ(ap.rice.outcome, Outcome::done);
  EXPECT_EQ(ap.rice.copies[2], (Cart{"bread", "rice"}));
}

TEST(CartStory, DrawsTheMessagesThatCarriedTheCart) {
  const auto pages = nlohmann::json::parse(MUST(cart_story_json())).at("pages");
  const auto hop = [](const char* from, const char* to, const char* item, bool is_dropped) {
    return nlohmann::json{{"from", from}, {"to", to}, {"item", item}, {"dropped", is_dropped}};
  };
  for (const nlohmann::json& panel : pages[2]["panels"])
    EXPECT_EQ(panel["hops"], nlohmann::json({hop("n1", "n2", "tea", false), hop("n1", "n3", "tea", true)}));
  EXPECT_EQ(pages[heal_page]["panels"][0]["hops"], nlohmann::json::array({hop("n1", "n3", "tea", false)}));
  EXPECT_EQ(pages[heal_page]["panels"][1]["lost"], nlohmann::json(Copies{Cart{"tea"}, Cart{"tea"}, Cart{}}));
}

}  // namespace
}  // namespace rift::chaos::lab::cart_story_test
