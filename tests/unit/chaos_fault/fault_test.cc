#include "chaos/fault/fault.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"

namespace rift::chaos::fault {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

TEST(Cut, TakesAllLinksBetweenItsGroups) {
  EXPECT_THAT((Cut{.groups = {{n1, n2}, {n3}}}.links()),
              UnorderedElementsAre(Link{n1, n3}, Link{n2, n3}, Link{n3, n1}, Link{n3, n2}));
  EXPECT_EQ((Cut{.groups = {{n1}, {n2}, {n3}}}.links().size()), 6U);
}

TEST(Cut, OneWayTakesOnlyWhatTheFirstGroupSends) {
  EXPECT_THAT((Cut{.groups = {{n1}, {n2, n3}}, .is_one_way = true}.links()), ElementsAre(Link{n1, n2}, Link{n1, n3}));
}

TEST(Fault, DescribesItselfForTheHistoryAndForPeople) {
  const Fault cut = Cut{.groups = {{n1, n2}, {n3}}};
  EXPECT_EQ(name_of(cut), "cut");
  EXPECT_EQ(describe(cut), "cut n1 n2 / n3");
  EXPECT_EQ(describe(Cut{.groups = {{n1}, {n2, n3}}, .is_one_way = true}), "cut n1 > n2 n3");
  EXPECT_EQ(describe(Cut{.groups = {{NodeId()}, {n2}}}), "cut c / n2");
  EXPECT_EQ(describe(Delay{.links = {{n1, n2}}, .delay = milliseconds(50)}), "delay n1>n2 by 50 ms");
  EXPECT_EQ(describe(Delay{.links = {{n1, n2}}, .delay = milliseconds(50), .jitter = milliseconds(5)}),
            "delay n1>n2 by 50 ms +- 5");
  EXPECT_EQ(describe(Loss{.links = links_between({n1, n2, n3}, {n1, n2, n3}), .share = 0.2}),
            "lose 20 % of the packets of 6 links");
  EXPECT_EQ(describe(Limit{.links = {{n1, n2}}, .bytes_per_second = 8000}), "limit n1>n2 to 64 kbit/s");
  EXPECT_EQ(describe(Kill{{n1, n2}}), "kill n1 n2");
  EXPECT_EQ(describe(StepClock{.nodes = {n1}, .by = milliseconds(-1500)}), "set the clock of n1 -1.5 s");
  EXPECT_EQ(describe(Disk{.nodes = {n1}, .trouble = DiskTrouble::failing_sync}), "disk of n1: failing sync");
  EXPECT_EQ(describe(ChangeMembers{.move = MemberMove::replace, .node = n2}), "replace n2");
}

TEST(Fault, NamesTheNodesThatItHitsDirectly) {
  EXPECT_THAT(nodes_of(Kill{{n1, n2}}), ElementsAre(n1, n2));
  EXPECT_THAT(nodes_of(ChangeMembers{.move = MemberMove::remove, .node = n2}), ElementsAre(n2));
  EXPECT_THAT(nodes_of(Cut{.groups = {{n1}, {n2}}}), IsEmpty());
  EXPECT_THAT(nodes_of(Garble{.repeat = 0.1}), IsEmpty());
}

}  // namespace
}  // namespace rift::chaos::fault
