// These rules keep the search small. Each leaves out an order only if an equally good one stays.
//
// - A read takes effect as soon as the state fits.
// - Of operations with the same condition and effect, the one that ends first takes effect first.
// - A write hides all pending writes: they may have come directly before it, so they are no longer
//   due, but may still take effect later. Therefore no write follows a change that nobody observed.
// - An addition takes effect before its own response only on the way to a number that was observed.
// - An unknown operation is forgotten when no later response can show it, or all orders spent it.
#include "chaos/check/search.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <tuple>

#include <fmt/core.h>

#include "chaos/check/configurations.h"

namespace rift::chaos::check {
namespace {

using Effect = Transition::Effect;

bool is_plain_write(const Transition& one) { return one.effect == Effect::set && !one.has_condition(); }

struct SearchLimits {
  std::uint64_t steps;
  std::uint64_t bytes;
};

// One run through the history, with one approximation.
class SearchRun {
 public:
  // `transitions` are in order of invocation. `responses` are the known ones, in order of time.
  SearchRun(std::span<const Transition> transitions, std::span<const std::uint32_t> responses, SearchLimits limits,
            SearchCost& cost)
      : transitions_(transitions), responses_(responses), limits_(limits), cost_(cost) {}

  SearchResult run(std::int64_t initial, Approximation approximation) {
    current_ = {{.state = initial}};
    std::uint32_t begun = 0;
    for (const std::uint32_t id : responses_) {
      ending_ = id;
      now_ = transitions_[id].op->complete;
      for (; begun < transitions_.size() && transitions_[begun].op->invoke <= now_; ++begun) begin(begun);
      std::vector<Configuration> next = explain_response(approximation);
      if (is_exhausted()) return {.answer = Linearizable::inconclusive};
      if (next.empty()) return unexplained();
      current_ = std::move(next);
      end_response();
    }
    return {};
  }

 private:
  // The pending operations with one condition and effect.
  struct Alike {
    std::vector<std::uint32_t> known;  // in order of their end
    std::deque<std::uint32_t> unknown;
    const Transition& any(std::span<const Transition> all) const {
      return all[known.empty() ? unknown.front() : known.front()];
    }
  };
  using Likeness = std::tuple<std::int64_t, std::int64_t, Effect, std::int64_t>;
  static Likeness likeness_of(const Transition& one) { return {one.mask, one.required, one.effect, one.operand}; }

  bool is_exhausted() const { return cost_.steps > limits_.steps || cost_.bytes > limits_.bytes; }
  Mark spent_mark(std::uint32_t id) const { return transitions_[id].is_unknown() ? spent_unknown(id) : spent(id); }

  void begin(std::uint32_t id) {
    const Transition& one = transitions_[id];
    if (one.is_unknown()) {
      if (one.relevant_until >= now_) changes_[likeness_of(one)].unknown.push_back(id);
      return;
    }
    cost_.steps += current_.size();
    for (Configuration& configuration : current_) {
      if (one.effect != Effect::none || !one.accepts(configuration.state)) configuration.marks.push_back(due(id));
    }
    if (one.has_condition()) observers_.push_back(id);
    if (one.effect == Effect::none) return;
    std::vector<std::uint32_t>& known = changes_[likeness_of(one)].known;
    const auto end_of = [&](std::uint32_t other) { return transitions_[other].op->complete; };
    known.insert(std::ranges::upper_bound(known, one.op->complete, {}, end_of), id);
  }

  // Returns the configurations in which the ending operation has taken effect.
  std::vector<Configuration> explain_response(Approximation approximation) {
    cost_.bytes = 0;
    Configurations reached(approximation, cost_), explained(approximation, cost_);
    std::deque<Configuration> queue;
    const auto visit = [&](Configuration configuration) {
      if (const Configuration* kept = reached.add(std::move(configuration))) queue.push_back(*kept);
    };
    const bool is_read = transitions_[ending_].effect == Effect::none;
    for (const Configuration& one : current_) {
      if (is_exhausted()) break;
      if (!one.has(due(ending_))) explained.add(without_past(one));
      if (is_read ? one.has(due(ending_)) : !one.has(spent(ending_))) visit(one);
    }
    for (; !queue.empty() && !is_exhausted(); queue.pop_front()) {
      for (const std::uint32_t id : candidates(queue.front())) {
        std::optional<Configuration> next = after(queue.front(), id);
        if (!next) continue;
        if (is_read ? next->has(due(ending_)) : id != ending_) {
          visit(std::move(*next));
        } else {
          explained.add(without_past(std::move(*next)));
        }
      }
    }
    return explained.take();
  }

  // Returns the changes that are worth trying next.
  std::vector<std::uint32_t> candidates(const Configuration& from) {
    std::vector<const Transition*> waiting;  // for a state that they accept
    for (const std::uint32_t id : observers_) {
      const bool is_read = transitions_[id].effect == Effect::none;
      if (is_read ? from.has(due(id)) : !from.has(spent(id))) waiting.push_back(&transitions_[id]);
    }
    cost_.steps += 4 * observers_.size();
    if (waiting.empty()) return from.is_observed ? std::vector{ending_} : std::vector<std::uint32_t>();
    std::vector<std::uint32_t> found;
    for (const auto& [likeness, alike] : changes_) {
      cost_.steps += 2;
      const Transition& one = alike.any(transitions_);
      if (!one.accepts(from.state) || (is_plain_write(one) && !from.is_observed)) continue;
      const auto first = first_unspent(alike, from);
      if (!first) continue;
      cost_.steps += waiting.size();
      const bool is_useful = leads_to_any(one, from.state, waiting);
      if (*first == ending_ ? one.has_condition() || from.is_observed : is_useful) found.push_back(*first);
      // Only a merge lets an operation other than a write be neither due nor spent.
      if (is_plain_write(one) || !is_useful || from.has(due(*first))) continue;
      const auto first_due = std::ranges::find_if(alike.known, [&](std::uint32_t id) { return from.has(due(id)); });
      if (first_due != alike.known.end()) found.push_back(*first_due);
    }
    return found;
  }

  std::optional<std::uint32_t> first_unspent(const Alike& alike, const Configuration& from) {
    const auto is_unspent = [&](std::uint32_t id) { return cost_.steps += 2, !from.has(spent_mark(id)); };
    if (const auto id = std::ranges::find_if(alike.known, is_unspent); id != alike.known.end()) return *id;
    if (const auto id = std::ranges::find_if(alike.unknown, is_unspent); id != alike.unknown.end()) return *id;
    return std::nullopt;
  }

  bool leads_to_any(const Transition& change, std::int64_t state, std::span<const Transition* const> waiting) const {
    // If a compare-and-set is pending, the change may be the first of several.
    const bool may_go_on = change.effect == Effect::set && changes_.begin()->second.any(transitions_).has_condition();
    return may_go_on || std::ranges::any_of(waiting, [&](const Transition* observer) {
             if (change.effect == Effect::set) return observer->accepts(change.operand);
             return change.operand > 0 ? observer->required > state : observer->required < state;
           });
  }

  // Returns nothing if a counter would overflow.
  std::optional<Configuration> after(const Configuration& from, std::uint32_t id) const {
    const Transition& change = transitions_[id];
    Configuration next{.state = change.operand, .is_observed = change.has_condition() && !change.is_unknown()};
    if (change.effect == Effect::add && __builtin_add_overflow(from.state, change.operand, &next.state))
      return std::nullopt;
    next.marks.reserve(from.marks.size() + 1);
    for (const Mark mark : from.marks) {
      const Transition& other = transitions_[operation_of(mark)];
      const bool is_read_now = other.effect == Effect::none && other.accepts(next.state);
      const bool is_hidden = is_plain_write(change) && is_plain_write(other) && mark == due(operation_of(mark));
      next.is_observed = next.is_observed || is_read_now;
      if (!is_read_now && !is_hidden && mark != due(id)) next.marks.push_back(mark);
    }
    next.put(spent_mark(id));
    return next;
  }

  Configuration without_past(Configuration configuration) const {
    std::erase_if(configuration.marks, [&](Mark mark) {
      return operation_of(mark) == ending_ || transitions_[operation_of(mark)].relevant_until < now_;
    });
    configuration.is_observed = true;  // a later read may observe it
    return configuration;
  }

  void end_response() {
    std::erase(observers_, ending_);
    const Transition& ended = transitions_[ending_];
    if (ended.effect != Effect::none) std::erase(changes_[likeness_of(ended)].known, ending_);
    for (const Mark mark : std::vector(current_.front().marks)) {
      const auto has_it = [&](const Configuration& one) { return ++cost_.steps, one.has(mark); };
      if (!is_of_unknown(mark) || !std::ranges::all_of(current_, has_it)) continue;
      for (Configuration& one : current_) std::erase(one.marks, mark);
      auto& unknown = changes_[likeness_of(transitions_[operation_of(mark)])].unknown;
      unknown.erase(std::ranges::find(unknown, operation_of(mark)));
    }
    cost_.steps += observers_.size() + changes_.size();
    for (auto at = changes_.begin(); at != changes_.end();) {
      Alike& alike = at->second;
      if (!alike.unknown.empty() && transitions_[alike.unknown.front()].relevant_until < now_) alike.unknown.clear();
      at = alike.known.empty() && alike.unknown.empty() ? changes_.erase(at) : std::next(at);
    }
  }

  SearchResult unexplained() const {
    SearchResult result{.answer = Linearizable::no, .unexplained = transitions_[ending_]};
    for (const Configuration& one : current_) {
      if (result.states.empty() || result.states.back() != one.state) result.states.push_back(one.state);
    }
    return result;
  }

  std::span<const Transition> transitions_;
  std::span<const std::uint32_t> responses_;
  SearchLimits limits_;
  SearchCost& cost_;
  std::uint32_t ending_ = 0;  // the operation whose response is being explained
  Time now_{};                // the time of that response
  std::vector<Configuration> current_;
  std::vector<std::uint32_t> observers_;  // the pending known operations that have a condition
  std::map<Likeness, Alike> changes_;     // those with a condition first: their masks are negative
};

// Most histories are decided by a narrow run: one that drops finds an order, or one that merges
// finds that there is none. A run that is wide enough to do neither decides every history.
SearchResult widen_until_decided(std::span<const Transition> transitions, std::int64_t initial, SearchLimits limits,
                                 SearchCost& cost) {
  std::vector<std::uint32_t> responses;
  for (std::uint32_t id = 0; id < transitions.size(); ++id) {
    if (!transitions[id].is_unknown()) responses.push_back(id);
  }
  std::ranges::stable_sort(responses, {}, [&](std::uint32_t id) { return transitions[id].op->complete; });
  for (std::size_t width = 1;; width *= 4) {
    for (const auto excess : {Approximation::Excess::drop, Approximation::Excess::merge}) {
      cost.is_exact = true;
      SearchResult result = SearchRun(transitions, responses, limits, cost).run(initial, {excess, width});
      const Linearizable provable = excess == Approximation::Excess::drop ? Linearizable::yes : Linearizable::no;
      if (cost.is_exact || result.answer == provable || result.answer == Linearizable::inconclusive) return result;
    }
  }
}

}  // namespace

// docs/reference/history.md states these numbers.
SearchBudget::SearchBudget(std::uint64_t factor)
    : steps_per_operation(5'000 * factor), reserve(400'000'000 * factor), bytes((std::uint64_t{64} << 20) * factor) {}

SearchResult search_order(std::vector<Transition> transitions, std::int64_t initial, SearchBudget& budget) {
  std::ranges::stable_sort(transitions, {}, [](const Transition& one) { return one.op->invoke; });
  const std::uint64_t own = budget.steps_per_operation * transitions.size();
  const SearchLimits limits{.steps = own + budget.reserve / 2, .bytes = budget.bytes};
  SearchCost cost;
  SearchResult result = widen_until_decided(transitions, initial, limits, cost);
  budget.reserve -= std::clamp(cost.steps, own, limits.steps) - own;
  if (result.answer != Linearizable::inconclusive) return result;
  const std::string limit =
      cost.steps > limits.steps ? fmt::format("{} steps", limits.steps) : fmt::format("{} MiB", limits.bytes >> 20);
  result.exceeded =
      fmt::format("the search for an order used up its budget of {}; `rift check --search-budget` raises it", limit);
  return result;
}

}  // namespace rift::chaos::check
