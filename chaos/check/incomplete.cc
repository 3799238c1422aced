#include "chaos/check/incomplete.h"

#include <algorithm>
#include <charconv>

#include "chaos/check/elements.h"
#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

// The acknowledged writes of one set or counter, in the order of their answers.
class Growth {
 public:
  explicit Growth(std::span<const Operation* const> operations) {
    std::ranges::copy_if(operations, std::back_inserter(writes_), [](auto* op) { return is_done_write(*op); });
    std::ranges::sort(writes_, {}, &Operation::complete);
    std::uint64_t sum = 0;
    for (const Operation* op : writes_) sums_.push_back(sum += static_cast<std::uint64_t>(op->amount));
  }

  // Returns the first write that the value lacks, or null. A counter does not tell which one it
  // lacks, so this is the first one that its number cannot include.
  const Operation* first_missing(std::string_view value) const {
    if (writes_.empty()) return nullptr;
    std::uint64_t number = 0;
    std::from_chars(value.data(), value.data() + value.size(), number);
    const auto is_missing = [value](const Operation* op) { return op->value && !has_element(value, *op->value); };
    const auto first = writes_.front()->kind == Kind::add
                           ? std::ranges::find_if(writes_, is_missing)
                           : writes_.begin() + (std::ranges::upper_bound(sums_, number) - sums_.begin());
    return first == writes_.end() ? nullptr : *first;
  }

 private:
  std::vector<const Operation*> writes_;
  std::vector<std::uint64_t> sums_;  // of the amounts up to each write
};

}  // namespace

bool only_grows(const Operation* op) {
  if (!is_write(*op) || op->outcome == Outcome::not_done) return true;
  return op->kind == Kind::add || (op->kind == Kind::increment && op->amount >= 0);
}

StalenessReport find_incomplete_reads(std::span<const Operation> operations, std::string_view keyspace) {
  StalenessReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    if (model_of(ops) == Model::none || !std::ranges::all_of(ops, only_grows)) continue;
    const Growth growth(ops);
    for (const Operation* read : ops) {
      if (read->kind != Kind::read || read->outcome != Outcome::done) continue;
      ++report.reads;
      const Operation* missed = growth.first_missing(read->value ? read->value->view() : "");
      if (missed == nullptr || missed->complete >= read->invoke) continue;
      report.indexes.push_back(read->index);
      report.all.push_back({.read = read->index, .newer = missed->index, .age = read->invoke - missed->complete});
      report.worst = std::max(report.worst, read->invoke - missed->complete);
    }
  }
  std::ranges::sort(report.indexes);
  std::ranges::sort(report.all, {}, &StaleRead::read);
  report.stale = report.indexes.size();
  return report;
}

}  // namespace rift::chaos::check
