#include "chaos/experiment/explain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"

namespace rift::chaos::experiment {
namespace {

using ::testing::HasSubstr;

std::string told(const std::string& keys) {
  const Experiment made = MUST(parse_experiment("[[step]]\nat = \"5s\"\nfor = \"2s\"\n" + keys, "tea"));
  return tell(made.steps.front(), made);
}

TEST(Explain, TellsEachActionInWords) {
  EXPECT_EQ(told("cut = \"leader(bank), any / rest\""),
            "for 2 s a cut separates the leader of bank and a random node from the others");
  EXPECT_EQ(told("cut = \"n1 / n2, n3 / rest\""), "for 2 s a cut separates these sides: n1; n2 and n3; the others");
  EXPECT_EQ(told("cut = \"leader > rest\""), "for 2 s traffic from the leader does not reach the others");
  EXPECT_EQ(told("cut = \"n1, n2 > rest\""), "for 2 s traffic from n1 and n2 does not reach the others");
  EXPECT_EQ(told("cut = \"rest > leader\""), "for 2 s traffic from the others does not reach the leader");
  EXPECT_EQ(told("cut = \"each\""), "for 2 s every node is cut off from all others");
  EXPECT_EQ(told("cut = \"ring\""), "for 2 s each node reaches only its neighbours in a ring");
  EXPECT_EQ(told("delay = \"n1 / n2\"\nby = \"50ms\"\njitter = \"5ms\""),
            "for 2 s the links between n1 and n2: delayed by 50 ms, jitter 5 ms");
  EXPECT_EQ(told("delay = \"n1 > n2\"\nby = \"2s\""), "for 2 s traffic from n1 to n2: delayed by 2 s");
  EXPECT_EQ(told("loss = \"all\"\nshare = 0.2"), "for 2 s the links of all nodes: 20 % of the packets are lost");
  EXPECT_EQ(told("limit = \"any\"\nto = \"64kbit\""), "for 2 s the links of a random node: at most 64 kbit/s");
  EXPECT_EQ(told("garble = \"all\"\nshare = 0.05"), "for 2 s 5 % of the messages come twice, 0 % out of order");
  EXPECT_EQ(told("reset = \"all\""), "all connections are reset on the links of all nodes");
  EXPECT_EQ(told("kill = \"leader\""), "for 2 s the leader: killed (SIGKILL)");
  EXPECT_EQ(told("pause = \"follower\""), "for 2 s a follower: paused (SIGSTOP)");
  EXPECT_EQ(told("restart = \"n1\""), "n1: stopped cleanly and started again");
  EXPECT_EQ(told("clock = \"any\"\nby = \"-60s\""), "for 2 s a random node: the wall clock jumps by -60 s");
  EXPECT_EQ(told("disk = \"all\"\ntrouble = \"full\""), "for 2 s all nodes: disk fault 'full'");
  EXPECT_EQ(told("disk = \"all\"\ntrouble = \"power loss\""), "for 2 s all nodes: power loss (unsynced data is lost)");
  EXPECT_EQ(told("members = \"add\""), "a new node joins the cluster");
  EXPECT_EQ(told("members = \"remove n2\""), "n2: leaves the cluster");
  EXPECT_EQ(told("heal = \"all\""), "everything is healed");
}

TEST(Explain, DrawsWhenEachStepLasts) {
  const Experiment made = MUST(parse_experiment(R"(
    title = "Tea"
    length = "60s"
    [[step]]
    at = "10s"
    for = "20s"
    cut = "leader / rest"
    [[step]]
    at = "40s"
    reset = "all"
  )",
                                                "tea"));
  const std::string text = explain(made);
  EXPECT_THAT(text, HasSubstr("  ..........####################.............................. cut\n"));
  EXPECT_THAT(text, HasSubstr("  ........................................#................... reset\n"));
  EXPECT_THAT(text, HasSubstr("  0 s                                                     60 s\n"));
  EXPECT_THAT(text, HasSubstr("    10 s   for 20 s a cut separates"));
}

TEST(Explain, TellsThatNothingHappens) {
  EXPECT_THAT(explain(MUST(parse_experiment("title = \"Tea\"", "tea"))), HasSubstr("no faults"));
}

}  // namespace
}  // namespace rift::chaos::experiment
