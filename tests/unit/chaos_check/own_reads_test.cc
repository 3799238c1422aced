#include "chaos/check/own_reads.h"

#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

// The store's dump has the key in another layout.
std::string own_end_of(std::vector<Operation> printed, bool are_reads_fresh, bool is_rift = false) {
  const std::vector<Operation> operations = history(std::move(printed));
  Evidence evidence;
  evidence.keyspace = "bank";
  evidence.operations = operations;
  evidence.has_versions = is_rift;
  evidence.final_state = FinalState{{"k", {Held("dumped")}}};
  end_with_own_reads({"k"}, are_reads_fresh, evidence);
  return evidence.unread_keys.empty() ? evidence.final_state->at("k").front().value->str() : "unread";
}

TEST(OwnReads, DecideIfTheyFollowTheLastWrite) {
  EXPECT_EQ(own_end_of({write("a", {0, 2}), read("a", {3, 4})}, true, true), "a");
  EXPECT_EQ(own_end_of({write("a", {0, 2}), read("a", {1, 4})}, true), "unread");
  EXPECT_EQ(own_end_of({write("a", {0, 2})}, true, true), "dumped");
}

TEST(OwnReads, DoNotDecideIfAnOverlappingReadSawALaterValue) {
  const Operation a = write("a", {0, 1}), b = unknown(write("b", {2, 3}));
  EXPECT_EQ(own_end_of({a, b, read("b", {4, 9}), read("a", {5, 6})}, true), "unread");
  EXPECT_EQ(own_end_of({a, b, read("a", {4, 9}), read("b", {5, 6})}, true), "b");
}

TEST(OwnReads, ThatMayBeStaleShowOnlyTheLossOfAnOldWrite) {
  const Operation a = add("a", {0, 1}), b = add("b", {5000, 5001});
  EXPECT_EQ(own_end_of({a, b, read("a", {7000, 7010})}, false), "unread");
  EXPECT_EQ(own_end_of({a, b, read("a", {7001, 7010})}, false), "a");
  EXPECT_EQ(own_end_of({a, b, read("b", {5002, 5010})}, false), "b");
  EXPECT_EQ(own_end_of({a, b, read("a", {5002, 5010})}, true), "a");
}

}  // namespace
}  // namespace rift::chaos::check
