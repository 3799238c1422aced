// The states of one register. Each write or delete makes a state, and each answer shows one. An
// answer names its state by the version, or else by the value. Where several states fit, the match
// is a guess: it can prove that all is well, and never that something is wrong. Internal to
// chaos/check.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/check/same_value.h"

namespace rift::chaos::check {

class States {
 public:
  static constexpr StateId initial = 0;  // the absence before any write

  // An orphan is a tombstone that was seen before any delete with its version began. A delete with
  // an unknown outcome has made it, and each of those has made at most one.
  enum class Orphans : std::uint8_t {
    assigned,    // each to its own delete: this can prove that an order exists
    unassigned,  // any delete may have made it, so each makes a state without a name
  };

  // Takes all operations of one key, which must outlive this object.
  explicit States(std::span<const Operation* const> operations, Orphans orphans = Orphans::assigned);

  std::size_t size() const { return states_.size(); }
  // By position in `operations`. The state that a write made, or would have made if it took effect.
  // Match::none for reads, refused writes, and deletes that found the key deleted.
  StateId made(std::size_t position) const { return made_[position]; }
  // The state that an answer showed: of a read, of a failed compare-and-set, or of a delete that
  // found the key deleted. Match::none: it showed nothing.
  Match shown(std::size_t position) const { return shown_[position]; }

  // The write that made the state; null for the initial one.
  const Operation* creator(StateId id) const { return states_[id].creator; }
  SameValue::MaybeText value(StateId id) const;
  bool is_named(StateId id) const { return states_[id].is_named; }  // by a version
  // The state that the creator replaced if it is a compare-and-set, else Match::none.
  Match source(StateId id) const { return states_[id].source; }

  // Whether another assignment of the orphans is possible.
  bool has_guessed_orphans() const { return has_guessed_orphans_; }
  std::span<const StateId> unassigned_orphans() const { return unassigned_orphans_; }
  // The creator() of such an orphan is only a likely delete, whose times prove nothing.
  bool is_unassigned(StateId id) const {
    return !unassigned_orphans_.empty() && is_named(id) && creator(id)->outcome == Outcome::unknown;
  }

  bool has_guesses() const { return has_guesses_; }  // about what an answer showed
  // Which state to take where several fit. `ignored`: none of them.
  enum class Guess : std::uint8_t { first, second, ignored };
  static StateId choose(const Match& match, Guess guess);
  // By id: whether the state has existed. Its write was acknowledged, or somebody saw it. An
  // unknown compare-and-set that took effect has seen its source.
  std::vector<bool> find_live(Guess guess) const;

 private:
  using Positions = std::vector<std::uint32_t>;
  struct State {
    const Operation* creator = nullptr;
    Match source{};
    bool is_named = false;
  };

  struct Begun {
    Time begin;
    SameValue::MaybeText value;
    SameValue::State state;
  };

  StateId make(const Operation& creator);
  StateId find_version(const SameValue::MaybeText& value, std::string_view version) const;
  std::vector<std::pair<Time, std::string_view>> find_orphans() const;
  StateId make_orphan(std::string_view version, const Operation& creator);
  void match_tombstones(Positions plain_deletes, Orphans orphans);
  void match_answers();
  void match_by_value(Positions positions);
  std::vector<Begun> in_order_of_begin() const;

  std::span<const Operation* const> operations_;
  std::vector<State> states_;
  std::vector<StateId> made_;
  std::vector<Match> shown_;
  std::vector<StateId> unassigned_orphans_;
  Time first_unknown_delete_{};  // no unassigned orphan exists earlier
  bool has_guessed_orphans_ = false;
  bool has_guesses_ = false;
  // A store that lost its revisions in a power failure uses them again.
  std::unordered_multimap<std::string_view, StateId> by_version_;
};

// What an operation tells about a state that it did not make.
struct Sight {
  SameValue::MaybeText value;
  std::string_view version;
};
std::optional<Sight> sight_of(const Operation& op);

// Whether the operation writes only if the key has the expected value.
inline bool is_conditional(const Operation& op) { return op.kind == Kind::cas || op.kind == Kind::buy; }

}  // namespace rift::chaos::check
