#include "chaos/check/zone.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

KeyFinding zone_finding(const std::vector<Operation>& ops) {
  std::vector<const Operation*> pointers;
  for (const Operation& op : ops) pointers.push_back(&op);
  SearchBudget budget;
  return check_key(pointers, budget);
}

TEST(Zone, PassesAnEmptyHistory) { EXPECT_EQ(zone_finding({}).answer, Linearizable::yes); }

TEST(Zone, PassesReadsThatOverlapTheWriteInEitherOrder) {
  const auto ops = history({write("a", {0, 10}), read(std::nullopt, {1, 9}), read("a", {2, 8}), read("a", {11, 12})});
  EXPECT_EQ(zone_finding(ops).answer, Linearizable::yes);
}

TEST(Zone, CallsAStaleReadByItsOperations) {
  const auto found = zone_finding(history({write("a", {0, 1}), write("b", {2, 3}), read("a", {5, 6}, 4)}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20, 30));
  EXPECT_EQ(found.reason,
            "n4's read at 0.005 s returned \"a\", although n1's write had established \"b\" at 0.003 s; n1's write had "
            "established the older value at 0.001 s, before n1's write of the newer value began at 0.002 s");
}

TEST(Zone, CallsALostWriteWhenTheKeyLooksNeverWritten) {
  const auto found = zone_finding(history({write("a", {0, 1}), read(std::nullopt, {5, 6}, 2)}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
  EXPECT_THAT(found.reason, HasSubstr("n2's read at 0.005 s returned the initial state (no value)"));
}

TEST(Zone, CallsANewOldInversionUnderAnOpenWrite) {
  const auto found = zone_finding(
      history({write("a", {0, 1}), unknown(write("b", {2, 100})), read("b", {3, 4}, 2), read("a", {5, 6}, 3)}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20, 30, 40));
  EXPECT_THAT(found.reason,
              HasSubstr("n3's read at 0.005 s returned \"a\", although n2's read had established \"b\" at 0.004 s"));
}

TEST(Zone, CallsAReadFromTheFuture) {
  const auto found = zone_finding(history({read("a", {0, 1}, 5), write("a", {2, 3})}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
  EXPECT_THAT(found.reason, HasSubstr("whose write began only at 0.002 s"));
}

TEST(Zone, CallsAValueFromNowhereAndOneThatWasReportedNotDone) {
  EXPECT_EQ(zone_finding(history({read("ghost", {0, 1})})).answer, Linearizable::no);
  const auto found = zone_finding(history({not_done(write("a", {0, 1})), read("a", {5, 6})}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
  EXPECT_THAT(found.reason, HasSubstr("had been reported as not done"));
}

TEST(Zone, LetsAnUnknownWriteHappenLateOrNever) {
  EXPECT_EQ(zone_finding(history({unknown(write("a", {0, 1})), read(std::nullopt, {5, 6}), read("a", {8, 9})})).answer,
            Linearizable::yes);
  EXPECT_EQ(zone_finding(history({unknown(write("a", {0, 1})), read(std::nullopt, {5, 6})})).answer, Linearizable::yes);
  EXPECT_EQ(zone_finding(history({unknown(write("a", {0, 1})), read("a", {5, 6}), read(std::nullopt, {8, 9})})).answer,
            Linearizable::no);
}

TEST(Zone, CallsTwoCompareAndSetsOfOneValue) {
  const auto found = zone_finding(history({write("a", {0, 1}), cas("a", "b", {2, 5}, 1), cas("a", "c", {2, 5}, 4)}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20, 30));
}

TEST(Zone, CallsAFailedCompareAndSetThatSawWhatItExpected) {
  EXPECT_EQ(zone_finding(history({write("a", {0, 1}), failed_cas("b", "a", "c", {2, 3})})).answer, Linearizable::yes);
  const auto found = zone_finding(history({write("a", {0, 1}), failed_cas("a", "a", "c", {2, 3}, 2)}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
}

TEST(Zone, CallsACompareAndSetThatReplacedNothing) {
  EXPECT_EQ(zone_finding(history({cas("ghost", "b", {0, 1})})).answer, Linearizable::no);
  EXPECT_EQ(zone_finding(history({cas(std::nullopt, "b", {0, 1}), read("b", {2, 3})})).answer, Linearizable::yes);
}

TEST(Zone, CallsACircleOfCompareAndSets) {
  const auto found = zone_finding(history({cas("b", "a", {0, 9}), cas("a", "b", {0, 9})}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(10, 20));
}

TEST(Zone, ReadsADeleteAsAWriteOfItsTombstone) {
  EXPECT_EQ(zone_finding(history({write("a", {0, 1}), erase("t1", {2, 3}), absent("t1", {4, 5})})).answer,
            Linearizable::yes);
  const auto zombie =
      zone_finding(history({write("a", {0, 1}), erase("t1", {2, 3}), absent("t1", {4, 5}), read("a", {6, 7}, 2)}));
  EXPECT_EQ(zombie.answer, Linearizable::no);
  EXPECT_EQ(zone_finding(history({write("a", {0, 1}), absent("t1", {4, 5})})).answer, Linearizable::no);
}

// A Redis DEL returns no version. The tombstone need not be that of the delete that began last.
TEST(Zone, FindsTheTombstoneOfADeleteWithoutAVersionByTime) {
  const auto after = [](Operation first) {
    return zone_finding(history({std::move(first), erase("", {2, 3}), write("a", {4, 5}), absent("t", {10, 11})}))
        .answer;
  };
  EXPECT_EQ(after(erase("", {0, 9})), Linearizable::yes);
  EXPECT_EQ(after(erase("", {0, 1})), Linearizable::no);
}

// A second delete changes nothing and returns the version of the first. So it confirms the absence.
TEST(Zone, TakesASecondDeleteForAReadOfTheTombstone) {
  const auto twice = [](Operation between) {
    return zone_finding(history({write("a", {0, 1}), erase("2", {2, 3}), std::move(between), erase("2", {6, 7})}))
        .answer;
  };
  EXPECT_EQ(twice(absent("2", {4, 5})), Linearizable::yes);
  EXPECT_EQ(twice(write("b", {4, 5})), Linearizable::no);
  Operation nothing = erase("", {2, 3});
  nothing.has_seen = true;
  EXPECT_EQ(zone_finding(history({nothing, write("a", {4, 5})})).answer, Linearizable::yes);
  EXPECT_EQ(zone_finding(history({write("a", {0, 1}), nothing})).answer, Linearizable::no);
}

TEST(Zone, FindsTheDeleteOfAnAbsenceWithoutAVersion) {
  EXPECT_EQ(zone_finding(history({write("a", {0, 1}), erase("t1", {2, 3}), absent("", {4, 5})})).answer,
            Linearizable::yes);
  EXPECT_EQ(zone_finding(history({erase("t1", {0, 1}), write("a", {2, 3}), absent("", {4, 5})})).answer,
            Linearizable::no);
  EXPECT_EQ(zone_finding(history({unknown(erase("", {2, 3})), absent("t9", {4, 5})})).answer, Linearizable::yes);
  EXPECT_EQ(zone_finding(history({absent("t9", {0, 1}), unknown(erase("", {2, 3}))})).answer, Linearizable::no);
}

// The late delete began before the read of the tombstone ended, but after the tombstone was gone.
TEST(Zone, TriesEachUnknownDeleteThatMayHaveMadeATombstone) {
  const auto with_deletes_at = [](std::int64_t first, std::int64_t second) {
    return zone_finding(history({unknown(erase("", {first, 20})), versioned(write("a", {4, 5}), "1"),
                                 versioned(cas({}, "b", {6, 9}), "3"), absent("2", {9, 14}),
                                 unknown(erase("", {second, 20})), versioned(read("b", {15, 17}), "3")}))
        .answer;
  };
  EXPECT_EQ(with_deletes_at(0, 13), Linearizable::yes);
  EXPECT_EQ(with_deletes_at(12, 13), Linearizable::no);
}

TEST(Zone, NamesTheLikelyDeleteOfAStaleTombstone) {
  const auto found =
      zone_finding(history({unknown(erase("", {0, 1})), absent("1", {2, 3}), unknown(erase("", {60, 61})),
                            absent("2", {62, 63}), write("a", {64, 65}), absent("2", {66, 67})}));
  EXPECT_EQ(found.answer, Linearizable::no);
  EXPECT_THAT(found.witness, ElementsAre(30, 40, 50, 60));
}

TEST(Zone, LetsAnUnknownDeleteMakeOnlyOneTombstone) {
  const auto with_second_delete_at = [](std::int64_t second) {
    return zone_finding(history({unknown(erase("", {0, 1})), absent("1", {2, 14}), absent("2", {2, 14}),
                                 write("a", {8, 9}), unknown(erase("", {second, 20})), read("a", {15, 16})}))
        .answer;
  };
  EXPECT_EQ(with_second_delete_at(9), Linearizable::yes);
  EXPECT_EQ(with_second_delete_at(10), Linearizable::no);
}

TEST(Zone, JudgesAValueThatWasWrittenTwiceWhereTimesTellTheWritesApart) {
  const auto then = [](Operation read) {
    return zone_finding(history({write("a", {0, 1}), write("b", {2, 3}), write("a", {4, 5}), std::move(read)})).answer;
  };
  EXPECT_EQ(then(read("a", {6, 7})), Linearizable::yes);
  EXPECT_EQ(then(read("b", {6, 7})), Linearizable::no);
}

// The read of a fits both writes, and with neither the reads of b are explained.
TEST(Zone, SearchesWhereItCannotTellWritesApart) {
  const std::vector<Operation> ops = {write("a", {0, 30}), write("a", {0, 30}), write("b", {0, 30}),
                                      read("b", {1, 2}),   read("a", {3, 4}),   read("b", {5, 6})};
  EXPECT_EQ(zone_finding(history(ops)).answer, Linearizable::no);
}

TEST(Zone, JudgesEachKeyOfOneKeyspaceAndNoOther) {
  auto ops =
      history({on("x", write("a", {0, 1})), on("y", read(std::nullopt, {2, 3})), on("x", read(std::nullopt, {4, 5}))});
  auto report = check_linearizable(ops, "bank");
  EXPECT_EQ(report.answer, Linearizable::no);
  EXPECT_EQ(report.keys, 2U);
  EXPECT_EQ(report.operations, 3U);
  ASSERT_EQ(report.findings.size(), 1U);
  EXPECT_EQ(report.findings[0].key, "x");
  EXPECT_EQ(check_linearizable(ops, "carts").answer, Linearizable::yes);
}

TEST(Zone, TakesTheStateAtTheEndForAReadAfterEverything) {
  const auto ops =
      history({write("a", {0, 1}), unknown(write("u", {2, 3})), read("u", {4, 5}), write("b", {10, 11}, 2)});
  EXPECT_EQ(check_linearizable(ops, "bank").answer, Linearizable::yes);
  EXPECT_EQ(check_linearizable(ops, "bank", {{"k", {"b"}}}).answer, Linearizable::yes);
  const auto report = check_linearizable(ops, "bank", {{"k", {"a"}}});
  ASSERT_EQ(report.answer, Linearizable::no);
  EXPECT_THAT(report.findings.front().reason, HasSubstr("the final read at the end of the run returned"));
  // The value that was read is gone as well.
  EXPECT_THAT(report.findings.front().witness, ElementsAre(10, 20, 30));
  EXPECT_EQ(report.operations, 4U);
  EXPECT_EQ(check_linearizable(ops, "bank", FinalState()).answer, Linearizable::no);
  EXPECT_EQ(check_linearizable(ops, "bank", {{"k", {"a", "b"}}}).answer, Linearizable::no);
}

// An unknown write may take effect at any time, so one read of each value could be explained.
TEST(Zone, ReplicasThatDifferAtTheEndAreAViolation) {
  const auto ops = history({write("a", {0, 1}), unknown(write("b", {2, 3}))});
  EXPECT_EQ(check_linearizable(ops, "bank", {{"k", {"a"}}}).answer, Linearizable::yes);
  EXPECT_EQ(check_linearizable(ops, "bank", {{"k", {"b"}}}).answer, Linearizable::yes);
  const auto report = check_linearizable(ops, "bank", {{"k", {"a", "b"}}});
  ASSERT_EQ(report.answer, Linearizable::no);
  EXPECT_EQ(report.findings.front().key, "k");
  EXPECT_THAT(report.findings.front().reason, HasSubstr("different values at the end, among them \"a\" and \"b\""));
}

TEST(Zone, DoesNotGuessWhichDeleteLeftAKeyAbsentAtTheEnd) {
  const auto ops = history({write("a", {0, 1}), erase("t1", {2, 3})});
  EXPECT_EQ(check_linearizable(ops, "bank", FinalState()).answer, Linearizable::yes);
  EXPECT_EQ(check_linearizable(ops, "bank", {{"k", {"a"}}}).answer, Linearizable::no);
}

// A register with one writer at a time and eight readers around each write.
std::vector<Operation> long_history(int count) {
  std::vector<Operation> ops;
  std::string current;
  for (int i = 0; i < count; ++i) {
    const std::int64_t from = i * 10;
    if (i % 9 == 0) {
      current = "w" + std::to_string(i);
      ops.push_back(write(current, {from, from + 9}));
    } else {
      ops.push_back(read(current, {from, from + 40}));
    }
  }
  return history(std::move(ops));
}

TEST(Zone, HandlesAHundredThousandOperationsOfOneKey) {
  auto ops = long_history(100'000);
  EXPECT_EQ(zone_finding(ops).answer, Linearizable::yes);
  ops[90'003].value = ops[45'000].value;
  EXPECT_EQ(zone_finding(ops).answer, Linearizable::no);
}

}  // namespace
}  // namespace rift::chaos::check
