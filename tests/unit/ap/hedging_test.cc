// A read asks a second replica for a value that the first is slow to send.
#include "ap/read/reads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

using kit::get;
using kit::put;

// n1 has missed a write of n2 and n3, so it must fetch the value. The first owner that it asks does
// not answer.
class ApHedge : public testing::Test {
 protected:
  ApHedge() {
    c.call(NodeId(1), at_level(put("k", "old"), Level::all));
    for (int i = 0; i < 20; ++i) c.call(NodeId(1), at_level(get("k"), Level::majority));
    miss_a_write("new");
    c.set_filter([this](NodeId from, const Outgoing& message) {
      if (is<wire::Fetch>(message)) asked.push_back(message.to);
      return is<wire::FetchReply>(message) && first_is_silent && from == asked.front();
    });
  }
  void miss_a_write(std::string_view value) {
    c.set_filter([](NodeId, const Outgoing& message) { return message.to == NodeId(1) && is<wire::Store>(message); });
    c.call(NodeId(2), at_level(put("k", value), Level::majority));
    c.run_for(milliseconds(20));
    c.set_filter({});
  }
  bool first_is_silent = true;
  std::vector<NodeId> asked;
  Hedging hedging;
  ApCluster c{3, 1, [this](NodeId node, ap::Options& options) {
                if (node == NodeId(1)) options.hedging = &hedging;
              }};
};

TEST_F(ApHedge, T22AValueThatDawdlesIsAskedOfASecondOwner) {
  const Time begun = c.now();
  const auto reply = c.call(NodeId(1), at_level(get("k"), Level::all));
  EXPECT_EQ(reply->value, Bytes("new"));
  EXPECT_THAT(asked, testing::UnorderedElementsAre(NodeId(2), NodeId(3)));
  EXPECT_LT(c.now() - begun, milliseconds(50)) << "long before whoever is silent is asked again";
  EXPECT_EQ(c.counter(1, Counter::reads_hedged), 1U);
}

TEST_F(ApHedge, WhoHasAnsweredIsNotHedged) {
  first_is_silent = false;
  EXPECT_EQ(c.call(NodeId(1), at_level(get("k"), Level::all))->value, Bytes("new"));
  c.run_for(milliseconds(100));
  EXPECT_EQ(asked.size(), 1U);
  EXPECT_EQ(c.counter(1, Counter::reads_hedged), 0U);
}

// Only n2 has the value. Its first answer is lost, so the read asks n2 again.
TEST_F(ApHedge, AnOwnerThatIsAskedAgainIsMeasuredFromTheFirstTime) {
  write_alone(c, 2, put("k", "newest"));
  bool is_first = true;
  c.set_filter(
      [&](NodeId, const Outgoing& message) { return is<wire::FetchReply>(message) && std::exchange(is_first, false); });
  EXPECT_EQ(c.call(NodeId(1), at_level(get("k"), Level::all))->value, Bytes("newest"));
  EXPECT_GE(hedging.delay(), milliseconds(150));
}

// Without a hedge, the read asks the second owner once it knows that the first answer was lost. The
// time of the second answer says nothing about the first owner.
TEST_F(ApHedge, AnAnswerOfTheSecondOwnerIsNotMeasured) {
  while (hedging.take()) {
  }
  for (const std::uint32_t n : {2U, 3U}) c.set_delay(NodeId(n), NodeId(1), milliseconds(50));
  EXPECT_EQ(c.call(NodeId(1), at_level(get("k"), Level::all))->value, Bytes("new"));
  EXPECT_THAT(asked, testing::UnorderedElementsAre(NodeId(2), NodeId(3)));
  EXPECT_EQ(c.counter(1, Counter::reads_hedged), 0U);
  EXPECT_EQ(hedging.delay(), Hedging::delay_min);
}

TEST(Hedging, NoMoreThanOneReadInTwentyIsHedged) {
  Hedging hedging;
  EXPECT_FALSE(hedging.take());
  std::size_t taken = 0;
  for (int i = 0; i < 1000; ++i) {
    hedging.note_read();
    taken += hedging.take() ? 1 : 0;
  }
  EXPECT_EQ(taken, 50U);
  for (int i = 0; i < 100'000; ++i) hedging.note_read();
  for (taken = 0; hedging.take();) ++taken;
  EXPECT_EQ(taken, Hedging::hedges_in_a_row_max) << "what was saved in quiet times is bounded";
}

TEST(Hedging, WaitsForTheNinetyFifthPercentileAndAtLeastAMillisecond) {
  Hedging hedging;
  EXPECT_EQ(hedging.delay(), milliseconds(1));
  for (int i = 0; i < 64; ++i) hedging.note_fetch(std::chrono::microseconds(100));
  EXPECT_EQ(hedging.delay(), milliseconds(1));
  for (int i = 1; i <= 64; ++i) hedging.note_fetch(milliseconds(i));
  EXPECT_EQ(hedging.delay(), milliseconds(61));
}

}  // namespace
}  // namespace rift::ap
