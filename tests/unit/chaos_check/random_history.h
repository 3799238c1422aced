// Random small histories of one key. A store carries out the operations one after the other, each
// at a moment between its begin and its end. In half of the histories the store makes mistakes: it
// forgets what it had, or answers from an old state.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/rng.h"
#include "build.h"
#include "chaos/check/model.h"

namespace rift::chaos::check {

struct Drawn {
  std::vector<Operation> ops{};
  std::optional<FinalState> end{};
  bool is_damaged = false;
};

std::string show(const Operation& op);
std::string show(const Drawn& drawn);

// How many histories a test looks at: a few, or as many as RIFT_CHECK_HISTORIES says.
std::uint64_t histories();

struct DrawOptions {
  Model model = Model::reg;
  bool has_versions = true;
  double repeat = 0.05;    // how often a value or element is written again
  std::size_t values = 0;  // if not 0, every write takes one of so many values or amounts
  std::size_t operations_min = 2;
  std::size_t operations_max = 8;
  std::uint64_t milliseconds = 20;  // in which they begin
  double unknown = 0.15;
};

class RandomHistory {
 public:
  explicit RandomHistory(std::uint64_t seed) : rng_(seed) {}

  Drawn draw(const DrawOptions& options) {
    options_ = options;
    now_ = {};
    past_.assign(1, now_);
    revision_ = 0;
    Drawn drawn{.is_damaged = rng_.chance(0.5)};
    std::vector<std::pair<double, std::size_t>> moments;
    const std::size_t count = rng_.between(options.operations_min, options.operations_max);
    for (std::size_t i = 0; i < count; ++i) {
      const auto from = static_cast<std::int64_t>(rng_.below(options.milliseconds));
      Operation op = draw_operation(i, {from, from + static_cast<std::int64_t>(rng_.below(7))});
      if (rng_.chance(0.08)) op = not_done(std::move(op));
      if (rng_.chance(options.unknown)) op = unknown(std::move(op));
      const double latest = op.outcome == Outcome::unknown ? 30 : to_milliseconds(op.complete - op.invoke);
      moments.emplace_back(static_cast<double>(from) + rng_.unit() * latest, i);
      drawn.ops.push_back(std::move(op));
    }
    std::sort(moments.begin(), moments.end());
    const std::size_t mistake = drawn.is_damaged ? rng_.below(count + 1) : count + 1;
    for (std::size_t i = 0; i < count; ++i) {
      Operation& op = drawn.ops[moments[i].second];
      const bool is_lost = op.outcome == Outcome::unknown && rng_.chance(0.4);
      if (op.outcome != Outcome::not_done && !is_lost) carry_out(op, i == mistake);
    }
    if (mistake == count) now_ = any_past();
    if (drawn.is_damaged && rng_.chance(0.3)) confuse(drawn.ops);
    if (rng_.chance(0.6)) drawn.end = end(drawn.is_damaged);
    drawn.ops = history(std::move(drawn.ops));
    return drawn;
  }

 private:
  struct State {
    Value value{};
    std::string version{};  // of a tombstone too
  };

  static double to_milliseconds(Duration duration) { return static_cast<double>(duration.count()) / 1e6; }
  const State& any_past() { return past_[rng_.below(past_.size())]; }

  std::string draw_text(std::size_t i) {
    if (options_.values != 0) return "v" + std::to_string(rng_.below(options_.values));
    return (options_.model == Model::set ? "e" : "v") +
           std::to_string(rng_.chance(options_.repeat) ? rng_.below(i + 1) : i);
  }

  Operation draw_operation(std::size_t i, Span span) {
    if (rng_.chance(0.45)) return read({}, span);
    if (options_.model == Model::set) return add(draw_text(i), span);
    if (options_.model == Model::list) return append(draw_text(i), span);
    if (options_.model == Model::counter) {
      Operation op = increment(0, span);
      if (rng_.chance(options_.repeat)) op.amount = 3;
      if (options_.values != 0) op.amount = static_cast<std::int64_t>(rng_.below(options_.values)) - 1;
      op.has_seen = options_.values == 0 || rng_.chance(0.2);
      return op;
    }
    if (options_.model == Model::stock) return buy(draw_text(i), span);
    if (rng_.chance(0.2)) return erase("", span);
    return rng_.chance(0.4) ? cas({}, draw_text(i), span) : write(draw_text(i), span);
  }

  void carry_out(Operation& op, bool is_mistake) {
    if (is_mistake && rng_.chance(0.5)) now_ = any_past();
    const State kept = now_;
    const bool is_aside = is_mistake && rng_.chance(0.7);  // on an old copy, which nobody else sees
    if (is_aside) now_ = any_past();
    answer(op);
    if (is_aside) now_ = kept;
    past_.push_back(now_);
  }

  void answer(Operation& op) {
    const bool is_done = op.outcome == Outcome::done;
    if (op.kind == Kind::cas) op.expected = rng_.chance(0.7) ? now_.value : any_past().value;
    const bool is_conditional = op.kind == Kind::cas || op.kind == Kind::buy;
    if (is_conditional && now_.value != op.expected) {
      if (is_done) op = failed(op, now_.value);
    } else if (op.kind == Kind::erase) {
      if (now_.value || !options_.has_versions) change({});
      op.has_seen = is_done && options_.has_versions && now_.version.empty();
    } else if (op.kind == Kind::add || op.kind == Kind::append) {
      extend(op);
    } else if (op.kind == Kind::increment) {
      change(std::to_string((now_.value ? std::stoll(now_.value->str()) : 0) + op.amount));
      if (is_done) op.seen = now_.value;
    } else if (op.kind != Kind::read) {
      change(op.value);
    } else if (is_done) {
      op.value = now_.value;
    }
    if (!is_done) return;
    op.version = now_.version;
    if (is_done_write(op) && options_.has_versions) op.revision = revision_;
  }

  void extend(const Operation& op) {
    const std::string text = now_.value ? now_.value->str() + " " : "";
    const bool is_there = (" " + text).find(" " + op.value->str() + " ") != std::string::npos;
    if (op.kind == Kind::append || !is_there) change(text + op.value->str());
  }

  void change(Value value) {
    now_.value = std::move(value);
    now_.version = options_.has_versions ? std::to_string(++revision_) : "";
  }

  // Gives one answer to another operation.
  void confuse(std::vector<Operation>& ops) {
    Operation& op = ops[rng_.below(ops.size())];
    const State& other = any_past();
    if (op.outcome != Outcome::done) return;
    if (op.kind == Kind::read) op.value = other.value, op.version = other.version;
    if (op.kind == Kind::increment) op.seen = other.value ? other.value : Value("7");
  }

  FinalState end(bool is_damaged) {
    FinalState state;
    const State& left = is_damaged && rng_.chance(0.3) ? any_past() : now_;
    const bool is_tombstone_gone = rng_.chance(0.3);
    if (!left.value && (left.version.empty() || is_tombstone_gone)) return state;
    state["k"] = {Held(left.value, left.version)};
    const State& other = any_past();
    if (is_damaged && rng_.chance(0.1) && (other.value || !other.version.empty()))
      state["k"].push_back(Held(other.value, other.version));
    return state;
  }

  Rng rng_;
  DrawOptions options_;
  State now_;
  std::vector<State> past_;
  std::uint64_t revision_ = 0;
};

}  // namespace rift::chaos::check
