#include "chaos/check/owed_writes.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <unordered_set>

#include "chaos/check/elements.h"

namespace rift::chaos::check {
namespace {

// The smallest version stands for none.
ApVersion stamp_in(const Operation& op, SeenBy seen_by) {
  if (seen_by == SeenBy::revision) return {.hlc = op.revision};
  return parse_ap_version(op.version).value_or(ApVersion());
}

ApVersion newest_removal(std::span<const Operation* const> of_key, SeenBy seen_by) {
  ApVersion newest;
  for (const Operation* op : of_key) {
    if ((op->kind != Kind::erase && op->ttl == Duration()) || op->outcome == Outcome::not_done) continue;
    const ApVersion stamp = stamp_in(*op, seen_by);
    // An increment keeps the time to live of an earlier write.
    const bool may_end_later_writes = op->ttl != Duration() && seen_by == SeenBy::revision;
    if (stamp == ApVersion() || may_end_later_writes) return {.hlc = std::numeric_limits<std::uint64_t>::max()};
    newest = std::max(newest, stamp);
  }
  return newest;
}

}  // namespace

OwedWrites::OwedWrites(std::vector<const Operation*> writes, std::span<const Operation* const> of_key, SeenBy seen_by)
    : writes_(std::move(writes)), seen_by_(seen_by), purged_(newest_removal(of_key, seen_by)) {
  std::ranges::stable_sort(writes_, {}, &Operation::complete);
  ApVersion newest;
  long double sum = 0;
  for (const Operation* write : writes_) {
    newest = std::max(newest, stamp_in(*write, seen_by));
    sum += static_cast<long double>(write->amount);
    newest_.push_back(newest);
    sums_.push_back(sum);
  }
}

bool OwedWrites::can_compare(const Operation& op, SeenBy seen_by) {
  const bool is_absent = op.kind == Kind::read && !op.value;
  return op.outcome == Outcome::done && (is_absent || stamp_in(op, seen_by) != ApVersion());
}

const Operation* OwedWrites::first_unseen(const Operation& read) const {
  const std::size_t seen = count_seen(read);
  return seen < writes_.size() ? writes_[seen] : nullptr;
}

std::size_t OwedWrites::count_seen(const Operation& read) const {
  const std::string_view value = read.value ? read.value->view() : "";
  if (seen_by_ == SeenBy::element) {
    const std::vector<std::string_view> listed = elements_of(value);
    const std::unordered_set<std::string_view> held(listed.begin(), listed.end());
    const auto is_held = [&](const Operation* add) {
      return !add->value || std::ranges::all_of(elements_of(*add->value), [&](auto one) { return held.contains(one); });
    };
    return static_cast<std::size_t>(std::ranges::find_if_not(writes_, is_held) - writes_.begin());
  }
  if (seen_by_ == SeenBy::sum) {
    const long double number = std::strtold(std::string(value).c_str(), nullptr);
    return static_cast<std::size_t>(std::ranges::upper_bound(sums_, number) - sums_.begin());
  }
  const ApVersion stamp = stamp_in(read, seen_by_);
  return static_cast<std::size_t>(std::ranges::upper_bound(newest_, stamp == ApVersion() ? purged_ : stamp) -
                                  newest_.begin());
}

}  // namespace rift::chaos::check
