#include "chaos/check/search_mixed.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/core.h>

#include "chaos/check/search_key.h"
#include "chaos/check/states.h"

namespace rift::chaos::check {
namespace {

constexpr std::uint64_t prefix_overhead_bytes = 200;
constexpr std::uint64_t prefix_overhead_steps = 40;

// The beginning of an order, reduced to what decides how it can continue.
struct OrderPrefix {
  std::uint32_t begun = 0;             // the operations before this position could come so far
  std::vector<std::uint32_t> pending;  // those that have not come yet, ascending
  Value value;
  Time expiry = Time::max();  // the earliest time at which the value may vanish
};

// The prefixes that have placed the same known operations, and leave the same value, differ only in
// what they still allow.
using PrefixProgress = std::tuple<std::uint32_t, std::vector<std::uint32_t>, std::optional<std::string>>;
struct PrefixFreedom {
  std::vector<std::uint32_t> unknown;  // the pending ones
  Time expiry;

  bool covers(const PrefixFreedom& other) const {
    return expiry <= other.expiry && std::ranges::includes(unknown, other.unknown);
  }
};

bool changes_value(const Operation& op) { return is_write(op) && op.outcome != Outcome::not_done; }
bool shows_sum(const Operation& op) { return op.kind == Kind::increment && op.outcome == Outcome::done && op.has_seen; }
bool needs_value(const Operation& op) { return shows_sum(op) || sight_of(op).has_value(); }

// An unknown operation may take effect at any time. The final state was read at an unknown time.
Time latest_effect(const Operation& op) {
  if (op.outcome == Outcome::unknown) return Time::max();
  return op.index == final_read_index ? Time::max() - Duration(1) : op.complete;
}

bool fits_value(const Operation& op, const Value& value) {
  const auto sight = sight_of(op);
  if (!sight) return true;
  if (value) return sight->value == value->view();
  // Jepsen's counters are never absent.
  return !sight->value || (op.is_number && *sight->value == "0");
}

// Returns nothing if the increment would be refused, or would return another sum.
Value sum_after(const Operation& op, const Value& value) {
  const auto before = number_in(value);
  std::int64_t sum = 0;
  if (!before || __builtin_add_overflow(*before, op.amount, &sum)) return std::nullopt;
  if (shows_sum(op) && number_in(op.seen) != sum) return std::nullopt;
  return Text(std::to_string(sum));
}

// Whether `first` can take the place of `second` in every order in which both may come next.
bool can_stand_in(const Operation& first, const Operation& second) {
  const bool is_alike = first.kind == second.kind && first.outcome == second.outcome && first.value == second.value &&
                        first.expected == second.expected && first.amount == second.amount &&
                        first.has_seen == second.has_seen && first.seen == second.seen && first.ttl == second.ttl;
  return is_alike && (first.ttl == Duration::zero() || first.outcome == Outcome::unknown);
}

class MixedSearch {
 public:
  explicit MixedSearch(const ObjectKey& object) : object_(object), operations_(object.reads) {
    for (const Operation* op : object.operations) {
      if (op->kind != Kind::read && (changes_value(*op) || needs_value(*op))) operations_.push_back(op);
    }
    std::ranges::stable_sort(operations_, {}, &Operation::invoke);
    first_end_.assign(operations_.size() + 1, Time::max());
    for (std::size_t i = operations_.size(); i-- > 0;)
      first_end_[i] = std::min(first_end_[i + 1], latest_effect(*operations_[i]));
  }

  KeyFinding run() {
    SearchBudget& budget = *object_.budget;
    const std::uint64_t own = budget.steps_per_operation * operations_.size();
    const std::uint64_t step_budget = own + budget.reserve / 2;
    bool is_found = false;
    for (offer({}); !is_found && !stack_.empty() && steps_ <= step_budget && bytes_ <= budget.bytes;)
      is_found = advance();
    budget.reserve -= std::clamp(steps_, own, step_budget) - own;
    if (is_found) return {};
    if (stack_.empty()) return violation();
    const std::string limit =
        steps_ > step_budget ? fmt::format("{} steps", step_budget) : fmt::format("{} MiB", budget.bytes >> 20);
    return {.answer = Linearizable::inconclusive,
            .key = object_.key,
            .reason = fmt::format(
                "the search for an order used up its budget of {}; `rift check --search-budget` raises it", limit),
            .witness = {}};
  }

 private:
  // The first response that the prefix does not explain yet. No operation that began later can come
  // next. Time::max(): the order is complete.
  Time horizon_of(const OrderPrefix& prefix) const {
    Time horizon = first_end_[prefix.begun];
    for (const std::uint32_t id : prefix.pending) horizon = std::min(horizon, latest_effect(*operations_[id]));
    return horizon;
  }

  void offer(OrderPrefix prefix) {
    const Time horizon = horizon_of(prefix);
    while (prefix.begun < operations_.size() && operations_[prefix.begun]->invoke <= horizon)
      prefix.pending.push_back(prefix.begun++);
    if (note_if_new(prefix)) stack_.push_back(std::move(prefix));
  }

  // Returns false if an earlier prefix allows all that this one allows.
  bool note_if_new(const OrderPrefix& prefix) {
    std::vector<std::uint32_t> known;
    PrefixFreedom freedom{.unknown = {}, .expiry = prefix.expiry};
    for (const std::uint32_t id : prefix.pending) (is_known(id) ? known : freedom.unknown).push_back(id);
    const auto value = prefix.value ? std::optional(prefix.value->str()) : std::nullopt;
    std::vector<PrefixFreedom>& others = seen_[{prefix.begun, std::move(known), value}];
    steps_ += prefix_overhead_steps + 2 * prefix.pending.size() + others.size() * (1 + freedom.unknown.size());
    if (std::ranges::any_of(others, [&](const PrefixFreedom& other) { return other.covers(freedom); })) return false;
    std::erase_if(others, [&](const PrefixFreedom& other) { return freedom.covers(other); });
    others.push_back(std::move(freedom));
    bytes_ += prefix_overhead_bytes + 2 * sizeof(std::uint32_t) * prefix.pending.size() + (value ? value->size() : 0);
    return true;
  }

  bool is_known(std::uint32_t id) const { return operations_[id]->outcome != Outcome::unknown; }

  // Offers the continuations of one prefix, the likeliest last. Returns true if it is whole.
  bool advance() {
    const OrderPrefix from = std::move(stack_.back());
    stack_.pop_back();
    if (stack_.empty()) seen_.clear(), bytes_ = 0;  // all further prefixes extend this one
    const Time horizon = horizon_of(from);
    if (horizon == Time::max()) return true;
    if (horizon >= furthest_horizon_) furthest_horizon_ = horizon, furthest_ = from;
    // An answer that changes nothing comes as soon as it fits.
    for (const std::uint32_t id : from.pending) {
      if (!changes_value(*operations_[id]) && fits_value(*operations_[id], from.value)) return take(from, id), false;
    }
    const std::vector<std::uint32_t> changes = changes_after(from);
    for (auto id = changes.rbegin(); id != changes.rend(); ++id) {
      if (!is_known(*id)) take(from, *id);
    }
    if (from.expiry <= horizon) offer({.begun = from.begun, .pending = from.pending, .value = {}});
    for (auto id = changes.rbegin(); id != changes.rend(); ++id) {
      if (is_known(*id)) take(from, *id);
    }
    return false;
  }

  // The writes that are worth trying next. Their revisions tell the likeliest order. Without
  // those, a write that has seen the value goes first.
  std::vector<std::uint32_t> changes_after(const OrderPrefix& from) {
    std::vector<std::uint32_t> pending = from.pending, changes;
    std::ranges::stable_sort(pending, {}, [&](std::uint32_t id) {
      return std::pair(!needs_value(*operations_[id]), latest_effect(*operations_[id]));
    });
    for (const std::uint32_t id : pending) {
      const Operation& op = *operations_[id];
      steps_ += 8 + changes.size();
      if (!changes_value(op) || !fits_value(op, from.value)) continue;
      if (op.kind == Kind::increment && !sum_after(op, from.value)) continue;
      const auto replaces_it = [&](std::uint32_t other) { return can_stand_in(*operations_[other], op); };
      if (std::ranges::none_of(changes, replaces_it)) changes.push_back(id);
    }
    std::ranges::stable_sort(changes, {}, [&](std::uint32_t id) { return operations_[id]->revision; });
    return changes;
  }

  // The operation must fit the value of the prefix.
  void take(OrderPrefix prefix, std::uint32_t id) {
    const Operation& op = *operations_[id];
    std::erase(prefix.pending, id);
    if (changes_value(op)) {
      const bool is_increment = op.kind == Kind::increment;
      prefix.value = is_increment ? sum_after(op, prefix.value) : op.kind == Kind::erase ? Value() : op.value;
      if (!is_increment) prefix.expiry = Time::max();
      if (op.ttl != Duration::zero()) prefix.expiry = end_of_lease(op);
    }
    offer(std::move(prefix));
  }

  // Names the first answer that no order reaches, and the last write before it.
  KeyFinding violation() const {
    const Operation *late = nullptr, *last_write = nullptr;
    for (const std::uint32_t id : furthest_.pending) {
      if (late == nullptr || latest_effect(*operations_[id]) < latest_effect(*late)) late = operations_[id];
    }
    for (const Operation* op : operations_) {
      if (!is_done_write(*op) || op->complete >= late->invoke) continue;
      if (last_write == nullptr || op->complete >= last_write->complete) last_write = op;
    }
    const bool has_seen = late->kind != Kind::read && late->has_seen;
    const Value& shown = has_seen ? late->seen : late->kind == Kind::cas ? late->expected : late->value;
    return violated(object_.key,
                    fmt::format("{} {} {}, which no order of the increments, writes, deletes and expiries explains",
                                describe(*late), shows_sum(*late) ? "returned" : "found",
                                shown ? fmt::format("\"{}\"", shown->view()) : "no value"),
                    {late, last_write});
  }

  const ObjectKey& object_;
  std::vector<const Operation*> operations_;  // in order of invocation
  std::vector<Time> first_end_;               // by position: the first response from there on
  std::map<PrefixProgress, std::vector<PrefixFreedom>> seen_;
  std::vector<OrderPrefix> stack_;  // still to be continued
  OrderPrefix furthest_;
  Time furthest_horizon_ = Time::min();
  std::uint64_t steps_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace

bool is_mixed_counter(std::span<const Operation* const> operations) {
  return std::ranges::all_of(operations, [](const Operation* op) {
    return op->kind == Kind::increment || op->kind == Kind::read || op->kind == Kind::write || op->kind == Kind::cas ||
           op->kind == Kind::erase || op->kind == Kind::other;
  });
}

KeyFinding search_mixed_counter(const ObjectKey& object) { return MixedSearch(object).run(); }

}  // namespace rift::chaos::check
