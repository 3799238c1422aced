#include "chaos/check/objects.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

KeyFinding object_finding(std::vector<Operation> ops, const std::optional<FinalState>& end = {}) {
  const std::vector<Operation> all = history(std::move(ops));
  const ObjectsReport report = check_objects(all, "bank", end ? &*end : nullptr);
  return report.findings.empty() ? KeyFinding() : report.findings.front().finding;
}
FinalState left(std::string value) { return {{"k", {Held(std::move(value))}}}; }

void expect_yes(const KeyFinding& found) { EXPECT_EQ(found.answer, Linearizable::yes) << found.reason; }
void expect_no(const KeyFinding& found, const std::string& reason) {
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.reason, HasSubstr(reason));
}

TEST(Counters, CountEachDoneAdditionOnce) {
  const std::vector<Operation> two = {increment(1, {0, 1}), increment(2, {2, 3})};
  expect_yes(object_finding(two, left("2")));
  expect_no(object_finding(two, left("9")),
            "the final read returned 9, which is more than the recorded increments explain");
  expect_no(object_finding(two, left("1")), "returned a lower count than");
  expect_no(object_finding(two, FinalState()), "returned a lower count than");
}

TEST(Counters, CountAnUnknownAdditionOnceOrNotAtAllAndARefusedOneNever) {
  const std::vector<Operation> ops = {increment(1, {0, 1}), unknown(increment(0, {2, 3})),
                                      not_done(increment(0, {4, 5}))};
  expect_yes(object_finding(ops, left("1")));
  expect_yes(object_finding(ops, left("2")));
  expect_no(object_finding(ops, left("3")), "more than the recorded increments explain");
  expect_no(object_finding({increment(2, {0, 1}), unknown(increment(0, {2, 3}))}), "an increment that had not started");
}

TEST(Counters, LoseAnAdditionIfTwoMadeItTheSame) {
  const auto found = object_finding({increment(1, {0, 1}), increment(1, {2, 3})});
  expect_no(found, "one of them missed the other");
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
}

TEST(Counters, FollowRealTime) {
  expect_no(object_finding({increment(2, {0, 1}), increment(1, {2, 3})}), "returned a lower count than");
  expect_yes(object_finding({increment(2, {0, 5}), increment(1, {2, 3})}));
}

TEST(Counters, BeginWithWhatWasWrittenBefore) {
  expect_yes(object_finding({write("10", {0, 1}), increment(11, {2, 3})}, left("11")));
  expect_no(object_finding({write("10", {0, 1}), increment(1, {2, 3})}), "less than an earlier value");
}

TEST(Sets, AreUndecidedIfTheyAreOverwritten) {
  EXPECT_EQ(object_finding({add("milk", {0, 1}), write("tea", {2, 3})}).answer, Linearizable::inconclusive);
}

TEST(Lists, HoldEachAppendedElementOnce) {
  const std::vector<Operation> ops = {append("a", {0, 1}), append("b", {2, 3}), unknown(append("c", {4, 5}))};
  expect_yes(object_finding(ops, left("a b")));
  expect_yes(object_finding(ops, left("a b c")));
  expect_no(object_finding(ops, left("a b a")), "returned \"a\" twice");
  expect_no(object_finding(ops, left("a")), "was acknowledged, but the final read did not return it");
  expect_no(object_finding(ops, left("a b x")), "which no client added");
  expect_no(object_finding({not_done(append("a", {0, 1}))}, left("a")), "that element was refused");
}

TEST(Lists, ShowTheOrderInWhichTheirElementsWereAppended) {
  const auto found = object_finding({append("a", {0, 1}), append("b", {2, 3}), read("b a", {4, 5})});
  expect_no(found, "shows the opposite order");
  EXPECT_THAT(found.witness, ElementsAre(10, 20, 30));
  expect_yes(object_finding({append("a", {0, 5}), append("b", {2, 3}), read("b a", {6, 7})}));
}

TEST(Lists, DoNotGoBack) {
  const std::vector<Operation> ops = {append("a", {0, 1}), append("b", {2, 20})};
  const auto then = [&](Operation first, Operation second) {
    return object_finding({ops[0], ops[1], std::move(first), std::move(second)});
  };
  expect_yes(then(read("a", {3, 4}), read("a b", {5, 6})));
  expect_no(then(read("a b", {3, 4}), read("a", {5, 6})), "returned fewer elements than");
  expect_no(then(read("a b", {3, 9}), read("b", {3, 9})), "no order of the writes explains");
}

TEST(Lists, ShowNoElementBeforeItsAdditionBegan) {
  expect_no(object_finding({read("a", {0, 1}), append("a", {2, 3})}), "which had not started");
}

TEST(Sets, HoldTheirElementsInAnyOrder) {
  const std::vector<Operation> ops = {add("a", {0, 1}), add("b", {2, 3})};
  expect_yes(object_finding(ops, left("b a")));
  expect_no(object_finding(ops, left("b")), "was acknowledged");
  expect_yes(object_finding({add("a", {0, 1}), add("a", {2, 3})}, left("a")));
  // A client of the user's own may store JSON.
  expect_yes(object_finding(ops, left(R"(["b","a"])")));
}

// A history may come from a program of the user's own.
TEST(Sets, AreNotJudgedByWhatIsNoElement) {
  EXPECT_EQ(object_finding({add("milk and tea", {0, 1})}).answer, Linearizable::inconclusive);
  EXPECT_EQ(object_finding({make(Kind::add, {}, {0, 1})}).answer, Linearizable::inconclusive);
}

TEST(Stocks, SellTheLastItemOnce) {
  expect_yes(object_finding({buy("ann", {0, 1}), failed(buy("bob", {2, 3}), "ann")}, left("ann")));
  const auto found = object_finding({buy("ann", {0, 5}), buy("bob", {2, 3})});
  expect_no(found, "the last item was sold 2 times");
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
  expect_no(object_finding({buy("ann", {0, 1})}, left("bob")), "no client had written");
}

TEST(Wallets, NeitherMakeNorLoseMoney) {
  expect_yes(object_finding(
      {transfer("0-to-1", {0, 1}), read("5 5", {0, 1}), read("-2 12", {0, 1}), unknown(read("1 1", {0, 1}))}));
  expect_no(object_finding({transfer("0-to-1", {0, 1}), read("5 5", {0, 1}), read("5 6", {0, 1})}),
            "money was created");
  expect_no(object_finding({write("5 5", {0, 1}), transfer("0-to-1", {2, 3}), read("4 5", {4, 5})}), "money was lost");
}

TEST(Locks, HaveOneHolderAtATime) {
  const Operation ann = lock("ann", 1, {0, 1}, 100);
  expect_yes(object_finding({ann, unlock("ann", {30, 31}), lock("bob", 2, {20, 40}, 100)}));
  expect_no(object_finding({ann, unlock("ann", {60, 61}), lock("bob", 2, {20, 40}, 100)}),
            "two clients held the lock concurrently");
  expect_no(object_finding({ann, lock("bob", 2, {20, 90}, 100)}), "two clients held the lock concurrently");
  expect_yes(object_finding({ann, lock("bob", 2, {20, 110}, 100)}));
}

TEST(Locks, GiveEveryHolderALargerFence) {
  const Operation ann = lock("ann", 7, {0, 1}, 100);
  expect_no(object_finding({ann, unlock("ann", {2, 3}), lock("bob", 7, {20, 40}, 100)}),
            "got the same fencing token, 7");
  expect_no(object_finding({ann, unlock("ann", {2, 3}), lock("bob", 6, {20, 40}, 100)}),
            "two clients held the lock concurrently");
}

TEST(TimesToLive, EndNotEarlyAndNotLongAfter) {
  const Operation put = expiring(write("a", {0, 10}), 1000);
  expect_yes(object_finding({put, read("a", {20, 30}), read({}, {980, 990})}));
  expect_no(object_finding({put, read({}, {960, 970})}), "its TTL had not expired");
  expect_yes(object_finding({put, read("a", {2900, 2910})}));
  expect_no(object_finding({put, read("a", {3100, 3110})}), "long after its TTL");
}

// Without a leader, no time passes for the keys of a group.
TEST(TimesToLive, StandStillWhileNothingIsAcknowledged) {
  const Operation put = expiring(write("a", {0, 10}), 1000);
  expect_yes(object_finding({put, on("other", write("b", {3000, 3100})), read("a", {3100, 3110})}));
}

TEST(TimesToLive, ExplainAnAbsenceOnlyByWhatMayHaveComeLater) {
  const Operation brief = expiring(write("a", {0, 10}), 50);
  expect_no(object_finding({brief, write("b", {20, 30}), read({}, {100, 110})}), "its TTL had not expired");
  expect_yes(object_finding({brief, write("b", {5, 30}), read({}, {100, 110})}));
  expect_yes(object_finding({brief, write("b", {20, 30}), unknown(erase("", {15, 16})), read({}, {100, 110})}));
}

TEST(TimesToLive, ExcuseNoOldValue) {
  const Operation first = expiring(write("a", {0, 10}), 3'600'000);
  expect_no(object_finding({first, write("b", {20, 30}), read("a", {100, 110})}), "although");
  expect_yes(object_finding({expiring(write("a", {0, 10}), 50), cas({}, "b", {100, 110}), read("b", {120, 130})}));
}

TEST(FencingTokens, MustGrowEvenIfLeasesOverlap) {
  const Operation first = lock("a", 5, {0, 10}, 2000);
  const auto after_first = [&](const Operation& second) {
    return check_fencing_tokens("k", std::vector{&first, &second}).answer;
  };
  EXPECT_EQ(after_first(lock("b", 6, {20, 30}, 2000)), Linearizable::yes);
  EXPECT_EQ(after_first(lock("b", 4, {5, 30}, 2000)), Linearizable::yes);
  EXPECT_EQ(after_first(lock("b", 4, {20, 30}, 2000)), Linearizable::no);
  EXPECT_EQ(after_first(lock("b", 5, {20, 30}, 2000)), Linearizable::no);
}

}  // namespace
}  // namespace rift::chaos::check
