#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/chaos_experiment/parsed.h"

namespace rift::chaos::experiment {
namespace {

using ::testing::HasSubstr;

TEST(TrafficFile, APhaseKeepsWhatItDoesNotChange) {
  const Experiment read =
      parsed("seed = 7\n[[traffic]]\nlevels.carts = {write = \"all\"}\n[[traffic]]\nat = \"40.000001s\"\nrate = 5");
  EXPECT_EQ(read.seed, 7U);
  EXPECT_TRUE(read.loads.empty());
  EXPECT_EQ(read.traffic.at(1).settings.rate, 5);
  EXPECT_EQ(read.traffic.at(1).settings.levels.at("carts"), (load::Levels{.read = Level::one, .write = Level::all}));
  EXPECT_EQ(read.length, std::chrono::microseconds(50'000'001));
}

TEST(TrafficFile, NamesWhatIsWrong) {
  EXPECT_THAT(error_of("[[traffic]]\nat = \"2s\"\n[[traffic]]\nat = \"1s\""), HasSubstr("ordered by 'at'"));
  EXPECT_THAT(error_of("[[traffic]]\nrate = 1e-30"), HasSubstr("at least 0.1"));
  EXPECT_THAT(error_of("[[traffic]]\nlevels.cart = {}"), HasSubstr("'carts'"));
  EXPECT_THAT(error_of("store = \"etcd\"\n[[traffic]]"), HasSubstr("only on RiftKV"));
  const std::string put = "[[request]]\nat = \"9s\"\nkeyspace = \"bank\"\nvalue = \"v\"\n";
  EXPECT_THAT(error_of(put + "key = \"k\""), HasSubstr("needs 'node'"));
  EXPECT_THAT(error_of(put + "key = \"k\"\nnode = \"n6\""), HasSubstr("n1 to n5"));
  EXPECT_THAT(error_of(put + "key = \"lab/cart:3\"\nnode = \"n1\""), HasSubstr("write another key"));
  EXPECT_THAT(error_of("length = \"5s\"\n" + put + "key = \"k\"\nnode = \"n1\""), HasSubstr("after the end"));
}

}  // namespace
}  // namespace rift::chaos::experiment
