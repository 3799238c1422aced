#include "chaos/check/cost_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(CostWatch, TellsAnOldValueAsSoonAsItIsRead) {
  History seen;
  CostWatch watch;
  seen.operations = history({versioned(write("a", {0, 10}), "1.1.1.1"), versioned(write("b", {20, 30}), "2.1.1.2")});
  EXPECT_THAT(watch.follow(seen, true), IsEmpty());
  seen.operations.push_back(versioned(read("a", {1030, 1040}, 4), "1.1.1.1"));
  EXPECT_THAT(watch.follow(seen, true), ElementsAre("n4 served a stale read of k: n1 had changed it 1.0 s earlier"));
  EXPECT_THAT(watch.follow(seen, true), IsEmpty()) << "each answer is told once";
  EXPECT_EQ(watch.counts().stale, 1U);
}

TEST(CostWatch, WaitsForOperationsThatHaveNotEnded) {
  History seen;
  CostWatch watch;
  seen.operations = history({versioned(write("b", {20, 30}), "2.1.1.2"), versioned(read("a", {40, 50}), "1.1.1.1")});
  const Time end = std::exchange(seen.operations[1].complete, Time::max());
  EXPECT_THAT(watch.follow(seen, true), IsEmpty());
  seen.operations[1].complete = end;
  EXPECT_EQ(watch.follow(seen, true).size(), 1U);
}

Operation written_back(std::string item, std::string cart, std::string version) {
  Operation op = versioned(add(std::move(item), {0, 10}), std::move(version));
  op.expected = std::move(cart);
  return op;
}

// During a fault, the other side still has the item.
TEST(CostWatch, CountsAnItemAsLostOnlyWhenTheClusterIsWhole) {
  History seen;
  CostWatch watch;
  seen.operations = history({written_back("milk.1", "", "1.1.1.1"), written_back("tea.1", "", "2.2.1.1"),
                             written_back("rice.1", "tea.1", "3.2.1.2")});
  EXPECT_THAT(watch.follow(seen, true), IsEmpty()) << "clients may still use the cart";
  seen.operations.push_back(on("other", read(std::nullopt, {5000, 5005})));
  EXPECT_THAT(watch.follow(seen, false), IsEmpty());
  EXPECT_THAT(watch.follow(seen, true), ElementsAre(HasSubstr("bank lost milk from k, acknowledged by n1 at 0.0 s")));
  EXPECT_THAT(watch.follow(seen, true), IsEmpty());
  EXPECT_EQ(watch.counts().lost, 1U);
}

TEST(CostWatch, ASetThatLagsBehindHasLostNothing) {
  History seen;
  seen.operations = history({versioned(add("milk.1", {0, 10}), "1.1.1.1"), versioned(add("tea.1", {0, 10}), "2.2.1.1"),
                             read("tea.1", {5000, 5005})});
  EXPECT_THAT(CostWatch().follow(seen, true), IsEmpty());
}

}  // namespace
}  // namespace rift::chaos::check
