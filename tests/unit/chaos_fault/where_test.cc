#include "chaos/fault/where.h"

#include <algorithm>
#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"

namespace rift::chaos::fault {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;

constexpr NodeId leader{3};
constexpr std::uint64_t seeds = 30;

Facts facts_of_five() {
  return {
      .nodes = nodes({5, 2, 3, 1, 4}),
      .cut_off = nodes({4}),
      .leader = [](const std::string& keyspace) { return keyspace == "idle" ? std::nullopt : std::optional(leader); },
      .owners =
          [](const std::string&, const std::string&) {
            return nodes({3, 1});
          }};
}

std::vector<Nodes> groups(const std::string& text, std::uint64_t seed = 1, const Facts& facts = facts_of_five()) {
  Rng rng(seed);
  const Where where = MUST(parse_where(text));
  return MUST(resolve(where, facts, rng));
}

std::vector<Cut> cuts(const std::string& text, std::uint64_t seed, const Facts& facts = facts_of_five()) {
  Rng rng(seed);
  const Where where = MUST(parse_where(text));
  return MUST(resolve_cuts(where, facts, rng));
}

Error error_of(const std::string& text, const Facts& facts = facts_of_five()) {
  const auto where = parse_where(text);
  if (!where) return where.error();
  Rng rng(1);
  return resolve_cuts(*where, facts, rng).error();
}

// Counts the nodes with which `node` can still exchange messages both ways, itself included.
std::size_t reach(const std::vector<Cut>& cuts, NodeId node) {
  std::set<Link> links;
  for (const Cut& cut : cuts) {
    for (const Link& link : cut.links()) links.insert(link);
  }
  const Nodes all = facts_of_five().nodes;
  return static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [&](NodeId other) {
    return !links.contains({node, other}) && !links.contains({other, node});
  }));
}

TEST(Where, NamesNodesAndRoles) {
  EXPECT_THAT(groups("n1, n4 / rest"), ElementsAre(nodes({1, 4}), nodes({2, 3, 5})));
  EXPECT_THAT(groups("leader / rest"), ElementsAre(nodes({3}), nodes({1, 2, 4, 5})));
  EXPECT_THAT(groups("leader(bank)"), ElementsAre(nodes({3})));
  EXPECT_THAT(groups("cut-off"), ElementsAre(nodes({4})));
  EXPECT_THAT(groups("all"), ElementsAre(SizeIs(5)));
  EXPECT_THAT(groups("c / n1"), ElementsAre(Nodes{NodeId()}, nodes({1})));
}

TEST(Where, ReadsCapitalLettersAndAnyBlanks) {
  const Where plain = MUST(parse_where("leader(Bank), n1 / rest"));
  EXPECT_EQ(MUST(parse_where(" Leader( Bank ),N1\t/  REST ")), plain);
  EXPECT_EQ(plain.groups[0][0].keyspace, "Bank");  // the name of a keyspace stays as it is
}

TEST(Where, DrawsRandomNodesThatAreNotNamedYet) {
  std::set<Nodes> drawn;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const auto split = groups("any, leader / rest", seed);
    EXPECT_THAT(split[0], SizeIs(2));
    EXPECT_THAT(split[0], Contains(leader));
    EXPECT_TRUE(std::is_sorted(split[0].begin(), split[0].end()));
    EXPECT_THAT(groups("follower", seed)[0], Not(Contains(leader)));
    drawn.insert(split[0]);
  }
  EXPECT_THAT(drawn, SizeIs(4));
  EXPECT_EQ(groups("any / rest", 9), groups("any / rest", 9));
}

TEST(Where, DrawsAsManyAsAMinorityHas) {
  EXPECT_THAT(groups("minority / rest"), ElementsAre(SizeIs(2), SizeIs(3)));
  EXPECT_THAT(groups("majority / rest"), ElementsAre(SizeIs(3), SizeIs(2)));
  Facts four = facts_of_five();
  four.nodes = nodes({1, 2, 3, 4});
  EXPECT_THAT(groups("minority / rest", 1, four), ElementsAre(SizeIs(1), SizeIs(3)));
}

TEST(Where, TakesOwnersInTheirOrder) {
  EXPECT_THAT(groups("owner(carts,milk)"), ElementsAre(nodes({3})));
  EXPECT_THAT(groups("leader / owner(carts,milk)"), ElementsAre(nodes({3}), nodes({1})));
  EXPECT_THAT(error_of("leader / owner(carts,a), owner(carts,b)").detail,
              HasSubstr("no replica of b is left to select"));
}

TEST(Where, CallsOnlyNodesWithACopyFollowers) {
  Facts facts = facts_of_five();
  facts.voters = [](const std::string&) { return nodes({1, 3}); };
  for (std::uint64_t seed = 0; seed < seeds; ++seed) EXPECT_EQ(groups("follower", seed, facts)[0], nodes({1}));
}

TEST(Where, LeavesABridgeOneNodeThatReachesAll) {
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const auto middle = cuts("follower, follower / follower, follower", seed);
    EXPECT_EQ(reach(middle, leader), 5U);
    const auto end = cuts("leader, follower / follower, follower", seed);
    EXPECT_EQ(reach(end, leader), 3U);
  }
}

TEST(Where, InARingEverybodyReachesAMajorityAndNobodyReachesAll) {
  std::set<std::vector<Link>> drawn;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const auto ring = cuts("ring", seed);
    for (const NodeId node : facts_of_five().nodes) EXPECT_EQ(reach(ring, node), 3U);
    std::vector<Link> links;
    for (const Cut& cut : ring) links.push_back(cut.links().front());
    std::sort(links.begin(), links.end());
    drawn.insert(links);
  }
  EXPECT_GT(drawn.size(), 6U);
}

TEST(Where, PutsEachNodeAlone) {
  const auto shattered = cuts("each", 1);
  for (const NodeId node : facts_of_five().nodes) EXPECT_EQ(reach(shattered, node), 1U);
}

TEST(Where, CutsOneWay) {
  const Cut mute = cuts("leader > rest", 1).front();
  EXPECT_THAT(mute.links(), SizeIs(4));
  EXPECT_THAT(mute.links(), Contains(Link{leader, NodeId(1)}));
  EXPECT_FALSE(MUST(parse_where("owner(carts,a>b) / rest")).is_one_way);
}

TEST(Where, FindsTheLinksOfNodes) {
  const auto links = [](const std::string& text) {
    Rng rng(1);
    const Where where = MUST(parse_where(text));
    return MUST(resolve_links(where, facts_of_five(), rng));
  };
  EXPECT_THAT(links("n1"), SizeIs(8));  // to and from everybody else
  EXPECT_THAT(links("n1, n2"), SizeIs(14));
  EXPECT_THAT(links("all"), SizeIs(20));
  EXPECT_THAT(links("n1 / n2"), ElementsAre(Link{NodeId(1), NodeId(2)}, Link{NodeId(2), NodeId(1)}));
  EXPECT_THAT(links("n1 > n2"), ElementsAre(Link{NodeId(1), NodeId(2)}));
}

TEST(Where, SaysWhatIsWrongWithItsText) {
  EXPECT_EQ(error_of("leeder / rest").detail, "'leeder' is neither a node nor a role; did you mean 'leader'?");
  EXPECT_EQ(error_of("n0 / rest").code, Code::invalid);
  EXPECT_EQ(error_of("").detail, "a group of nodes is empty");
  EXPECT_EQ(error_of("leader /").detail, "a group of nodes is empty");
  EXPECT_EQ(error_of("n1, N1 / rest").detail, "n1 is named twice");
  EXPECT_EQ(error_of("n1 > n2 > n3").detail, "a one-way fault needs exactly two groups, as in: n1 > n2");
  EXPECT_EQ(error_of("any(bank)").detail, "'any' does not accept arguments");
  EXPECT_EQ(error_of("leader(bank / rest").detail, "missing ')' in 'leader(bank / rest'");
  EXPECT_EQ(error_of("owner / rest").detail, "expected the form owner(KEYSPACE,KEY)");
  EXPECT_EQ(error_of("owner(carts) / rest").detail, "expected the form owner(KEYSPACE,KEY)");
  EXPECT_EQ(error_of("leader(bank,k) / rest").detail, "expected the form leader(KEYSPACE)");
}

TEST(Where, SaysWhatTheClusterLacks) {
  EXPECT_EQ(error_of("leader(idle) / rest").code, Code::not_ready);
  EXPECT_EQ(error_of("follower(idle) / rest").code, Code::not_ready);
  EXPECT_THAT(error_of("n9 / rest").detail, HasSubstr("n9 is named twice or is not a running node"));
  EXPECT_EQ(error_of("majority, minority / rest").detail,
            "a node group of this fault is empty: all nodes that it could select are already in other groups");
  EXPECT_EQ(error_of("majority / majority").detail,
            "this experiment step needs more nodes in a role (such as follower) than are available");
  EXPECT_EQ(error_of("leader").detail, "a cut needs two groups, as in: leader / rest");
}

}  // namespace
}  // namespace rift::chaos::fault
