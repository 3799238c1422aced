#include "chaos/check/lasting_writes.h"

#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

// The fault lasts from 10 ms to 20 ms.
bool hides_a_wipe(const std::vector<Operation>& operations, FinalState end, Linearizable order = Linearizable::yes) {
  Evidence evidence;
  evidence.keyspace = "bank";
  evidence.operations = operations;
  evidence.faults = {{"kill", at_ms(10), at_ms(20)}};
  evidence.final_state = std::move(end);
  return may_hide_losses(evidence, order);
}

TEST(LastingWrites, MustPrecedeTheFault) {
  EXPECT_FALSE(hides_a_wipe({write("a", {0, 1})}, {{"k", {"a"}}}));
  EXPECT_FALSE(hides_a_wipe({add("a", {0, 1}), add("b", {30, 31})}, {{"k", {"a b"}}}));
  EXPECT_TRUE(hides_a_wipe({write("a", {0, 1}), write("b", {30, 31})}, {{"k", {"b"}}}));
  EXPECT_TRUE(hides_a_wipe({write("a", {0, 1}), erase("", {2, 3}), absent("", {30, 31})}, {}));
}

TEST(LastingWrites, AreNotNeededIfThereWasNothingToLose) {
  EXPECT_FALSE(hides_a_wipe({write("a", {30, 31}), write("b", {32, 33})}, {{"k", {"b"}}}));
}

TEST(LastingWrites, AreNotNeededBesideLinearizableReads) {
  const std::vector operations{write("a", {0, 1}), read("a", {25, 26}), write("b", {30, 31})};
  EXPECT_FALSE(hides_a_wipe(operations, {{"k", {"b"}}}));
  EXPECT_TRUE(hides_a_wipe(operations, {{"k", {"b"}}}, Linearizable::no));
  EXPECT_TRUE(hides_a_wipe({write("a", {0, 1}), write("b", {30, 31}), read("b", {32, 33})}, {{"k", {"b"}}}));
}

}  // namespace
}  // namespace rift::chaos::check
