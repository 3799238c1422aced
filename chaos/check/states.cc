#include "chaos/check/states.h"

#include <algorithm>
#include <map>

namespace rift::chaos::check {
namespace {

using MaybeText = SameValue::MaybeText;

MaybeText view_of(const Value& value) { return value ? MaybeText(value->view()) : std::nullopt; }

MaybeText value_made_by(const Operation* creator) {
  return creator == nullptr || creator->kind == Kind::erase ? std::nullopt : view_of(creator->value);
}

bool is_versioned(const Operation& write) { return write.outcome == Outcome::done && !write.version.empty(); }

bool may_take_effect(const Operation& op) { return is_write(op) && op.outcome != Outcome::not_done; }

// The delete of a key that had never existed, or whose tombstone was gone.
bool found_nothing(const Operation& op) {
  return op.kind == Kind::erase && op.outcome == Outcome::done && op.has_seen && op.version.empty();
}

// An acknowledged delete that does not name its tombstone, such as a Redis DEL. Its tombstone can
// only be found by time.
bool is_anonymous_delete(const Operation* op) {
  return op->kind == Kind::erase && op->outcome == Outcome::done && !op->has_seen && op->version.empty();
}

}  // namespace

std::optional<Sight> sight_of(const Operation& op) {
  if (op.kind == Kind::read && op.outcome == Outcome::done) return Sight{view_of(op.value), op.version};
  if (found_nothing(op)) return Sight{};
  if (!is_conditional(op)) return std::nullopt;
  if (op.outcome != Outcome::not_done) return Sight{view_of(op.expected), {}};
  const bool shows = op.code == Code::condition_failed && op.has_seen;
  return shows ? std::optional(Sight{view_of(op.seen), op.version}) : std::nullopt;
}

States::States(std::span<const Operation* const> operations, Orphans orphans)
    : operations_(operations), states_(1), made_(operations.size(), Match::none), shown_(operations.size()) {
  states_.reserve(operations.size() / 2);
  by_version_.reserve(operations.size() / 2);
  Positions plain_deletes;  // which do not name their tombstone
  for (std::uint32_t i = 0; i < operations.size(); ++i) {
    const Operation& op = *operations[i];
    if (!may_take_effect(op) || found_nothing(op)) continue;
    if (op.kind == Kind::erase && !is_versioned(op)) {
      plain_deletes.push_back(i);
      continue;
    }
    // Of several deletes with one tombstone, the first one may have made it.
    const StateId same = op.kind == Kind::erase ? find_version(std::nullopt, op.version) : Match::none;
    made_[i] = same == Match::none ? make(op) : same;
    if (op.invoke < states_[made_[i]].creator->invoke) states_[made_[i]].creator = &op;
  }
  match_tombstones(std::move(plain_deletes), orphans);
  match_answers();
}

StateId States::make(const Operation& creator) {
  const auto id = static_cast<StateId>(states_.size());
  states_.push_back({.creator = &creator, .is_named = is_versioned(creator)});
  if (is_versioned(creator)) by_version_.emplace(creator.version, id);
  return id;
}

MaybeText States::value(StateId id) const { return value_made_by(creator(id)); }

StateId States::find_version(const MaybeText& value, std::string_view version) const {
  const auto [first, last] = by_version_.equal_range(version);
  const auto found = std::find_if(
      first, last, [&](const auto& entry) { return value_made_by(states_[entry.second].creator) == value; });
  return found == last ? Match::none : found->second;
}

// Returns when an answer first showed each orphan, and its version; the latest first.
std::vector<std::pair<Time, std::string_view>> States::find_orphans() const {
  std::map<std::string_view, Time> first_seen;
  for (const Operation* op : operations_) {
    const auto sight = sight_of(*op);
    if (!sight || sight->value || sight->version.empty()) continue;
    const StateId id = find_version(std::nullopt, sight->version);
    if (id != Match::none && states_[id].creator->invoke <= op->complete) continue;
    const auto [at, is_new] = first_seen.emplace(sight->version, op->complete);
    if (!is_new) at->second = std::min(at->second, op->complete);
  }
  std::vector<std::pair<Time, std::string_view>> in_order;
  in_order.reserve(first_seen.size());
  for (const auto& [version, seen] : first_seen) in_order.emplace_back(seen, version);
  std::sort(in_order.rbegin(), in_order.rend());
  return in_order;
}

StateId States::make_orphan(std::string_view version, const Operation& creator) {
  StateId id = find_version(std::nullopt, version);
  if (id == Match::none) by_version_.emplace(version, id = make(creator));
  states_[id].creator = &creator;
  states_[id].is_named = true;
  return id;
}

// The latest deletes serve first. If this leaves an orphan without a delete, every assignment does.
void States::match_tombstones(Positions plain_deletes, Orphans orphans) {
  if (std::ranges::any_of(operations_, is_anonymous_delete)) {
    for (const std::uint32_t i : plain_deletes) made_[i] = make(*operations_[i]);
    return;
  }
  const auto in_order = find_orphans();
  std::sort(plain_deletes.begin(), plain_deletes.end(),
            [&](std::uint32_t a, std::uint32_t b) { return operations_[a]->invoke > operations_[b]->invoke; });
  auto next = in_order.begin();
  for (const std::uint32_t i : plain_deletes) {
    const Operation& op = *operations_[i];
    if (next == in_order.end() || op.invoke > next->first) {
      made_[i] = make(op);
    } else if (orphans == Orphans::assigned) {
      made_[i] = make_orphan((next++)->second, op);
      has_guessed_orphans_ = plain_deletes.size() > 1;
    } else {
      made_[i] = make(op);
      unassigned_orphans_.push_back(make_orphan((next++)->second, op));
      first_unknown_delete_ = operations_[plain_deletes.back()]->invoke;
    }
  }
}

void States::match_answers() {
  const bool knows_tombstones = std::ranges::none_of(operations_, is_anonymous_delete);
  Positions unmatched;
  for (std::uint32_t i = 0; i < operations_.size(); ++i) {
    // A delete that did not make its tombstone has seen it.
    if (made_[i] != Match::none && creator(made_[i]) != operations_[i])
      shown_[i].id = std::exchange(made_[i], Match::none);
    const auto sight = sight_of(*operations_[i]);
    if (!sight) continue;
    const StateId id = sight->version.empty() ? Match::none : find_version(sight->value, sight->version);
    if (id != Match::none || (knows_tombstones && !sight->value && !sight->version.empty())) {
      shown_[i].id = id == Match::none ? Match::nowhere : id;
    } else {
      unmatched.push_back(i);
    }
  }
  if (!unmatched.empty()) match_by_value(std::move(unmatched));
}

void States::match_by_value(Positions positions) {
  // An unknown compare-and-set may take effect at any time.
  const auto end_of = [&](std::uint32_t i) {
    return operations_[i]->outcome == Outcome::unknown ? Time::max() : operations_[i]->complete;
  };
  std::sort(positions.begin(), positions.end(),
            [&](std::uint32_t a, std::uint32_t b) { return end_of(a) < end_of(b); });
  SameValue values;
  for (const std::uint32_t i : positions) values.keep(sight_of(*operations_[i])->value);
  const auto find = [&](std::uint32_t i) {
    const Sight sight = *sight_of(*operations_[i]);
    return values.find({.value = sight.value,
                        .begin = operations_[i]->invoke,
                        .has_version = !sight.version.empty(),
                        .except = made_[i]});
  };
  const auto set = [&](std::uint32_t i, Match match) {
    // In a cp keyspace, a compare-and-set has a larger revision than its source.
    const std::uint64_t revision = operations_[i]->revision;
    const bool is_later = !match.is_sure() && match.is_state() && creator(match.id) != nullptr && revision != 0 &&
                          creator(match.id)->revision > revision;
    if (is_later) std::swap(match.id, match.other);
    (made_[i] == Match::none ? shown_[i] : states_[made_[i]].source) = match;
    has_guesses_ = has_guesses_ || !match.is_sure();
  };
  const std::vector<Begun> states = in_order_of_begin();
  auto next = states.begin();
  Positions too_early;
  for (const std::uint32_t i : positions) {
    for (; next != states.end() && next->begin <= end_of(i); ++next) values.add(next->value, next->state);
    const Match match = find(i);
    match == Match{.id = Match::nowhere} ? too_early.push_back(i) : set(i, match);
  }
  for (; next != states.end(); ++next) values.add(next->value, next->state);
  for (const std::uint32_t i : too_early) set(i, {.id = find(i).id});
}

std::vector<States::Begun> States::in_order_of_begin() const {
  std::vector<std::pair<Time, Time>> writes;  // when each acknowledged one began and ended
  for (const State& state : states_) {
    const Operation* op = state.creator;
    if (op != nullptr && op->outcome == Outcome::done) writes.emplace_back(op->invoke, op->complete);
  }
  std::sort(writes.begin(), writes.end());
  // From here on: when the first of these and the later ones ended.
  for (std::size_t i = writes.size(); i-- > 1;) writes[i - 1].second = std::min(writes[i - 1].second, writes[i].second);
  // A state is gone when a write has ended that began after the state was there.
  const auto gone_after = [&](Time there) {
    const auto later =
        std::partition_point(writes.begin(), writes.end(), [&](const auto& w) { return w.first <= there; });
    return later == writes.end() ? Time::max() : later->second;
  };
  std::vector<Begun> states;
  for (StateId id = 0; id < states_.size(); ++id) {
    const Operation* op = creator(id);
    const bool is_lasting = op != nullptr && op->outcome == Outcome::unknown;
    const Time there = op == nullptr ? Time::min() : op->complete;
    const Time begin = op == nullptr ? Time::min() : op->invoke;
    states.push_back({.begin = is_unassigned(id) ? first_unknown_delete_ : begin,
                      .value = value_made_by(op),
                      .state = {.id = id,
                                .gone = is_lasting ? Time::max() : gone_after(there),
                                .has_version = op != nullptr && is_versioned(*op)}});
  }
  std::sort(states.begin(), states.end(), [](const Begun& a, const Begun& b) { return a.begin < b.begin; });
  return states;
}

StateId States::choose(const Match& match, Guess guess) {
  if (match.is_sure() || guess == Guess::first) return match.id;
  return guess == Guess::second ? match.other : Match::none;
}

std::vector<bool> States::find_live(Guess guess) const {
  std::vector<bool> is_live(states_.size(), false);
  is_live[initial] = true;
  std::vector<StateId> found;
  const auto find = [&](StateId id) {
    if (id >= Match::nowhere || is_live[id]) return;
    is_live[id] = true;
    found.push_back(id);
  };
  for (StateId id = 1; id < states_.size(); ++id) {
    if (creator(id)->outcome == Outcome::done) find(id);
  }
  for (const Match& match : shown_) find(choose(match, guess));
  while (!found.empty()) {
    const StateId id = found.back();
    found.pop_back();
    find(choose(source(id), guess));
  }
  return is_live;
}

}  // namespace rift::chaos::check
