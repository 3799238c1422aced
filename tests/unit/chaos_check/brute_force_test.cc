// Compares every checker with a search through all orders of random small histories. Set
// RIFT_CHECK_HISTORIES to check more of them.
#include "brute_force.h"

#include <gtest/gtest.h>

#include "chaos/check/lost.h"
#include "chaos/check/objects.h"
#include "chaos/check/staleness.h"
#include "chaos/check/zone.h"
#include "random_history.h"

namespace rift::chaos::check {
namespace {

// The final state counts as a read after everything, and the owners must agree on it.
template <class Object>
bool is_right(const Drawn& drawn) {
  std::vector<Operation> ops = drawn.ops;
  if (drawn.end) {
    const std::vector<Held> held = drawn.end->empty() ? std::vector<Held>(1) : drawn.end->begin()->second;
    if (held.size() > 1) return false;
    ops.push_back(versioned(read(held.front().value, {100'000, 100'000}), held.front().version.str()));
  }
  return brute::is_linearizable<Object>(ops);
}

KeyFinding check_drawn(const Drawn& drawn, Model model, SearchBudget budget = {}) {
  const FinalState* const end = drawn.end ? &*drawn.end : nullptr;
  if (model != Model::reg) {
    const ObjectsReport report = check_objects(drawn.ops, "bank", end, Expiry::prompt, budget);
    return report.findings.empty() ? KeyFinding() : report.findings.front().finding;
  }
  const auto report = end == nullptr ? check_linearizable(drawn.ops, "bank", budget)
                                     : check_linearizable(drawn.ops, "bank", *end, budget);
  return report.findings.empty() ? KeyFinding() : report.findings.front();
}

// These find less, and must not blame a history that is right.
void expect_no_blame(const Drawn& drawn) {
  const StalenessReport stale = find_stale_reads(drawn.ops, "bank");
  EXPECT_EQ(stale.stale + stale.phantoms.size(), 0U) << show(drawn);
  if (!drawn.end) return;
  std::vector<Operation> ops = drawn.ops;
  // Revisions prove more losses than the search can see.
  for (Operation& op : ops) op.revision = drawn.is_damaged ? 0 : op.revision;
  EXPECT_TRUE(find_lost_writes(ops, "bank", *drawn.end).lost.empty()) << show(drawn);
  EXPECT_TRUE(find_undone_writes(ops, "bank", *drawn.end).lost.empty()) << show(drawn);
}

// The operations that are named as the reason must be a violation by themselves.
template <class Object>
void expect_witness(const Drawn& drawn, const KeyFinding& found) {
  std::vector<Operation> alone;
  for (const Operation& op : drawn.ops) {
    if (std::find(found.witness.begin(), found.witness.end(), op.index) != found.witness.end()) alone.push_back(op);
  }
  EXPECT_EQ(alone.size(), found.witness.size());
  EXPECT_FALSE(brute::is_linearizable<Object>(alone)) << found.reason << "\n" << show(drawn);
}

// Returns the share of histories without an answer.
template <class Object>
double compare(const DrawOptions& options, std::uint64_t seed) {
  RandomHistory random(seed);
  std::uint64_t right = 0, undecided = 0;
  for (std::uint64_t round = 0; round < histories() && !::testing::Test::HasFailure(); ++round) {
    const Drawn drawn = random.draw(options);
    const bool expected = is_right<Object>(drawn);
    EXPECT_TRUE(expected || drawn.is_damaged) << "the search is wrong\n" << show(drawn);
    right += expected ? 1 : 0;
    const KeyFinding found = check_drawn(drawn, options.model);
    if (found.answer == Linearizable::inconclusive) {
      ++undecided;
    } else {
      EXPECT_EQ(found.answer == Linearizable::yes, expected) << found.reason << "\n" << show(drawn);
    }
    if (options.model == Model::reg && expected) expect_no_blame(drawn);
    // The numbers of a counter, and what a compare-and-set replaced, need the other operations too.
    const bool is_simple = options.model == Model::set || options.model == Model::list;
    if (is_simple && found.answer == Linearizable::no && !drawn.end) expect_witness<Object>(drawn, found);
  }
  const double all = static_cast<double>(histories());
  EXPECT_GT(static_cast<double>(right), 0.1 * all);
  EXPECT_LT(static_cast<double>(right), 0.9 * all);
  return static_cast<double>(undecided) / all;
}

TEST(EveryOrder, AgreesAboutRegisters) { EXPECT_EQ(compare<brute::Register>({.model = Model::reg}, 1), 0); }
// Then only values and times tell the writes apart.
TEST(EveryOrder, AgreesAboutRegistersWithoutVersions) {
  EXPECT_EQ(compare<brute::Register>({.model = Model::reg, .has_versions = false}, 2), 0);
}
TEST(EveryOrder, AgreesAboutSets) { EXPECT_EQ(compare<brute::Set>({.model = Model::set}, 3), 0); }
// The place of an element that was appended twice is not known.
TEST(EveryOrder, AgreesAboutLists) { EXPECT_LT(compare<brute::List>({.model = Model::list, .repeat = 0.01}, 4), 0.02); }
TEST(EveryOrder, AgreesAboutCounters) { EXPECT_EQ(compare<brute::Counter>({.model = Model::counter}, 5), 0); }
TEST(EveryOrder, AgreesAboutStocks) { EXPECT_EQ(compare<brute::Register>({.model = Model::stock}, 6), 0); }

// Unknown deletes, slow reads of their tombstones, and a last read that forces the tombstones to be
// early. No store has made this history, so it is right only by chance.
Drawn draw_unknown_deletes(Rng& rng) {
  const auto span = [&](std::uint64_t longest) {
    const auto from = static_cast<std::int64_t>(rng.below(12));
    return Span{from, from + static_cast<std::int64_t>(rng.below(longest))};
  };
  const auto tombstone = [&] { return std::to_string(rng.below(3)); };
  std::vector<Operation> ops = {rng.chance(0.5) ? write("a", span(4)) : cas({}, "a", span(4))};
  for (std::uint64_t i = rng.between(2U, 3U); i > 0; --i) ops.push_back(unknown(erase("", span(1))));
  for (std::uint64_t i = rng.between(1U, 3U); i > 0; --i) {
    const std::string version = rng.chance(0.2) ? "" : tombstone();
    const bool is_delete = !version.empty() && rng.chance(0.2);
    ops.push_back(is_delete ? erase(version, span(12)) : absent(version, span(12)));
  }
  if (rng.chance(0.4)) ops.push_back(rng.chance(0.5) ? write("b", span(4)) : unknown(cas({}, "a", span(4))));
  if (rng.chance(0.8)) ops.push_back(read("a", {20, 21}));
  return {.ops = history(std::move(ops))};
}

TEST(EveryOrder, AgreesAboutUnknownDeletes) {
  Rng rng(10);
  std::uint64_t right = 0;
  for (std::uint64_t round = 0; round < histories() && !HasFailure(); ++round) {
    const Drawn drawn = draw_unknown_deletes(rng);
    const bool expected = is_right<brute::Register>(drawn);
    const KeyFinding found = check_drawn(drawn, Model::reg);
    EXPECT_EQ(found.answer, expected ? Linearizable::yes : Linearizable::no) << found.reason << "\n" << show(drawn);
    if (expected) expect_no_blame(drawn);
    right += expected ? 1 : 0;
  }
  EXPECT_GT(right, histories() / 10);
  EXPECT_LT(right, histories() - histories() / 10);
}

// Checks each history that needs the search with budgets from nothing upwards. Too small a budget
// must never give an answer other than inconclusive.
template <class Object>
void compare_search(DrawOptions options, std::uint64_t seed) {
  options.operations_min = 7;
  options.operations_max = 11;
  options.unknown = 0.3;
  RandomHistory random(seed);
  std::uint64_t searched = 0, right = 0;
  for (std::uint64_t round = 0; searched < histories() / 5 && !::testing::Test::HasFailure(); ++round) {
    ASSERT_LT(round, 1'000 * (searched + 10)) << "hardly any history exceeds an empty budget";
    const Drawn drawn = random.draw(options);
    SearchBudget budget(0);
    budget.bytes = SearchBudget().bytes;
    KeyFinding found = check_drawn(drawn, options.model, budget);
    if (found.answer != Linearizable::inconclusive) continue;
    for (budget.reserve = 500; found.answer == Linearizable::inconclusive; budget.reserve *= 4) {
      ASSERT_LT(budget.reserve, 10'000'000U) << show(drawn);
      found = check_drawn(drawn, options.model, budget);
    }
    const bool expected = is_right<Object>(drawn);
    EXPECT_EQ(found.answer == Linearizable::yes, expected) << found.reason << "\n" << show(drawn);
    ++searched;
    right += expected ? 1 : 0;
  }
  EXPECT_GT(right, searched / 20);
  EXPECT_LT(right, searched - searched / 20);
}

TEST(EveryOrder, AgreesWithTheSearchAboutRegisters) {
  compare_search<brute::Register>({.model = Model::reg, .has_versions = false, .values = 3}, 7);
}
TEST(EveryOrder, AgreesWithTheSearchAboutRegistersWithVersions) {
  compare_search<brute::Register>({.model = Model::reg, .values = 2}, 8);
}
TEST(EveryOrder, AgreesWithTheSearchAboutCounters) {
  compare_search<brute::Counter>({.model = Model::counter, .has_versions = false, .values = 5}, 9);
}

}  // namespace
}  // namespace rift::chaos::check
