// Counters. An addition tells what the counter became, and a read what it was. While all amounts
// are positive, this is the order of the operations. A gap in the numbers was filled by additions
// with an unknown outcome, the earliest first. Where the answers do not tell the order, the search
// decides (search.h).
#include <algorithm>

#include <fmt/core.h>

#include "chaos/check/objects.h"
#include "chaos/check/places.h"
#include "chaos/check/search_key.h"

namespace rift::chaos::check {
namespace {

class CounterCheck {
 public:
  explicit CounterCheck(const ObjectKey& object) : object_(object) { finding_.key = object.key; }

  KeyFinding run() {
    const bool is_decided = collect() || place_answers() || check_time();
    if (!is_decided) finding_.answer = Linearizable::yes;
    return std::move(finding_);
  }

 private:
  struct Answer {
    std::int64_t number;  // after the operation
    std::int64_t amount;  // 0: a read
    const Operation* op;
  };

  bool collect() {
    if (object_.opening != nullptr && !take(*object_.opening, object_.opening->value, 0)) return true;
    if (!answers_.empty()) number_ = answers_.front().number;
    bool is_ordered = true;
    for (const Operation* op : object_.operations) {
      if (op->kind != Kind::increment || op->outcome == Outcome::not_done) continue;
      is_ordered = is_ordered && op->amount >= 0;
      if (op->outcome == Outcome::unknown) {
        if (op->amount > 0) unknown_.push_back(op);
      } else if (!op->has_seen) {
        is_ordered = false;
      } else if (!take(*op, op->seen, op->amount)) {
        return true;
      }
    }
    const auto is_no_number = [&](const Operation* read) { return !take(*read, read->value, 0); };
    return std::ranges::any_of(object_.reads, is_no_number) || (!is_ordered && search());
  }

  bool take(const Operation& op, const Value& shown, std::int64_t amount) {
    const auto number = number_in(shown);
    if (number) answers_.push_back({.number = *number, .amount = amount, .op = &op});
    if (!number)
      violation({&op}, fmt::format("{} returned \"{}\", which is not a number", describe(op), shown->view()));
    return number.has_value();
  }

  bool place_answers() {
    std::sort(answers_.begin(), answers_.end(), [](const Answer& a, const Answer& b) {
      return a.number != b.number ? a.number < b.number : a.amount > b.amount;
    });
    std::sort(unknown_.begin(), unknown_.end(),
              [](const Operation* a, const Operation* b) { return a->invoke < b->invoke; });
    const Answer* last = nullptr;
    for (const Answer& answer : answers_) {
      const std::int64_t before = answer.number - answer.amount;
      if (before < number_) return counted_twice(last, answer);
      if (before > number_ && fill_gap(before - number_, answer)) return true;
      // Reads of one number have one place.
      if (last == nullptr || answer.amount > 0 || last->amount > 0 || last->number != answer.number) ++place_;
      placed_.push_back({.place = place_, .op = answer.op});
      number_ = answer.number;
      last = &answer;
    }
    return false;
  }

  bool fill_gap(std::int64_t gap, const Answer& answer) {
    const auto rest = static_cast<std::int64_t>(unknown_.size() - used_);
    const std::int64_t step = rest == 0 ? 0 : unknown_.front()->amount;
    if (std::any_of(unknown_.begin(), unknown_.end(), [&](const Operation* op) { return op->amount != step; }) &&
        rest > 0)
      return search();
    if (rest == 0 || gap % step != 0 || gap / step > rest)
      return violation({answer.op}, fmt::format("{} returned {}, which is more than the recorded increments explain",
                                                describe(*answer.op), answer.number));
    for (; gap > 0; gap -= step) placed_.push_back({.place = ++place_, .op = unknown_[used_++]});
    return false;
  }

  bool counted_twice(const Answer* last, const Answer& answer) {
    if (last == nullptr)
      return violation({answer.op}, fmt::format("{} returned {}, which is less than an earlier value of the counter",
                                                describe(*answer.op), answer.number));
    return violation({last->op, answer.op},
                     fmt::format("{} left the counter at {} and {} at {}, so one of them missed the other",
                                 describe(*last->op), last->number, describe(*answer.op), answer.number));
  }

  bool check_time() {
    const auto found = find_contradiction(std::move(placed_));
    if (!found) return false;
    const Operation &first = *found->first.op, &second = *found->second.op;
    return violation({&second, &first},
                     first.outcome == Outcome::unknown
                         ? fmt::format("{} includes an increment that had not started yet", describe(second))
                         : fmt::format("{} returned a lower count than an earlier operation, {}", describe(first),
                                       describe(second)));
  }

  bool violation(const std::vector<const Operation*>& ops, std::string reason) {
    finding_ = violated(object_.key, std::move(reason), ops);
    return true;
  }
  bool search() {
    finding_ = search_counter(object_);
    return true;
  }

  const ObjectKey& object_;
  KeyFinding finding_;
  std::vector<Answer> answers_;
  std::vector<const Operation*> unknown_;  // additions, by their begin
  std::size_t used_ = 0;                   // of those
  std::int64_t number_ = 0;                // of the counter, up to the last place
  std::int64_t place_ = 0;
  std::vector<Placed> placed_;
};

}  // namespace

KeyFinding check_counter(const ObjectKey& object) { return CounterCheck(object).run(); }

}  // namespace rift::chaos::check
