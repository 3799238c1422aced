#include <algorithm>
#include <unordered_map>

#include <fmt/core.h>

#include "chaos/check/objects.h"

namespace rift::chaos::check {
namespace {

// A client certainly held the lock from the answer until the lease ended, counted from the request,
// or until it asked to unlock, whichever came first.
struct Holding {
  const Operation* lock = nullptr;
  Time until{};
};

// By holder: when each request to unlock had ended, and when the first of these and the later ones
// began.
using Unlocks = std::unordered_map<std::string_view, std::vector<std::pair<Time, Time>>>;

std::string_view holder_of(const Operation& op) { return op.value ? op.value->view() : std::string_view(); }

Unlocks unlocks_of(std::span<const Operation* const> operations) {
  Unlocks unlocks;
  for (const Operation* op : operations) {
    if (op->kind != Kind::unlock) continue;
    const Time end = op->outcome == Outcome::unknown ? Time::max() : op->complete;
    unlocks[holder_of(*op)].emplace_back(end, op->invoke);
  }
  for (auto& [holder, asked] : unlocks) {
    std::sort(asked.begin(), asked.end());
    for (std::size_t i = asked.size(); i-- > 1;) asked[i - 1].second = std::min(asked[i - 1].second, asked[i].second);
  }
  return unlocks;
}

std::vector<Holding> holdings_of(std::span<const Operation* const> operations) {
  const Unlocks unlocks = unlocks_of(operations);
  std::vector<Holding> holdings;
  for (const Operation* op : operations) {
    if (op->kind != Kind::lock || op->outcome != Outcome::done) continue;
    Holding& holding = holdings.emplace_back(
        Holding{.lock = op, .until = op->ttl == Duration::zero() ? Time::max() : end_of_lease(*op)});
    const auto asked = unlocks.find(holder_of(*op));
    if (asked == unlocks.end()) continue;
    // An earlier request that was not over can still let go of this lock.
    const auto first = std::partition_point(asked->second.begin(), asked->second.end(),
                                            [&](const auto& unlock) { return unlock.first < op->invoke; });
    if (first != asked->second.end()) holding.until = std::min(holding.until, first->second);
  }
  return holdings;
}

// The two holdings of different clients that last longest.
class Longest {
 public:
  void add(const Holding& one) {
    if (first_.lock != nullptr && holder_of(*one.lock) == holder_of(*first_.lock)) {
      if (first_.until < one.until) first_ = one;
    } else if (first_.lock == nullptr || first_.until < one.until) {
      second_ = std::exchange(first_, one);
    } else if (second_.lock == nullptr || second_.until < one.until) {
      second_ = one;
    }
  }
  const Holding& of_others(const Operation& lock) const {
    return first_.lock != nullptr && holder_of(*first_.lock) == holder_of(lock) ? second_ : first_;
  }

 private:
  Holding first_;
  Holding second_;
};

}  // namespace

// Fences tell the order in which the clients got the lock. Without them, a client whose lease was
// over when the answer came may have been the first one, and is left out.
KeyFinding check_lock(const ObjectKey& object) {
  std::vector<Holding> holdings = holdings_of(object.operations);
  std::erase_if(holdings,
                [](const Holding& one) { return one.lock->revision == 0 && one.until <= one.lock->complete; });
  std::stable_sort(holdings.begin(), holdings.end(), [](const Holding& a, const Holding& b) {
    return a.lock->revision != b.lock->revision ? a.lock->revision < b.lock->revision
                                                : a.lock->complete < b.lock->complete;
  });
  Longest before;
  const Operation* previous = nullptr;
  for (const Holding& one : holdings) {
    const Operation& lock = *one.lock;
    if (previous != nullptr && lock.revision != 0 && lock.revision == previous->revision &&
        holder_of(lock) != holder_of(*previous))
      return violated(
          object.key,
          fmt::format("{} and {} got the same fencing token, {}", describe(*previous), describe(lock), lock.revision),
          {previous, &lock});
    const Holding& other = before.of_others(lock);
    if (other.lock != nullptr && lock.complete < other.until)
      return violated(object.key,
                      fmt::format("two clients held the lock concurrently: {} had not been released when {} succeeded",
                                  describe(*other.lock), describe(lock)),
                      {other.lock, &lock});
    before.add(one);
    previous = &lock;
  }
  return {};
}

KeyFinding check_fencing_tokens(const std::string& key, std::span<const Operation* const> operations) {
  std::vector<const Operation*> grants;
  std::ranges::copy_if(operations, std::back_inserter(grants), [](const Operation* op) {
    return op->kind == Kind::lock && op->outcome == Outcome::done && op->revision != 0;
  });
  std::ranges::stable_sort(grants, {}, &Operation::revision);
  const Operation* latest = nullptr;  // of those with a smaller token
  for (std::size_t i = 1; i < grants.size(); ++i) {
    const Operation *lock = grants[i], *previous = grants[i - 1];
    if (latest == nullptr || previous->invoke > latest->invoke) latest = previous;
    const bool is_shared = lock->revision == previous->revision && holder_of(*lock) != holder_of(*previous);
    if (!is_shared && lock->complete >= latest->invoke) continue;
    const Operation* other = is_shared ? previous : latest;
    return violated(key,
                    fmt::format("the fencing token did not grow between {} and {}", describe(*lock), describe(*other)),
                    {lock, other});
  }
  return {};
}

}  // namespace rift::chaos::check
