// Searches for an order of the operations on one register or counter, where the fast checks cannot
// decide. The problem is NP-complete, so the search has a budget. Internal to chaos/check.
//
// It follows Lowe's just-in-time linearization: it walks through the responses in order of time,
// and keeps the configurations (configurations.h) that explain all responses so far. An operation
// takes effect only when a response needs it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/check/search_budget.h"
#include "chaos/check/zone.h"

namespace rift::chaos::check {

// What an operation does to the state of its key, which is one number. A key has either
// unconditional `set`s or `add`s, never both. An `add` has no condition.
struct Transition {
  enum class Effect : std::uint8_t { none, set, add };
  static constexpr std::int64_t all_bits = -1;

  const Operation* op = nullptr;
  // The condition: these bits of the state must equal `required`.
  std::int64_t mask = 0;
  std::int64_t required = 0;
  Effect effect = Effect::none;
  std::int64_t operand = 0;
  // For an unknown outcome: no response after this time can show its effect.
  Time relevant_until = Time::max();

  bool is_unknown() const { return op->outcome == Outcome::unknown; }
  bool has_condition() const { return mask != 0; }
  bool accepts(std::int64_t state) const { return (state & mask) == required; }
};

struct SearchResult {
  Linearizable answer = Linearizable::yes;
  // no: the first response that no order explains, and the states that the earlier ones leave.
  Transition unexplained{};
  std::vector<std::int64_t> states{};
  std::string exceeded{};  // inconclusive: a sentence that names the limit
};

// Takes the steps that exceed the key's own share from the reserve of `budget`.
SearchResult search_order(std::vector<Transition> transitions, std::int64_t initial, SearchBudget& budget);

}  // namespace rift::chaos::check
