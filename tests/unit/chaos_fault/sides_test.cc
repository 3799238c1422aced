#include "chaos/fault/sides.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"

namespace rift::chaos::fault {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const Nodes five = {n1, n2, n3, n4, n5};

Sides sides(const Cut& cut, std::optional<NodeId> leader) { return sides_of(five, cut.links(), leader); }

TEST(Sides, PutTheSmallerPartInTheMinorityWhoeverLeads) {
  for (const NodeId leader : five) {
    const Sides split = sides({.groups = {{n1, n2}, {n3, n4, n5}}}, leader);
    EXPECT_THAT(split.majority, ElementsAre(n3, n4, n5));
    EXPECT_THAT(split.minority, ElementsAre(n1, n2));
  }
}

TEST(Sides, HaveNoMajorityWhereNoNodeReachesOne) {
  const Sides shattered = sides({.groups = {{n1}, {n2}, {n3}, {n4}, {n5}}}, n1);
  EXPECT_THAT(shattered.majority, IsEmpty());
  EXPECT_EQ(shattered.minority, five);
  const Cut halves{.groups = {{n1, n2}, {n3, n4}}};
  EXPECT_THAT(sides_of({n1, n2, n3, n4}, halves.links(), n1).majority, IsEmpty());
}

// n3 reaches both pairs. As the leader it serves all; as a follower it leaves the other pair
// without.
TEST(Sides, DependOnTheLeaderOfABridge) {
  const Cut bridge{.groups = {{n1, n2}, {n4, n5}}};
  EXPECT_EQ(sides(bridge, n3).majority, five);
  EXPECT_THAT(sides(bridge, n1).majority, ElementsAre(n1, n2, n3));
}

TEST(Sides, CountANodeThatOnlySendsOrOnlyReceivesAsCutOff) {
  EXPECT_THAT(sides({.groups = {{n1}, {n2, n3, n4, n5}}, .is_one_way = true}, n1).minority, ElementsAre(n1));
  EXPECT_THAT(sides({.groups = {{n2, n3, n4, n5}, {n1}}, .is_one_way = true}, n1).minority, ElementsAre(n1));
}

TEST(Sides, GiveEverybodyToTheMajorityWithoutACut) { EXPECT_THAT(sides({}, std::nullopt).minority, IsEmpty()); }

TEST(WithoutQuorum, CountsOnlyTheOwners) {
  const Nodes all = {NodeId(1), NodeId(2), NodeId(3), NodeId(4), NodeId(5)};
  const Links cut = Cut{{{NodeId(1), NodeId(2)}, {NodeId(3), NodeId(4), NodeId(5)}}}.links();
  EXPECT_EQ(without_quorum(all, {NodeId(1), NodeId(2), NodeId(3)}, cut), (Nodes{NodeId(3), NodeId(4), NodeId(5)}));
  EXPECT_EQ(without_quorum(all, all, cut), (Nodes{NodeId(1), NodeId(2)}));
}

}  // namespace
}  // namespace rift::chaos::fault
