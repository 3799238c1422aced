#include "chaos/check/sufficiency.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> missing_in(std::vector<Operation> ops, const SufficiencyOptions& options = {}) {
  return find_sufficiency(history(std::move(ops)), "bank", options).missing;
}

// One write, then a read every 10 ms from 10 ms on. The first `served` of them are served.
std::vector<Operation> reads_after_a_write(std::int64_t reads, std::int64_t served) {
  std::vector<Operation> ops{write("a", {0, 1})};
  for (std::int64_t i = 1; i <= reads; ++i) {
    const Operation one = read("a", {10 * i, 10 * i + 1});
    ops.push_back(i <= served ? one : unknown(one));
  }
  return ops;
}

FaultSpan cut_during(Span span) { return {.name = "cut", .begin = at_ms(span.from), .end = at_ms(span.to)}; }

TEST(Sufficiency, AWriteAndALaterReadSuffice) {
  EXPECT_THAT(missing_in({write("a", {0, 1}), read("a", {2, 3})}), IsEmpty());
  EXPECT_THAT(missing_in({unknown(write("a", {0, 1})), read("a", {2, 3}), read("a", {4, 5})}), IsEmpty());
  EXPECT_THAT(missing_in({write("a", {0, 1}), unknown(read({}, {2, 3})), read("a", {4, 5})}), IsEmpty());
}

TEST(Sufficiency, AReadCountsOnlyAfterAWriteOfItsKey) {
  const auto untested = ElementsAre(HasSubstr("0 of 2 served operations looked at a key after an acknowledged write"));
  EXPECT_THAT(missing_in({read({}, {0, 1}), write("a", {2, 3})}), untested);
  EXPECT_THAT(missing_in({write("a", {0, 2}), read("a", {2, 3})}), untested);
  EXPECT_THAT(missing_in({write("a", {0, 1}), on("other", read({}, {2, 3}))}), untested);
  EXPECT_THAT(missing_in({not_done(write("a", {0, 1})), read({}, {2, 3})}),
              ElementsAre(HasSubstr("no write was acknowledged")));
  EXPECT_THAT(missing_in({unknown(write("a", {0, 1})), not_done(read({}, {2, 3}))}),
              ElementsAre(HasSubstr("nothing was checked")));
}

TEST(Sufficiency, TheFinalStateTestsWritesButNoReads) {
  EXPECT_THAT(missing_in({write("a", {0, 1})}), ElementsAre(HasSubstr("0 of 1 served")));
  EXPECT_THAT(missing_in({write("a", {0, 1})}, {.has_final_state = true}), IsEmpty());
  EXPECT_THAT(missing_in({read({}, {0, 1}), write("a", {2, 3})}, {.has_final_state = true}),
              ElementsAre(HasSubstr("the check for stale reads needs 1")));
  EXPECT_THAT(missing_in({expiring(write("a", {0, 1}), 5)}, {.has_final_state = true}), Not(IsEmpty()));
}

TEST(Sufficiency, ObjectsNeedNoReads) {
  EXPECT_THAT(missing_in({increment(1, {0, 1}), increment(2, {2, 3})}), IsEmpty());
  EXPECT_THAT(missing_in({buy("a", {0, 1}), failed(buy("b", {2, 3}), "a")}), IsEmpty());
  EXPECT_THAT(missing_in({lock("a", 1, {0, 1}, 50), unlock("a", {2, 3}), lock("b", 2, {4, 5}, 50)}), IsEmpty());
  EXPECT_THAT(missing_in({lock("a", 1, {0, 1}, 50), unlock("a", {2, 3})}), Not(IsEmpty()));
  EXPECT_THAT(missing_in({make(Kind::enqueue, "j", {0, 1}), make(Kind::run, "j", {2, 3})}), IsEmpty());
}

TEST(Sufficiency, AFifthOfEachKindMustBeServedOrFifty) {
  EXPECT_THAT(missing_in(reads_after_a_write(72, 13)), ElementsAre("13 of 72 reads were served; the check needs 14"));
  EXPECT_THAT(missing_in(reads_after_a_write(72, 14)), IsEmpty());
  EXPECT_THAT(missing_in(reads_after_a_write(1000, 49)), ElementsAre(HasSubstr("the check needs 50")));
  EXPECT_THAT(missing_in(reads_after_a_write(1000, 50)), IsEmpty());
}

TEST(Sufficiency, OneOperationInAHundredMustBeATestOrTen) {
  const auto among_useless_reads = [](std::int64_t tests, std::size_t useless) {
    std::vector<Operation> ops = reads_after_a_write(tests, tests);
    ops.resize(ops.size() + useless, on("never written", read({}, {5, 6})));
    return missing_in(ops);
  };
  EXPECT_THAT(among_useless_reads(2, 300), ElementsAre(HasSubstr("the check needs 3")));
  EXPECT_THAT(among_useless_reads(3, 300), IsEmpty());
  EXPECT_THAT(among_useless_reads(9, 5000), ElementsAre(HasSubstr("the check needs 10")));
  EXPECT_THAT(among_useless_reads(10, 5000), IsEmpty());
}

TEST(Sufficiency, OnlyWhatIsClaimedNeedsEvidence) {
  std::vector<Operation> ops = reads_after_a_write(1, 1);
  ops.push_back(on("door", not_done(lock("a", 0, {5, 6}, 50), Code::unsupported)));
  EXPECT_THAT(missing_in(ops), ElementsAre("0 of 1 'lock' request were served; the check needs 1"));
  EXPECT_THAT(missing_in(ops, {.claims = {.objects = false}}), IsEmpty());
}

TEST(Sufficiency, APlainFailureOfACasMayBeAMismatch) {
  std::vector<Operation> ops = reads_after_a_write(1, 1);
  ops.resize(20, not_done(cas("x", "y", {5, 6}), Code::ok));
  EXPECT_THAT(missing_in(ops), IsEmpty());
}

TEST(Sufficiency, ManyFailuresWithAReasonNeedOneServedRequest) {
  std::vector<Operation> ops = reads_after_a_write(1, 1);
  Operation crashed = not_done(cas("x", "y", {5, 6}), Code::ok);
  crashed.error = "connection refused";
  ops.resize(2 + 4, crashed);
  EXPECT_THAT(missing_in(ops), IsEmpty());
  ops.push_back(crashed);
  EXPECT_THAT(missing_in(ops), ElementsAre("0 of 5 'cas' requests were served; the check needs 1"));
}

TEST(Sufficiency, EachLevelMustBeServed) {
  std::vector<Operation> ops = reads_after_a_write(200, 100);
  for (Operation& op : ops) op.level = op.outcome == Outcome::done ? Level::one : Level::majority;
  EXPECT_THAT(missing_in(ops), ElementsAre("0 of 100 reads at level majority were served; the check needs 20"));
}

TEST(Sufficiency, AnomaliesDoNotExcuseAStoreThatServesNothing) {
  EXPECT_THAT(missing_in(reads_after_a_write(100, 1), {.claims = {.fresh_reads = false, .objects = false}}),
              ElementsAre(HasSubstr("1 of 100 reads was served")));
}

TEST(Sufficiency, AShortFaultLastsOneSecond) {
  const std::vector faults{cut_during({3002, 3003})};
  EXPECT_THAT(missing_in(reads_after_a_write(1000, 1000), {.faults = faults}), IsEmpty());
  EXPECT_THAT(missing_in(reads_after_a_write(300, 300), {.faults = faults}), Contains(HasSubstr("no request met")));
}

TEST(Sufficiency, RequestsMustMeetEachFault) {
  const auto with_second = [](Span span) {
    const std::vector faults{cut_during({100, 5000}), cut_during(span)};
    return missing_in(reads_after_a_write(1000, 1000), {.faults = faults});
  };
  EXPECT_THAT(with_second({9905, 12'000}), IsEmpty());
  EXPECT_THAT(with_second({9915, 12'000}), ElementsAre(HasSubstr("only 9 of the requests met the fault 'cut'")));
  EXPECT_THAT(with_second({11'000, 12'000}),
              ElementsAre("no request met the fault 'cut' from 11.0 s to 12.0 s; the check needs 10"));
}

TEST(Sufficiency, OneRequestThatWaitsMeetsAFault) {
  const std::vector faults{cut_during({3000, 5000})};
  std::vector<Operation> ops = reads_after_a_write(200, 200);
  ops.push_back(read("a", {2999, 4000}));
  EXPECT_THAT(missing_in(ops, {.faults = faults}), IsEmpty());
  ops.back().complete = at_ms(3999);
  EXPECT_THAT(missing_in(ops, {.faults = faults}), ElementsAre(HasSubstr("no request met")));
}

TEST(Sufficiency, ServiceBeforeTheLastFaultDoesNotSuffice) {
  const std::vector faults{cut_during({100, 200}), cut_during({1005, 1500})};
  EXPECT_THAT(missing_in(reads_after_a_write(200, 100), {.faults = faults}),
              ElementsAre("since the last fault began, 0 of 100 reads were served; the check needs 20"));
}

TEST(Sufficiency, HalfOfTheRequestsMustBeServedBeforeTheFirstFault) {
  const std::vector faults{cut_during({95, 500})};
  std::vector<Operation> ops = reads_after_a_write(100, 100);
  for (std::size_t i = 1; i <= 5; ++i) ops[i] = unknown(ops[i]);
  EXPECT_THAT(missing_in(ops, {.faults = faults}), IsEmpty());
  ops[6] = unknown(ops[6]);
  EXPECT_THAT(missing_in(ops, {.faults = faults}), ElementsAre(HasSubstr("only 4 of 10 requests were served before")));
}

TEST(Sufficiency, NamesTheMostFrequentErrors) {
  std::vector<Operation> ops = reads_after_a_write(10, 0);
  for (std::size_t i = 1; i <= 6; ++i) ops[i].error = "no hgte on n" + std::to_string(i) + "\n\x1b";
  ops[7].error = "rare";
  ops.resize(13, not_done(write("b", {5, 6})));
  EXPECT_THAT(find_sufficiency(ops, "bank").errors,
              ElementsAre("6 reads failed: no hgte on n1 ?", "3 reads failed: timeout", "2 writes failed: no_leader"));
  EXPECT_THAT(find_sufficiency(reads_after_a_write(10, 9), "bank").errors, IsEmpty());
}

TEST(Sufficiency, FindsTheFaultsOfAHistory) {
  const std::vector<FaultRecord> records{{.at = at_ms(0), .name = "leader"},
                                         {.at = at_ms(1), .name = "cut"},
                                         {.at = at_ms(2), .name = "end_of_kill"},
                                         {.at = at_ms(3), .name = "end_of_cut"}};
  EXPECT_THAT(find_fault_spans(records), ElementsAre(cut_during({1, 3})));
}

}  // namespace
}  // namespace rift::chaos::check
