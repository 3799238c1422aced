#include "cp/txn/key_locks.h"

#include <algorithm>
#include <tuple>

namespace rift::cp {

Access access_of(const Operands& txn) {
  Access access;
  access.keys.reserve(txn.compares.size() + txn.then_steps.size() + txn.else_steps.size());
  for (const Compare& compare : txn.compares) access.keys.push_back({.key = compare.key});
  for (const auto* steps : {&txn.then_steps, &txn.else_steps}) {
    for (const Step& step : *steps) access.keys.push_back({.key = step.key, .writes = step.verb != Verb::get});
  }
  std::ranges::sort(access.keys, [](const Access::Key& a, const Access::Key& b) {
    return std::tie(a.key, b.writes) < std::tie(b.key, a.writes);
  });
  access.keys.erase(std::unique(access.keys.begin(), access.keys.end(),
                                [](const Access::Key& a, const Access::Key& b) { return a.key == b.key; }),
                    access.keys.end());
  return access;
}

Access access_of(Verb verb, const Bytes& key, const Boxed<Operands>& operands) {
  if (verb == Verb::txn || verb == Verb::multi_get || verb == Verb::two_phase)
    return operands ? access_of(*operands) : Access();
  if (verb == Verb::scan || verb == Verb::del_range) {
    return {.range =
                Access::Range{.first = key, .end = operands ? operands->range_end : Bytes(), .writes = is_write(verb)}};
  }
  if (verb == Verb::resolve || verb == Verb::compact || is_internal(verb)) return {};
  return {.keys = {{.key = key, .writes = is_write(verb)}}};
}

void KeyLocks::add(const Access& access, Holder holder) {
  for (const auto& [key, writes] : access.keys) keys_.emplace(key, Lock{.holder = holder, .writes = writes});
  if (access.range) ranges_.emplace_back(*access.range, holder);
}

void KeyLocks::remove(const Access& access, const wire::TxnId& id) {
  for (const Access::Key& used : access.keys) {
    const auto [first, last] = keys_.equal_range(used.key);
    const auto found = std::find_if(first, last, [&](const auto& lock) { return lock.second.holder.id == id; });
    if (found != last) keys_.erase(found);
  }
}

std::optional<KeyLocks::Holder> KeyLocks::conflict(const Access& access) const {
  std::optional<Holder> oldest;
  const auto meet = [&](const Holder& holder, bool excludes) {
    if (excludes && (!oldest || holder.index < oldest->index)) oldest = holder;
  };
  for (const auto& [key, writes] : access.keys) {
    for (auto [it, last] = keys_.equal_range(key); it != last; ++it)
      meet(it->second.holder, writes || it->second.writes);
    for (const auto& [range, holder] : ranges_) meet(holder, range.holds(key) && (writes || range.writes));
  }
  if (!access.range) return oldest;
  for (auto it = keys_.lower_bound(access.range->first); it != keys_.end() && access.range->holds(it->first); ++it)
    meet(it->second.holder, access.range->writes || it->second.writes);
  return oldest;
}

}  // namespace rift::cp
