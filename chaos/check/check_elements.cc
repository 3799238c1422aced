// Sets and lists to which clients only add. The reads tell the order: each must hold all that a
// shorter one does, a list as its beginning. An element has its place before the shortest read that
// holds it, and an acknowledged one that nobody read has the last place.
#include <algorithm>
#include <limits>
#include <set>
#include <unordered_map>

#include <fmt/core.h>

#include "base/difference.h"
#include "chaos/check/elements.h"
#include "chaos/check/objects.h"
#include "chaos/check/places.h"

namespace rift::chaos::check {
namespace {

class ElementsCheck {
 public:
  ElementsCheck(const ObjectKey& object, bool is_list) : object_(object), is_list_(is_list) {
    finding_.key = object.key;
  }

  KeyFinding run() {
    const bool is_decided = collect() || place_reads() || check_time();
    if (!is_decided) finding_.answer = Linearizable::yes;
    return std::move(finding_);
  }

 private:
  static constexpr std::int64_t last_place = std::numeric_limits<std::int64_t>::max();
  struct Element {
    const Operation* added = nullptr;  // by the first attempt that may have taken effect
    std::int64_t place = last_place;
    std::size_t read = 0;  // the last one that was seen to hold it
  };
  struct Read {
    const Operation* op;
    std::vector<std::string_view> elements;
  };

  bool collect() {
    if (object_.opening != nullptr) {
      for (const std::string_view text : elements_of(*object_.opening->value)) add(text, *object_.opening);
    }
    for (const Operation* op : object_.operations) {
      if (op->kind != Kind::add && op->kind != Kind::append) continue;
      const bool is_element = op->value && !op->value->empty() &&
                              op->value->view().find_first_of(element_separators) == std::string_view::npos;
      if (!is_element) return inconclusive(fmt::format("{} does not specify exactly one element", describe(*op)));
      if (!add(*op->value, *op)) return inconclusive(fmt::format("\"{}\" was appended twice", op->value->view()));
    }
    for (const Operation* read : object_.reads)
      reads_.push_back(
          {.op = read, .elements = read->value ? elements_of(*read->value) : std::vector<std::string_view>()});
    std::stable_sort(reads_.begin(), reads_.end(),
                     [](const Read& a, const Read& b) { return a.elements.size() < b.elements.size(); });
    return false;
  }

  // Returns false if the place of the element cannot be told.
  bool add(std::string_view text, const Operation& op) {
    if (op.outcome == Outcome::not_done) return true;
    Element& element = elements_[text];
    additions_.emplace_back(text, &op);
    if (element.added != nullptr && is_list_) return false;
    if (element.added == nullptr || op.invoke < element.added->invoke) element.added = &op;
    return true;
  }

  bool place_reads() {
    const Read* before = nullptr;
    for (const Read& read : reads_) {
      ++number_;
      const std::size_t known = before == nullptr ? 0 : before->elements.size();
      std::int64_t last = 0;
      std::size_t found = 0;  // of the known ones
      bool is_longer = false;
      for (const std::string_view text : read.elements) {
        const auto at = elements_.find(text);
        if (at == elements_.end()) return from_nowhere(*read.op, text);
        Element& element = at->second;
        if (std::exchange(element.read, number_) == number_)
          return violation({read.op}, fmt::format("{} returned \"{}\" twice", describe(*read.op), text));
        if (element.place == last_place) {
          if (is_list_ || !is_longer) ++place_;
          element.place = place_;
          is_longer = true;
        } else {
          ++found;
        }
        if (element.place < last && is_list_) return no_order(*before, read);
        last = element.place;
      }
      if (found != known) return no_order(*before, read);
      if (is_longer) ++place_;
      placed_.push_back({.place = place_, .op = read.op});
      before = &read;
    }
    return false;
  }

  bool check_time() {
    for (const auto& [text, op] : additions_) {
      const Element& element = elements_.at(text);
      if (element.place == last_place && op->outcome == Outcome::unknown) continue;
      Placed& placed = placed_.emplace_back(Placed{.place = element.place, .op = op});
      // An operation that adds an element again changes nothing, and may do so at any later time.
      if (element.added != op) placed.begin = Time::min();
    }
    const auto found = find_contradiction(placed_);
    return found && explain(*found);
  }

  bool explain(const Contradiction& found) {
    const Operation &first = *found.first.op, &second = *found.second.op;
    const bool is_read = first.kind == Kind::read;
    if (second.kind == Kind::read)
      return violation({&second, &first},
                       is_read ? fmt::format("{} returned fewer elements than an earlier operation, {}",
                                             describe(first), describe(second))
                               : fmt::format("{} returned the element from {}, which had not started yet",
                                             describe(second), describe(first)));
    if (is_read)
      return violation({&second, &first},
                       fmt::format("{} was acknowledged, but {} did not return it", describe(second), describe(first)));
    // Both were added. The first read behind them tells their order.
    const auto read = std::find_if(placed_.begin(), placed_.end(), [&](const Placed& one) {
      return one.op->kind == Kind::read && one.place > found.first.place;
    });
    return violation({&second, &first, read->op},
                     fmt::format("{} had been confirmed when {} began, but {} shows the opposite order",
                                 describe(second), describe(first), describe(*read->op)));
  }

  bool from_nowhere(const Operation& read, std::string_view text) {
    for (const Operation* op : object_.operations) {
      if ((op->kind == Kind::add || op->kind == Kind::append) && *op->value == text)
        return violation({op, &read}, fmt::format("{} returned \"{}\", although the write of that element was refused",
                                                  describe(read), text));
    }
    if (is_list_ && text == read.value->view() && is_concatenation(text))
      return inconclusive(
          fmt::format("{} returned appended strings without separators; record a list", describe(read)));
    return violation({&read}, fmt::format("{} returned \"{}\", which no client added", describe(read), text));
  }

  // Other stores append to a string.
  bool is_concatenation(std::string_view text) const {
    std::vector<bool> ends_element(text.size() + 1, false);
    ends_element[0] = true;
    std::set<std::size_t> lengths;
    for (const auto& [element, op] : additions_) lengths.insert(element.size());
    for (std::size_t at = 0; at < text.size(); ++at) {
      if (!ends_element[at]) continue;
      for (const std::size_t length : lengths) {
        if (length <= text.size() - at && elements_.contains(text.substr(at, length))) ends_element[at + length] = true;
      }
    }
    return ends_element.back();
  }

  bool no_order(const Read& a, const Read& b) {
    const auto quoted = [](const Read& read, const Read& other) {
      constexpr std::size_t bytes_max = 120;
      std::string text = read.op->value.value_or(Text()).str();
      if (text.size() > bytes_max) text = from_difference(text, other.op->value.value_or(Text()));
      return text.size() <= bytes_max ? text : text.substr(0, text.rfind(' ', bytes_max)) + " ...";
    };
    return violation({a.op, b.op},
                     fmt::format("{} and {} returned results that no order of the writes explains: [{}] and [{}]",
                                 describe(*a.op), describe(*b.op), quoted(a, b), quoted(b, a)));
  }

  bool violation(const std::vector<const Operation*>& ops, std::string reason) {
    finding_ = violated(object_.key, std::move(reason), ops);
    return true;
  }
  bool inconclusive(std::string reason) {
    finding_.answer = Linearizable::inconclusive;
    finding_.reason = std::move(reason);
    return true;
  }

  const ObjectKey& object_;
  bool is_list_;
  KeyFinding finding_;
  std::unordered_map<std::string_view, Element> elements_;
  // Those that may have taken effect.
  std::vector<std::pair<std::string_view, const Operation*>> additions_;
  std::vector<Read> reads_;  // the shortest first
  std::size_t number_ = 0;   // of the read that is looked at
  std::int64_t place_ = 0;
  std::vector<Placed> placed_;
};

}  // namespace

KeyFinding check_elements(const ObjectKey& object, bool is_list) { return ElementsCheck(object, is_list).run(); }

}  // namespace rift::chaos::check
