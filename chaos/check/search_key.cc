#include "chaos/check/search_key.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <functional>
#include <unordered_map>

#include <fmt/core.h>

#include "chaos/check/search.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t states_told_max = 4;

// The state of a register has the number of its value in the upper half. The lower half is 0, or
// the StateId if a version names the state. So writes of one value without versions are alike.
// Only nameless_tombstone() has another lower half.
class RegisterStates {
 public:
  static constexpr std::int64_t value_bits = -(std::int64_t{1} << 32);
  static std::size_t value_of(std::int64_t state) { return static_cast<std::size_t>(state >> 32); }

  explicit RegisterStates(const States& states) : states_(states) { with_value(std::nullopt); }

  std::int64_t with_value(const SameValue::MaybeText& value) {
    const auto [at, is_new] = numbers_.try_emplace(value, static_cast<std::int64_t>(values_.size()));
    if (is_new) values_.push_back(value);
    return at->second << 32;
  }
  std::int64_t of(StateId id) {
    const std::int64_t value = with_value(states_.value(id));
    if (states_.is_named(id)) return value | id;
    const bool is_tombstone = id != States::initial && !states_.value(id);
    return is_tombstone && !states_.unassigned_orphans().empty() ? nameless_tombstone() : value;
  }
  // The state that may become an unassigned orphan. It differs from the initial absence.
  std::int64_t nameless_tombstone() const { return static_cast<std::int64_t>(states_.size()); }
  std::size_t values() const { return values_.size(); }
  std::string show(std::int64_t state) const {
    const SameValue::MaybeText& value = values_[value_of(state)];
    return value ? fmt::format("\"{}\"", *value) : "no value";
  }

 private:
  const States& states_;
  std::unordered_map<SameValue::MaybeText, std::int64_t> numbers_;
  std::vector<SameValue::MaybeText> values_;
};

// A value matters until the last response that needs it, or needs what unknown compare-and-sets
// can make of it.
void limit_relevance(std::vector<Transition>& transitions, std::size_t values) {
  std::vector<std::pair<Time, std::size_t>> needs;
  std::vector<std::vector<std::size_t>> sources(values);
  for (const Transition& one : transitions) {
    if (!one.has_condition()) continue;
    const std::size_t value = RegisterStates::value_of(one.required);
    if (one.is_unknown()) sources[RegisterStates::value_of(one.operand)].push_back(value);
    if (!one.is_unknown()) needs.emplace_back(one.op->complete, value);
  }
  std::ranges::sort(needs, std::greater());
  std::vector<Time> until(values, Time::min());
  for (const auto& [time, needed] : needs) {
    for (std::vector<std::size_t> found = {needed}; !found.empty();) {
      const std::size_t value = found.back();
      found.pop_back();
      if (until[value] != Time::min()) continue;
      until[value] = time;
      found.insert(found.end(), sources[value].begin(), sources[value].end());
    }
  }
  for (Transition& one : transitions) {
    if (one.is_unknown()) one.relevant_until = until[RegisterStates::value_of(one.operand)];
  }
}

// The search chooses the delete that made each unassigned orphan. For that, an unknown
// compare-and-set turns a nameless tombstone into the orphan, between the first invocation and the
// last response that show it. Returns the operations to which these transitions point.
std::deque<Operation> add_namings(std::vector<Transition>& transitions, const States& states, RegisterStates& numbers) {
  std::deque<Operation> operations;
  std::unordered_map<std::int64_t, Operation*> by_state;
  for (const StateId id : states.unassigned_orphans()) {
    Operation& naming = operations.emplace_back(*states.creator(id));
    naming.invoke = Time::max();
    naming.complete = Time::min();
    by_state.emplace(numbers.of(id), &naming);
  }
  for (const Transition& one : transitions) {
    const auto found = by_state.find(one.required);
    if (found == by_state.end()) continue;
    Operation& naming = *found->second;
    naming.invoke = std::min(naming.invoke, one.op->invoke);
    naming.complete = std::max(naming.complete, one.op->complete);
  }
  for (const StateId id : states.unassigned_orphans()) {
    const Operation* naming = by_state.at(numbers.of(id));
    transitions.push_back({.op = naming,
                           .mask = Transition::all_bits,
                           .required = numbers.nameless_tombstone(),
                           .effect = Transition::Effect::set,
                           .operand = numbers.of(id),
                           .relevant_until = naming->complete});
  }
  return operations;
}

// The unexplained operation, the last one that had its state, and the last ones that show another.
std::vector<const Operation*> witness_of(const Transition& unexplained, std::span<const Transition> transitions) {
  const Operation& late = *unexplained.op;
  const auto last_to_end = [&](const auto& fits) {
    const Operation* last = nullptr;
    for (const Transition& one : transitions) {
      const bool is_earlier = one.op != &late && one.op->invoke <= late.complete;
      if (is_earlier && fits(one) && (last == nullptr || one.op->complete >= last->complete)) last = one.op;
    }
    return last;
  };
  const auto has_ended = [&](const Transition& one) { return !one.is_unknown() && one.op->complete <= late.complete; };
  const auto supplies = [&](const Transition& one) {
    return one.effect == Transition::Effect::set && unexplained.accepts(one.operand);
  };
  const auto is_read = [](const Transition& one) { return one.effect == Transition::Effect::none; };
  return {&late, last_to_end([&](const Transition& one) { return has_ended(one) && !is_read(one) && !supplies(one); }),
          last_to_end([&](const Transition& one) { return has_ended(one) && supplies(one); }),
          last_to_end([&](const Transition& one) { return one.is_unknown() && supplies(one); }),
          last_to_end([&](const Transition& one) {
            return has_ended(one) && is_read(one) && !unexplained.accepts(one.required);
          })};
}

KeyFinding search_and_explain(const std::vector<Transition>& transitions, std::int64_t initial, SearchBudget& budget,
                              const std::function<std::string(std::int64_t)>& show) {
  const SearchResult result = search_order(transitions, initial, budget);
  if (result.answer == Linearizable::yes) return {};
  const std::string key = transitions.front().op->key.str();
  if (result.answer == Linearizable::inconclusive)
    return {.answer = result.answer, .key = key, .reason = result.exceeded, .witness = {}};
  const Transition& unexplained = result.unexplained;
  const std::string needed = show(unexplained.required);
  std::vector<std::string> names;
  for (const std::int64_t state : result.states) {
    const std::string name = show(state) == needed ? "another version of " + needed : show(state);
    if (names.empty() || names.back() != name) names.push_back(name);
  }
  std::string left;
  for (std::size_t i = 0; i < std::min(names.size(), states_told_max); ++i) left += (i == 0 ? "" : " or ") + names[i];
  if (names.size() > states_told_max) left += fmt::format(" or {} others", names.size() - states_told_max);
  return violated(key,
                  fmt::format("{} found {}, but the operations before it leave {}, and no order of the concurrent and "
                              "unknown ones explains that",
                              describe(*unexplained.op), needed, left),
                  witness_of(unexplained, transitions));
}

}  // namespace

KeyFinding search_register(std::span<const Operation* const> operations, const States& states, SearchBudget& budget) {
  RegisterStates numbers(states);
  std::vector<Transition> transitions;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    Transition one{.op = operations[i]};
    const Match shown = states.shown(i);
    if (shown.is_sure() && shown.is_state()) {
      one.mask = Transition::all_bits;
      one.required = numbers.of(shown.id);
    } else if (const auto sight = sight_of(*one.op)) {
      // A version that no acknowledged write has belongs to a state without a name.
      one.mask = sight->version.empty() ? RegisterStates::value_bits : Transition::all_bits;
      one.required = numbers.with_value(sight->value);
    }
    if (states.made(i) != Match::none) {
      one.effect = Transition::Effect::set;
      one.operand = numbers.of(states.made(i));
    }
    if (one.has_condition() || one.effect != Transition::Effect::none) transitions.push_back(one);
  }
  limit_relevance(transitions, numbers.values());
  const std::deque<Operation> namings = add_namings(transitions, states, numbers);
  return search_and_explain(transitions, numbers.of(States::initial), budget,
                            [&](std::int64_t state) { return numbers.show(state); });
}

KeyFinding search_counter(const ObjectKey& object) {
  std::vector<Transition> transitions;
  for (const Operation* op : object.operations) {
    if (op->kind != Kind::increment || op->outcome == Outcome::not_done) continue;
    if (op->outcome == Outcome::done && op->has_seen) {
      const std::int64_t sum = *number_in(op->seen);
      const auto before = static_cast<std::uint64_t>(sum) - static_cast<std::uint64_t>(op->amount);
      transitions.push_back({.op = op,
                             .mask = Transition::all_bits,
                             .required = static_cast<std::int64_t>(before),
                             .effect = Transition::Effect::set,
                             .operand = sum});
    } else if (op->amount != 0) {
      transitions.push_back({.op = op, .effect = Transition::Effect::add, .operand = op->amount});
    }
  }
  for (const Operation* read : object.reads)
    transitions.push_back({.op = read, .mask = Transition::all_bits, .required = *number_in(read->value)});
  const std::int64_t initial = object.opening == nullptr ? 0 : *number_in(object.opening->value);
  return search_and_explain(transitions, initial, *object.budget, [](std::int64_t sum) { return std::to_string(sum); });
}

std::optional<std::int64_t> number_in(const Value& value) {
  if (!value) return 0;
  std::int64_t number = 0;
  const std::string_view text = *value;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

}  // namespace rift::chaos::check
