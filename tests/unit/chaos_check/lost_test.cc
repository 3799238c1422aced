#include "chaos/check/lost.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::uint64_t> lost(const std::vector<Operation>& ops, const FinalState& state) {
  return find_lost_writes(ops, "bank", state).lost;
}

TEST(Lost, FindsNothingWhenTheFinalValueIsTheLastWrite) {
  const auto ops = history({write("a", {0, 1}), write("b", {2, 3})});
  EXPECT_THAT(lost(ops, {{"k", {"b"}}}), IsEmpty());
  EXPECT_EQ(find_lost_writes(ops, "bank", {{"k", {"b"}}}).judged, 2U);
}

TEST(Lost, CallsAnAcknowledgedWriteThatAnOlderValueOutlived) {
  const auto ops = history({write("a", {0, 1}), write("b", {2, 3})});
  EXPECT_THAT(lost(ops, {{"k", {"a"}}}), ElementsAre(20));
  EXPECT_THAT(lost(ops, {}), ElementsAre(20));
}

TEST(Lost, DoesNotBlameWritesThatWereNeverAcknowledged) {
  const auto ops = history({unknown(write("a", {0, 1})), not_done(write("b", {2, 3}))});
  EXPECT_THAT(lost(ops, {}), IsEmpty());
}

TEST(Lost, TakesACompareAndSetAsHavingSeenWhatItExpected) {
  const auto ops = history({write("a", {0, 9}), cas("a", "b", {1, 5})});
  EXPECT_THAT(lost(ops, {{"k", {"b"}}}), IsEmpty());
}

TEST(Lost, LetsAnOverlappingWriteOfTheSameGroupOverwriteByItsOrderOnly) {
  auto first = write("a", {0, 5});
  auto second = write("b", {3, 8});
  EXPECT_THAT(lost(history({first, second}), {{"k", {"a"}}}), IsEmpty());
  first.revision = 7;
  second.revision = 8;
  EXPECT_THAT(lost(history({first, second}), {{"k", {"b"}}}), IsEmpty());
  EXPECT_THAT(lost(history({first, second}), {{"k", {"a"}}}), ElementsAre(20));
}

TEST(Lost, CountsAnUnknownWriteAsOverwritingOnlyIfItWasSeen) {
  const auto ops = history({write("a", {0, 1}), unknown(write("b", {2, 3}))});
  EXPECT_THAT(lost(ops, {{"k", {"b"}}}), IsEmpty());
  EXPECT_THAT(lost(ops, {}), ElementsAre(10));
}

// The two writes overlap, so each could have been overwritten by the other, but not by the older
// value, which was acknowledged before they began.
TEST(Lost, CallsOverlappingWritesThatAnOlderValueOutlived) {
  const auto ops = history({write("a", {0, 1}), write("b", {10, 20}), write("c", {15, 25}, 4)});
  EXPECT_THAT(lost(ops, {{"k", {"a"}}}), ElementsAre(20, 30));
  EXPECT_THAT(lost(ops, {{"k", {"b"}}}), IsEmpty());
}

// The unknown write had taken effect when its value was read. So it cannot have overwritten a write
// that began later.
TEST(Lost, DoesNotExcuseAWriteByAnUnknownOneThatWasReadBefore) {
  const auto ops = history({write("a", {0, 1}), unknown(write("u", {2, 3})), read("u", {4, 5}), write("b", {10, 11})});
  EXPECT_THAT(lost(ops, {{"k", {"a"}}}), ElementsAre(40));
  EXPECT_THAT(lost(ops, {{"k", {"u"}}}), ElementsAre(40));
  const auto late = history({write("a", {0, 1}), unknown(write("u", {2, 3})), write("b", {10, 11})});
  EXPECT_THAT(lost(late, {{"k", {"u"}}}), IsEmpty());
}

TEST(Lost, FollowsAChainOfCompareAndSets) {
  const auto ops = history({write("a", {0, 1}), write("b", {10, 11}), cas("a", "c", {9, 20})});
  EXPECT_THAT(lost(ops, {{"k", {"c"}}}), ElementsAre(20));
  const auto chain = history({write("a", {0, 1}), unknown(cas("a", "b", {2, 3})), cas("b", "c", {4, 5})});
  EXPECT_THAT(lost(chain, {{"k", {"c"}}}), IsEmpty());
}

TEST(Lost, LetsAnAbsentKeyBeTheWorkOfADeleteThatMayHaveComeLater) {
  const auto ops = history({write("a", {0, 1}), unknown(erase("", {2, 3}))});
  EXPECT_THAT(lost(ops, {}), IsEmpty());
  const auto early = history({erase("t", {0, 20}), absent("t", {4, 5}), write("a", {10, 11})});
  EXPECT_THAT(lost(early, {}), ElementsAre(30));
}

TEST(Lost, ExpectsADeletedKeyToStayAbsent) {
  const auto ops = history({write("a", {0, 1}), erase("t", {2, 3})});
  EXPECT_THAT(lost(ops, {}), IsEmpty());
  EXPECT_THAT(lost(ops, {{"k", {"a"}}}), ElementsAre(20));
}

// The second delete found the key deleted, so there is nothing that could be lost.
TEST(Lost, IsNoSecondDelete) {
  const auto ops = history({erase("2", {2, 3}), erase("2", {6, 7}), write("a", {8, 9})});
  EXPECT_EQ(find_lost_writes(ops, "bank", {{"k", {"a"}}}).judged, 2U);
  EXPECT_THAT(lost(ops, {{"k", {"a"}}}), IsEmpty());
}

TEST(Vanished, IsAnAcknowledgedWriteWithoutANewerOne) {
  const auto ops = history({versioned(write("a", {0, 1}), "1.1.1.1"), versioned(write("b", {2, 3}), "2.1.1.2")});
  const auto vanished = [&](const FinalState& held) { return find_vanished_writes(ops, "bank", held).lost; };
  EXPECT_THAT(vanished({{"k", {Held("b", "2.1.1.2")}}}), IsEmpty());
  EXPECT_THAT(vanished({{"k", {Held("other", "3.2.1.1")}}}), IsEmpty());
  EXPECT_THAT(vanished({{"k", {Held("a", "1.1.1.1")}}}), ElementsAre(20));
  EXPECT_THAT(vanished({{"k", {Held("a", "1.1.1.1"), Held("b", "2.1.1.2")}}}), IsEmpty());
  EXPECT_THAT(vanished({}), ElementsAre(10, 20));
  EXPECT_THAT(vanished({{"k", {"a"}}}), IsEmpty()) << "without a version, it may be newer";
}

TEST(Losses, JoinTheLedgersWithTheHistory) {
  const auto ops = history({versioned(write("a", {0, 5}), "1.1.1.1"), versioned(write("b", {3, 8}, 4), "2.4.1.1"),
                            unknown(versioned(write("c", {3, 8}, 4), "3.4.1.2"))});
  const auto row = [](std::string loser) {
    return LedgerRow{.key = "k", .loser = Held({}, loser), .winner = Held({}, "9.9.9.9")};
  };
  const auto losses = find_losses(ops, "bank", std::vector{row("7.7.7.7"), row("3.4.1.2"), row("1.1.1.1")});
  ASSERT_EQ(losses.size(), 3U);
  EXPECT_EQ(losses[0].loser, 10U);
  EXPECT_TRUE(losses[0].is_acknowledged);
  EXPECT_EQ(losses[1].loser, 30U);
  EXPECT_FALSE(losses[1].is_acknowledged);
  EXPECT_EQ(losses[2].loser, std::nullopt);
  EXPECT_EQ(losses[0].winner, std::nullopt);
}

std::vector<std::uint64_t> lost_in_order(std::vector<Operation> ops, const FinalState& held) {
  return find_sequentially_lost_writes(history(std::move(ops)), "bank", held).lost;
}

TEST(SequentiallyLost, IsAWriteThatLostToOneThatHadEndedBefore) {
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {20, 30})}, {{"k", {"a"}}}), ElementsAre(20));
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {20, 30})}, {{"k", {"b"}}}), IsEmpty());
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {20, 30})}, {}), ElementsAre(10, 20));
}

TEST(SequentiallyLost, IsNotAWriteThatRaced) {
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {9, 30})}, {{"k", {"a"}}}), IsEmpty());
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {15, 30})}, {{"k", {"a"}}}), IsEmpty());
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), write("b", {16, 30})}, {{"k", {"a"}}}), ElementsAre(20));
}

TEST(SequentiallyLost, IsNoWriteOfAKeyThatWasDeleted) {
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), erase("t", {20, 30})}, {}), IsEmpty());
  EXPECT_THAT(lost_in_order({write("a", {0, 10}), not_done(erase("t", {20, 30}))}, {}), ElementsAre(10));
}

// A write of unknown outcome may take effect at any time, even after all others.
TEST(SequentiallyLost, NobodyIsAccusedOnBehalfOfAnUnknownWrite) {
  EXPECT_THAT(lost_in_order({unknown(write("a", {0, 10})), write("b", {20, 30})}, {{"k", {"a"}}}), IsEmpty());
  EXPECT_THAT(lost_in_order({unknown(write("b", {20, 30})), write("a", {0, 10})}, {{"k", {"a"}}}), IsEmpty());
}

std::vector<std::uint64_t> lost_elements(std::vector<Operation> ops, const FinalState& held) {
  std::vector<std::uint64_t> found;
  for (const LostElement& one : find_lost_elements(history(std::move(ops)), "bank", held).lost)
    found.push_back(one.added);
  return found;
}

TEST(LostElements, AreThoseThatNoOwnerHolds) {
  const std::vector<Operation> ops = {add("milk.1", {0, 10}), add("milk.10", {20, 30}), unknown(add("tea.1", {40, 50})),
                                      on("other", write("x", {0, 10}))};
  EXPECT_THAT(lost_elements(ops, {{"k", {"milk.1 milk.10"}}}), IsEmpty());
  EXPECT_THAT(lost_elements(ops, {{"k", {"milk.10", "milk.1"}}}), IsEmpty());
  EXPECT_THAT(lost_elements(ops, {{"k", {"milk.10"}}}), ElementsAre(10));
  EXPECT_THAT(lost_elements(ops, {}), ElementsAre(10, 20));
}

TEST(LostElements, NameTheFirstWriteThatDidNotKnowThem) {
  Operation first = versioned(add("milk", {0, 10}), "1.1.1.1");
  Operation knows = versioned(add("tea", {20, 30}), "2.1.1.2");
  Operation blind = versioned(add("rice", {20, 30}), "3.2.1.1");
  first.expected = "";
  knows.expected = "milk";
  blind.expected = "";
  const auto found = find_lost_elements(history({first, knows, blind}), "bank", {{"k", {Held("rice", "3.2.1.1")}}});
  ASSERT_EQ(found.lost.size(), 2U);
  EXPECT_EQ(found.lost[0].element, "milk");
  EXPECT_EQ(found.lost[0].overwritten_by, 30U);
}

TEST(WritesWithoutVersions, AreFoundInTheLedgerByTheirValue) {
  const auto ops = history({write("milk", {0, 10}), write("tea", {5, 15})});
  const std::vector<LedgerRow> ledger = {{.key = "k", .loser = {"milk", "1.1.1.1"}, .winner = {"tea", "2.2.1.1"}}};
  const Loss loss = find_losses(ops, "bank", ledger).at(0);
  EXPECT_TRUE(loss.is_acknowledged);
  EXPECT_EQ(loss.loser, ops[0].index);
  EXPECT_EQ(loss.winner, ops[1].index);
}

TEST(WritesWithoutVersions, HaveVanishedIfNothingIsLeftOfTheirKey) {
  const auto ops = history({write("milk", {0, 10})});
  EXPECT_EQ(find_vanished_writes(ops, "bank", {}).lost.size(), 1U);
  EXPECT_TRUE(find_vanished_writes(ops, "bank", {{"k", {Held("tea", "2.2.1.1")}}}).lost.empty());
}

}  // namespace
}  // namespace rift::chaos::check
