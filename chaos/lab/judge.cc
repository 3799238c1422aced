#include "chaos/lab/judge.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "chaos/check/elements.h"
#include "chaos/check/objects.h"
#include "chaos/load/traffic.h"

namespace rift::chaos::lab {
namespace {

using history::Kind;
using history::Operation;

// Carts wait for their audit until the copies agree. Beyond this many keys, old ones go without it.
constexpr std::size_t keys_max = 20'000;

// The additions that the value of a cart or counter lacks. A counter does not tell which ones they
// are, so the last ones stand for them.
std::vector<const Operation*> missing_from(std::string_view value, std::vector<const Operation*> added) {
  if (added.empty() || added.front()->kind == Kind::add) {
    std::erase_if(added, [value](const Operation* op) { return check::has_element(value, *op->value); });
    return added;
  }
  std::size_t number = 0;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return {added.begin() + static_cast<std::ptrdiff_t>(std::min(number, added.size())), added.end()};
}

}  // namespace

bool is_older(const Version& a, const Version& b) {
  const auto rank = [](const Version& v) {
    return std::tuple(v.modify_revision, v.hlc, v.dot_node, v.dot_incarnation, v.dot_sequence);
  };
  return rank(a) < rank(b);
}

Operation& Judge::begin(const Operation& asked, Mode mode, topology::Merge merge) {
  Key& key = keys_[{asked.keyspace.str(), asked.key.str()}];
  key.mode = mode;
  key.merge = merge;
  key.last_count = ++counts_[asked.keyspace.str()];
  ++key.open;
  Operation& op = key.operations.emplace_back(asked);
  op.index = op.process = next_index_++;
  op.complete = Time::max();
  op.outcome = Outcome::unknown;
  return op;
}

const Operation* Judge::end(const Operation& op, const Version& version) {
  Key& key = keys_.at({op.keyspace.str(), op.key.str()});
  --key.open;
  key.is_checked = key.mode != Mode::cp;
  if (op.outcome != Outcome::done) return nullptr;
  if (key.mode == Mode::cp) ++checked_;
  // The version of a merged value does not tell which writes it contains.
  if (op.kind == Kind::read && key.merge != topology::Merge::lww) {
    std::vector<const Operation*> before = key.items;
    std::erase_if(before, [&](const Operation* added) { return added->complete >= op.invoke; });
    const auto missed = missing_from(op.value ? op.value->view() : "", std::move(before));
    return missed.empty() ? nullptr : missed.front();
  }
  if (op.kind == Kind::read) {
    const auto missed = std::ranges::find_if(key.writes, [&](const auto& write) {
      return write.first->complete < op.invoke && is_older(version, write.second);
    });
    return missed != key.writes.end() ? missed->first : nullptr;
  }
  key.writes.emplace_back(&op, version);
  if (op.kind == Kind::add || op.kind == Kind::increment) {
    key.items.push_back(&op);
    key.unaudited = std::min(key.unaudited, op.complete);
  }
  return nullptr;
}

void Judge::check() {
  for (auto& [place, key] : keys_) {
    if (!std::exchange(key.is_checked, true) && wrong_.empty()) check(place, key);
  }
}

// Reads at level ONE may be stale in a cp keyspace too. Open operations count as unknown.
void Judge::check(const Place& place, const Key& key) {
  std::vector<Operation> promised;
  std::ranges::copy_if(key.operations, std::back_inserter(promised),
                       [](const Operation& op) { return op.kind != Kind::read || op.level != Level::one; });
  auto findings = check::check_linearizable(promised, place.first).findings;
  for (auto& object : check::check_objects(promised, place.first, nullptr).findings)
    findings.push_back(std::move(object.finding));
  for (const check::KeyFinding& finding : findings) {
    if (finding.answer == check::Linearizable::no)
      wrong_ = fmt::format("{} in {}: {}", place.second, place.first, finding.reason);
  }
}

std::vector<Judge::Audit> Judge::due_audits(Time quiet_since, std::size_t audits_max) {
  std::vector<Audit> due;
  for (auto& [place, key] : keys_) {
    if (due.size() == audits_max) break;
    if (key.is_audited() || key.open > 0 || key.operations.back().complete > quiet_since) continue;
    ++key.open;
    due.push_back({.place = place, .mode = key.mode, .operations = key.operations.size()});
  }
  return due;
}

std::vector<LostItem> Judge::end_audit(const Audit& audit, const std::optional<std::string>& cart) {
  Key& key = keys_.at(audit.place);
  --key.open;
  if (!cart || key.operations.size() != audit.operations) return {};
  key.unaudited = Time::max();
  const std::vector<const Operation*> gone = missing_from(*cart, key.items);
  std::erase_if(key.items, [&](const Operation* added) { return std::ranges::count(gone, added) > 0; });
  std::vector<LostItem> lost;
  for (const Operation* item : gone) {
    const auto winner =
        std::ranges::find_if(key.items, [&](const Operation* other) { return other->complete >= item->invoke; });
    lost.push_back({.added = *item,
                    .winner = winner != key.items.end() ? std::optional(**winner) : std::nullopt,
                    .merges = key.merge != topology::Merge::lww});
  }
  if (!lost.empty() && key.mode == Mode::cp && wrong_.empty())
    wrong_ = fmt::format("{} in {} has lost {}", audit.place.second, audit.place.first,
                         check::item_name(*lost.front().added.value));
  return lost;
}

bool Judge::is_audited_until(Time time) const {
  return std::ranges::all_of(keys_, [time](const auto& entry) { return entry.second.unaudited > time; });
}

std::size_t Judge::forget() {
  const std::size_t excess = keys_.size() - std::min(keys_.size(), keys_max);
  std::size_t dropped = 0;
  std::erase_if(keys_, [&](const auto& entry) {
    const auto& [place, key] = entry;
    if (key.open > 0 || !key.is_checked || (!key.is_audited() && dropped == excess)) return false;
    const bool is_over = counts_.at(place.first) - key.last_count > load::key_life_operations;
    if (is_over && !key.is_audited()) ++dropped;
    return is_over;
  });
  return dropped;
}

}  // namespace rift::chaos::lab
