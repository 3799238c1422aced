// Decides whether a small history is linearizable by trying every order of its operations. The
// tests compare the checkers with it, so it shares no code with them. For one key and about ten
// operations.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check::brute {

// Each object has a state, and apply(), which carries out one operation. It returns false if the
// operation cannot have had its answer in this state.

// A register, and a stock of one item, which is a register that is bought once.
struct Register {
  explicit Register(const std::vector<Operation>& history) : all(&history) {}

  bool apply(const Operation& op) {
    const bool is_done = op.outcome == Outcome::done;
    if (op.kind == Kind::read) return shows(op.value, op.version);
    if (op.kind == Kind::write) return set(op.value, op);
    if (op.kind == Kind::erase) {
      if (is_done && op.has_seen) return !value;                    // there was nothing to delete
      if (is_done && !value && shows({}, op.version)) return true;  // it was deleted already
      return (op.version.empty() || tombstones.insert(op.version.str()).second) && set({}, op);
    }
    if (op.outcome == Outcome::not_done) return op.seen != op.expected && shows(op.seen, op.version);
    return value == op.expected && set(op.value, op);
  }

  bool set(const Value& to, const Operation& op) {
    value = to;
    version = op.version.str();
    is_named = op.outcome == Outcome::done && !op.version.empty();
    return true;
  }

  // The version of a write with an unknown outcome is not known before somebody sees it.
  bool shows(const Value& seen, const Text& seen_version) {
    if (seen != value) return false;
    if (seen_version.empty() || (is_named && version == seen_version.view())) return true;
    if (is_named) return false;
    if (!value) return is_named = tombstones.insert(version = seen_version.str()).second;
    return std::none_of(all->begin(), all->end(), [&](const Operation& op) {
      return op.kind != Kind::read && op.outcome == Outcome::done && op.value == seen && op.version == seen_version;
    });
  }

  const std::vector<Operation>* all;
  Value value{};
  std::string version{};
  bool is_named = true;
  std::set<std::string> tombstones{};  // each is made once
};

inline std::vector<std::string> words(const Value& value) {
  std::vector<std::string> found;
  std::string word;
  for (const char letter : (value ? value->str() : "") + ' ') {
    if (letter != ' ') word += letter;
    if (letter == ' ' && !word.empty()) found.push_back(std::exchange(word, {}));
  }
  return found;
}

struct List {
  explicit List(const std::vector<Operation>&) {}
  bool apply(const Operation& op) {
    if (op.kind == Kind::read) return words(op.value) == elements;
    elements.push_back(op.value->str());
    return true;
  }
  std::vector<std::string> elements{};
};

struct Set {
  explicit Set(const std::vector<Operation>&) {}
  bool apply(const Operation& op) {
    if (op.kind != Kind::read) return elements.insert(op.value->str()), true;
    const std::vector<std::string> seen = words(op.value);
    return seen.size() == elements.size() && std::set<std::string>(seen.begin(), seen.end()) == elements;
  }
  std::set<std::string> elements{};
};

struct Counter {
  explicit Counter(const std::vector<Operation>&) {}
  bool apply(const Operation& op) {
    if (op.kind == Kind::read) return (op.value ? op.value->str() : "0") == std::to_string(number);
    number += op.amount;
    return !op.has_seen || op.seen->str() == std::to_string(number);
  }
  std::int64_t number = 0;
};

template <class Object>
class AnyOrder {
 public:
  explicit AnyOrder(const std::vector<Operation>& history) {
    for (const Operation& op : history) {
      const bool is_open_read = op.kind == Kind::read && op.outcome != Outcome::done;
      const bool shows_nothing = op.outcome == Outcome::not_done && !op.has_seen;
      if (!is_open_read && !shows_nothing) ops_.push_back(&op);
    }
    is_placed_.resize(ops_.size());
  }
  bool explains(const Object& state) {
    const auto is_missing = [&](std::size_t i) { return !is_placed_[i] && must_happen(*ops_[i]); };
    bool is_complete = true;
    for (std::size_t i = 0; i < ops_.size(); ++i) is_complete = is_complete && !is_missing(i);
    if (is_complete) return true;
    for (std::size_t i = 0; i < ops_.size(); ++i) {
      if (is_placed_[i] || !may_be_next(i)) continue;
      Object next = state;
      if (!next.apply(*ops_[i])) continue;
      is_placed_[i] = true;
      if (explains(next)) return true;
      is_placed_[i] = false;
    }
    return false;
  }

 private:
  static bool must_happen(const Operation& op) { return op.outcome != Outcome::unknown; }
  bool may_be_next(std::size_t i) const {
    for (std::size_t j = 0; j < ops_.size(); ++j) {
      if (!is_placed_[j] && must_happen(*ops_[j]) && ops_[j]->complete < ops_[i]->invoke) return false;
    }
    return true;
  }
  std::vector<const Operation*> ops_;
  std::vector<bool> is_placed_;
};

template <class Object>
bool is_linearizable(const std::vector<Operation>& history) {
  return AnyOrder<Object>(history).explains(Object(history));
}

}  // namespace rift::chaos::check::brute
