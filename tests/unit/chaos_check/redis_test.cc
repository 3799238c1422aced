// Histories of Redis clients: they have no versions, and their locks no fences.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"
#include "chaos/check/verdict.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string finding_of(std::vector<Operation> ops) {
  const ObjectsReport report = check_objects(history(std::move(ops)), "bank", nullptr);
  return report.findings.empty() ? "" : report.findings.front().finding.reason;
}
Operation set_nx(std::string holder, Span span) { return lock(std::move(holder), 0, span, 100); }

TEST(LocksWithoutFences, HaveTwoHoldersIfBothWereToldSoWithinOneLease) {
  EXPECT_THAT(finding_of({set_nx("ann", {0, 1}), set_nx("bob", {20, 30})}),
              HasSubstr("two clients held the lock concurrently"));
  EXPECT_THAT(finding_of({set_nx("ann", {0, 1}), set_nx("bob", {20, 30}), unlock("ann", {40, 41})}),
              HasSubstr("two clients held the lock concurrently"));
}

TEST(LocksWithoutFences, AreFreeOnceTheHolderHasAskedToUnlock) {
  EXPECT_EQ(finding_of({set_nx("ann", {0, 1}), unlock("ann", {10, 50}), set_nx("bob", {20, 30})}), "");
  EXPECT_EQ(finding_of({set_nx("ann", {0, 1}), unknown(unlock("ann", {10, 11})), set_nx("bob", {20, 30})}), "");
}

TEST(LocksWithoutFences, CountTheLeaseFromTheRequest) {
  EXPECT_EQ(finding_of({set_nx("ann", {0, 60}), set_nx("bob", {101, 102})}), "");
  EXPECT_EQ(finding_of({set_nx("ann", {0, 150}), set_nx("bob", {110, 120})}), "") << "ann's answer came too late";
}

TEST(LocksWithoutFences, AreNotHeldByAClientThatWasNotToldSo) {
  EXPECT_EQ(finding_of({unknown(set_nx("ann", {0, 1})), not_done(set_nx("cy", {2, 3})), set_nx("bob", {20, 30})}), "");
}

TEST(LossesWithoutVersions, AreFoundByTheWholeValueOfAList) {
  Operation second = append("b", {2, 3});
  second.expected = Text("a");
  const auto ops = history({append("a", {0, 1}), second});
  const std::vector<LedgerRow> ledger = {{.key = "k", .loser = "a b", .winner = {}},
                                         {.key = "k", .loser = "c b", .winner = {}}};
  const std::vector<Loss> losses = find_losses(ops, "bank", ledger);
  ASSERT_EQ(losses.size(), 2U);
  EXPECT_EQ(losses[0].loser, ops[1].index);
  EXPECT_TRUE(losses[0].is_acknowledged);
  EXPECT_EQ(losses[1].loser, std::nullopt);
}

TEST(LossesWithoutVersions, AreFoundByTheSumOfACounter) {
  const auto ops = history({increment(1, {0, 1}), increment(2, {2, 3})});
  const std::vector<LedgerRow> ledger = {{.key = "k", .loser = "2", .winner = {}}};
  const std::vector<Loss> losses = find_losses(ops, "bank", ledger);
  ASSERT_EQ(losses.size(), 1U);
  EXPECT_EQ(losses[0].loser, ops[1].index);
  EXPECT_TRUE(losses[0].is_acknowledged);
}

std::vector<std::uint64_t> lost_by_store(std::vector<Operation> ops, FinalState end) {
  ops = history(std::move(ops));
  Evidence evidence;
  evidence.keyspace = "bank";
  evidence.has_versions = false;
  evidence.expiry = Expiry::eventual;
  evidence.operations = ops;
  evidence.final_state = std::move(end);
  return measure(evidence).lost.lost;
}

TEST(LossesOfAnotherStore, AreAllWritesAfterTheFinalValueAndAllMissingItems) {
  EXPECT_THAT(
      lost_by_store({write("a", {0, 1}), write("b", {2, 3}), cas("b", "c", {4, 5}), unknown(write("d", {6, 7}))},
                    {{"k", {"a"}}}),
      ElementsAre(20, 30));
  EXPECT_THAT(lost_by_store({write("a", {0, 1}), write("b", {2, 3})}, {}), ElementsAre(10, 20));
  EXPECT_THAT(lost_by_store({add("milk", {0, 1}), add("tea", {2, 3})}, {{"k", {"tea"}}}), ElementsAre(10));
}

TEST(LossesOfAnotherStore, ExcludeWhatTheFinalValueMayHaveReplaced) {
  const FinalState end{{"k", {"a"}}};
  EXPECT_THAT(lost_by_store({write("a", {0, 2}), write("b", {2, 3})}, end), ElementsAre());
  EXPECT_THAT(lost_by_store({unknown(write("a", {0, 1})), write("b", {2, 3})}, end), ElementsAre());
  EXPECT_THAT(lost_by_store({write("c", {0, 1}), cas("c", "b", {2, 3}), cas("b", "a", {4, 5}), read("c", {6, 7})}, end),
              ElementsAre());
}

TEST(Expiry, OfAnotherStoreMayBeLate) {
  const auto ops = history({expiring(write("a", {0, 1}), 100), read("a", {9000, 9001})});
  EXPECT_EQ(check_objects(ops, "bank", nullptr).findings.size(), 1U);
  EXPECT_EQ(check_objects(ops, "bank", nullptr, Expiry::eventual).findings.size(), 0U);
}

}  // namespace
}  // namespace rift::chaos::check
