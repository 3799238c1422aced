// Counters that are also written, deleted or given a TTL.
#include "chaos/check/search_mixed.h"

#include <algorithm>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "build.h"

namespace rift::chaos::check {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

KeyFinding mixed_finding(std::vector<Operation> ops, const FinalState* end = nullptr, SearchBudget budget = {}) {
  const ObjectsReport report = check_objects(history(std::move(ops)), "bank", end, Expiry::prompt, budget);
  return report.findings.empty() ? KeyFinding() : report.findings.front().finding;
}
Linearizable mixed_answer(std::vector<Operation> ops) { return mixed_finding(std::move(ops)).answer; }

TEST(MixedCounters, ContinueFromAWriteOrADelete) {
  const Operation first = increment(1, {0, 1});
  for (const Operation& reset : {write("10", {2, 3}), cas("1", "10", {2, 3})}) {
    EXPECT_EQ(mixed_answer({first, reset, increment(11, {4, 5})}), Linearizable::yes);
    EXPECT_EQ(mixed_answer({first, reset, increment(2, {4, 5})}), Linearizable::no);
  }
  EXPECT_EQ(mixed_answer({first, erase("", {2, 3}), read({}, {4, 5}), increment(1, {6, 7})}), Linearizable::yes);
  EXPECT_EQ(mixed_answer({first, erase("", {2, 3}), read("0", {4, 5})}), Linearizable::no);
  EXPECT_EQ(mixed_answer({first, write("tea", {2, 3}), read("tea", {4, 5})}), Linearizable::yes);
  EXPECT_EQ(mixed_answer({first, write("tea", {2, 3}), increment(1, {4, 5})}), Linearizable::no);
}

TEST(MixedCounters, NameTheAnswerThatNoOrderExplains) {
  const KeyFinding found = mixed_finding({increment(1, {0, 1}), erase("", {2, 3}), increment(2, {4, 5})});
  EXPECT_THAT(found.reason, HasSubstr("incr (0.005 s) returned \"2\", which no order"));
  EXPECT_THAT(found.witness, ElementsAre(20, 30));
}

TEST(MixedCounters, ExpireLateButNeverEarly) {
  const Operation first = expiring(increment(1, {0, 1}), 100);
  EXPECT_EQ(mixed_answer({first, increment(1, {100, 101})}), Linearizable::yes);
  EXPECT_EQ(mixed_answer({first, increment(2, {9000, 9001})}), Linearizable::yes);
  EXPECT_EQ(mixed_answer({first, increment(1, {90, 91})}), Linearizable::no);
  EXPECT_EQ(mixed_answer({first, read({}, {100, 101}), read("1", {102, 103})}), Linearizable::no);
  EXPECT_EQ(mixed_answer({first, expiring(increment(2, {80, 81}), 100), read({}, {120, 121})}), Linearizable::no);
  EXPECT_EQ(mixed_answer({first, write("5", {2, 3}), read({}, {120, 121})}), Linearizable::no);
  EXPECT_EQ(mixed_answer({first, increment(2, {2, 3}), read({}, {120, 121})}), Linearizable::yes) << "as in Redis";
}

TEST(MixedCounters, MayHaveExpiredBeforeTheFinalRead) {
  const FinalState gone, wrong = {{"k", {Held("2")}}};
  EXPECT_EQ(mixed_finding({expiring(increment(1, {0, 1}), 100)}, &gone).answer, Linearizable::yes);
  EXPECT_EQ(mixed_finding({expiring(increment(1, {0, 1}), 100)}, &wrong).answer, Linearizable::no);
  EXPECT_EQ(mixed_finding({increment(1, {0, 1}), write("5", {2, 3})}, &gone).answer, Linearizable::no);
}

// Applies the operation to `value`, and fills in its answer.
void answer_from(Operation& op, Value& value) {
  if (op.kind == Kind::read) op.value = value;
  if (op.kind == Kind::increment) op.seen = value = Text(std::to_string((value ? std::stoll(value->str()) : 0) + 1));
  if (op.kind == Kind::cas && op.expected != value) return void(op = failed(op, value));
  if (op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::erase) value = op.value;
}

struct MixedShape {
  std::int64_t operations = 0;
  std::uint64_t spread_ms = 0;  // around the effect of an operation; the effects are 10 ms apart
  std::uint64_t unknown_one_in = 0;
  bool has_revisions = false;
};

// A correct history. Its TTLs are 50 ms.
std::vector<Operation> draw_mixed(std::mt19937_64& random, const MixedShape& shape) {
  std::vector<Operation> ops;
  Value value;
  std::optional<std::int64_t> expiry;
  for (std::int64_t i = 0; i < shape.operations; ++i) {
    const std::int64_t now = 1000 + 10 * i;
    const auto before = static_cast<std::int64_t>(random() % shape.spread_ms);
    const Span span{now - before, now + static_cast<std::int64_t>(random() % shape.spread_ms)};
    if (expiry && now >= *expiry) value = std::nullopt;
    const std::vector<Operation> kinds = {increment(0, span), increment(0, span), increment(0, span),  read({}, span),
                                          read({}, span),     write("1", span),   cas("1", "3", span), erase("", span)};
    Operation op = kinds[i == 0 ? 0 : random() % kinds.size()];
    if (op.kind == Kind::increment && (i == 0 || random() % 2 == 0)) op = expiring(op, 50);
    const bool is_unknown = op.kind != Kind::read && random() % shape.unknown_one_in == 0;
    const Operation asked = op;
    if (!is_unknown || random() % 2 == 0) {
      answer_from(op, value);
      if (is_done_write(op) && shape.has_revisions) op.revision = static_cast<std::uint64_t>(now);
      if (is_done_write(op)) expiry = op.ttl == Duration::zero() ? std::nullopt : std::optional(now + 50);
    }
    ops.push_back(is_unknown ? unknown(asked) : op);
  }
  return ops;
}

// The definition, without shortcuts: any operation that has not ended by `now` may come next.
bool has_mixed_order(const std::vector<Operation>& rest, const Value& value, Time expiry, Time now) {
  const auto is_unknown = [](const Operation& op) { return op.outcome == Outcome::unknown; };
  if (std::ranges::all_of(rest, is_unknown)) return true;
  if (expiry != Time::max() && has_mixed_order(rest, {}, Time::max(), std::max(now, expiry))) return true;
  for (std::size_t i = 0; i < rest.size(); ++i) {
    const Operation& op = rest[i];
    const Time at = std::max(now, op.invoke);
    Operation again = op;
    again.outcome = Outcome::done;
    Value next = value;
    answer_from(again, next);
    const bool is_same = again.outcome == op.outcome && again.value == op.value && again.seen == op.seen;
    if (!is_unknown(op) && (at > op.complete || !is_same)) continue;
    Time next_expiry = is_done_write(again) && op.kind != Kind::increment ? Time::max() : expiry;
    if (op.ttl != Duration::zero()) next_expiry = end_of_lease(op);
    std::vector<Operation> others = rest;
    others.erase(others.begin() + static_cast<std::ptrdiff_t>(i));
    if (has_mixed_order(others, next, next_expiry, at)) return true;
  }
  return false;
}

TEST(MixedCounters, AgreeWithTryingEveryOrder) {
  int violations = 0;
  for (std::uint64_t seed = 0; seed < 1000; ++seed) {
    std::mt19937_64 random(seed);
    std::vector<Operation> ops = draw_mixed(random, {.operations = 7, .spread_ms = 25, .unknown_one_in = 8});
    ASSERT_EQ(mixed_answer(ops), Linearizable::yes) << seed;
    Operation& wrong = ops[random() % ops.size()];
    const Value other = Text(std::to_string(1 + random() % 3));
    if (wrong.has_seen && wrong.kind == Kind::increment) wrong.seen = other;
    if (wrong.kind == Kind::read) wrong.value = wrong.value ? Value() : other;
    const bool has_order = has_mixed_order(ops, {}, Time::max(), Time::min());
    ASSERT_EQ(mixed_answer(ops), has_order ? Linearizable::yes : Linearizable::no) << seed;
    violations += has_order ? 0 : 1;
  }
  EXPECT_GT(violations, 100);
}

TEST(MixedCounters, AreDecidedInLongHistoriesOfManyClients) {
  std::mt19937_64 random(1);
  const MixedShape busy{.operations = 2000, .spread_ms = 160, .unknown_one_in = 200, .has_revisions = true};
  EXPECT_EQ(mixed_answer(draw_mixed(random, busy)), Linearizable::yes);
  std::vector<Operation> ops = draw_mixed(random, {.operations = 1000, .spread_ms = 40, .unknown_one_in = 200});
  EXPECT_EQ(mixed_answer(ops), Linearizable::yes);
  ops.push_back(read("99", {90'000, 90'001}));
  EXPECT_EQ(mixed_answer(ops), Linearizable::no);
}

TEST(MixedCounters, AreUndecidedBeyondTheBudget) {
  SearchBudget budget;
  budget.steps_per_operation = budget.reserve = 1;
  const KeyFinding found = mixed_finding({increment(1, {0, 1}), erase("", {2, 3})}, nullptr, budget);
  EXPECT_EQ(found.answer, Linearizable::inconclusive);
  EXPECT_THAT(found.reason, HasSubstr("--search-budget"));
}

}  // namespace
}  // namespace rift::chaos::check
