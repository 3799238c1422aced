#include "transport/redial.h"

#include <gtest/gtest.h>

namespace rift::transport {
namespace {

TEST(Redial, ReportsARefusalAfterTwoFailedProbes) {
  Redial redial;
  EXPECT_EQ(redial.ended(Redial::End::closed, Time()).wait, Redial::pause) << "it was never connected";
  redial.connected();
  for (int probe = 0; probe < 2; ++probe) {
    const auto next = redial.ended(Redial::End::closed, Time());
    EXPECT_EQ(next.wait, Duration::zero());
    EXPECT_FALSE(next.is_refused);
    EXPECT_TRUE(redial.probes());
  }
  EXPECT_TRUE(redial.ended(Redial::End::closed, Time()).is_refused);
  EXPECT_FALSE(redial.probes());
  EXPECT_FALSE(redial.ended(Redial::End::closed, Time()).is_refused);
}

TEST(Redial, AProbeThatTimesOutProvesNothing) {
  Redial redial;
  redial.connected();
  for (const auto end : {Redial::End::closed, Redial::End::closed, Redial::End::other, Redial::End::closed})
    EXPECT_FALSE(redial.ended(end, Time()).is_refused);
}

TEST(Redial, PausesIfConnectionsKeepBreaking) {
  Redial redial;
  const auto wait_after_loss = [&](Duration at) {
    redial.connected();
    return redial.ended(Redial::End::closed, Time(at)).wait;
  };
  EXPECT_EQ(wait_after_loss(Duration::zero()), Duration::zero());
  EXPECT_EQ(wait_after_loss(Redial::pause / 2), Redial::pause);
  EXPECT_EQ(wait_after_loss(2 * Redial::pause), Duration::zero());
}

}  // namespace
}  // namespace rift::transport
