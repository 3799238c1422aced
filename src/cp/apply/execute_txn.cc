// Txn. Its compares see the state before it, and each step sees the steps before it. All of its
// changes happen in one revision, or none happens.
#include <algorithm>

#include "base/assert.h"
#include "cp/apply/execute.h"

namespace rift::cp {
namespace {

// The keys of one Txn as its steps leave them. Nothing is written before the last step has
// succeeded.
class Draft {
 public:
  struct Entry {
    Bytes key;
    std::optional<wire::CpValue> before;
    std::optional<wire::CpValue> now;
    bool written = false;
  };

  Draft(std::size_t operations, State& state, Turn& turn) : state_(state), turn_(turn) { entries_.reserve(operations); }

  Result<Entry*> at(const Bytes& key) {
    const auto known = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& e) { return e.key == key; });
    if (known != entries_.end()) return &*known;
    ASSERT(entries_.size() < entries_.capacity());  // the pointers that at() returns stay valid
    auto value = TRY(state_.read(key, turn_));
    auto before = value;
    entries_.push_back(Entry{.key = key, .before = std::move(before), .now = std::move(value)});
    return &entries_.back();
  }
  // Writes the changes and returns their revision; zero if there are none.
  Revision write() {
    const auto written = [](const Entry& entry) { return entry.written; };
    if (std::none_of(entries_.begin(), entries_.end(), written)) return Revision();
    const Revision revision = state_.spend();
    for (const Entry& entry : entries_) {
      if (!entry.written) continue;
      const Event::Kind kind = entry.now->deleted ? Event::Kind::del : Event::Kind::put;
      state_.store(entry.key, entry.before, *entry.now, kind, turn_);
    }
    return revision;
  }
  void put(Entry& entry, Bytes value, const Step& step) {
    // The record gets the revision that write() will take. Within one revision, a key changes once.
    const bool again = entry.written && is_live(entry.now);
    wire::CpValue now = again ? *entry.now : successor(entry.now, next(state_.applied().revision));
    now.value = std::move(value);
    now.expiry = step.keeps_ttl && is_live(entry.now) ? entry.now->expiry : state_.expiry_after(step.ttl);
    entry.now = std::move(now);
    entry.written = true;
  }
  // A key whose time has passed lives until the entry that deletes it.
  Duration ttl_left(const wire::CpValue& value) const {
    if (value.expiry == Duration::zero()) return {};
    return std::max(value.expiry - state_.applied().log_time, Duration(1));
  }
  void erase(Entry& entry) {
    wire::CpValue now = tombstone(*entry.now, next(state_.applied().revision));
    if (entry.written) now.version = entry.now->version;
    entry.now = std::move(now);
    entry.written = true;
  }

 private:
  State& state_;
  Turn& turn_;
  std::vector<Entry> entries_;
};

// Executes one step and puts its result into `item`. If the step cannot be executed, returns the
// answer of the whole Txn.
Result<std::optional<Applied>> run(const Step& step, Draft& draft, Item& item) {
  Draft::Entry& entry = *TRY(draft.at(step.key));
  if (step.verb != Verb::get && is_locked(entry.now)) return std::optional(condition_failed(entry.now, why_locked));
  item.key = step.key;
  item.found = is_live(entry.now);
  switch (step.verb) {
    case Verb::get:
      if (item.found) item.value = entry.now->value;
      if (item.found && step.tells_ttl) item.ttl = draft.ttl_left(*entry.now);
      break;
    case Verb::put:
      item.found = true;
      draft.put(entry, step.value, step);
      break;
    case Verb::del:
      if (item.found) draft.erase(entry);
      break;
    case Verb::increment: {
      const auto number = incremented(entry.now, step.delta);
      if (!number) return std::optional(refused(Code::invalid, Outcome::not_done, why_not_incremented(entry.now)));
      item.found = true;
      item.value = Bytes(std::to_string(*number));
      draft.put(entry, item.value, step);
      break;
    }
    case Verb::cas:
    case Verb::resolve:
    case Verb::del_range:
    case Verb::txn:
    case Verb::lock:
    case Verb::unlock:
    case Verb::multi_get:
    case Verb::scan:
    case Verb::watch:
    case Verb::compact:
    case Verb::add:
    case Verb::remove:
    case Verb::expire:
    case Verb::verify:
    case Verb::two_phase:
      return std::optional(refused(Code::invalid, Outcome::not_done));
  }
  if (entry.now) item.version = version_of(*entry.now);
  return std::optional<Applied>();
}

Result<std::optional<Applied>> run_all(const std::vector<Step>& steps, Draft& draft, std::vector<Item>& items) {
  std::size_t bytes = 0;
  for (const Step& step : steps) {
    Item item;
    if (auto instead = TRY(run(step, draft, item))) return instead;
    bytes += item.key.size() + item.value.size();
    if (bytes > txn_answer_bytes_max) return refused(Code::too_large, Outcome::not_done, why_txn_reads_too_much);
    items.push_back(std::move(item));
  }
  return std::nullopt;
}

}  // namespace

Result<Applied> try_steps(const std::vector<Step>& steps, State& state, Turn& turn) {
  Draft draft(steps.size(), state, turn);
  std::vector<Item> items;
  Applied result = TRY(run_all(steps, draft, items)).value_or(Applied());
  for (Item& item : items) {
    for (Revision* revision : {&item.version.create_revision, &item.version.modify_revision}) {
      if (*revision > state.applied().revision) *revision = wire::pending_revision;
    }
  }
  result.results.emplace().items = std::move(items);
  return result;
}

Result<Applied> execute_txn(const Operands& operands, State& state, Turn& turn) {
  Draft draft(operands.compares.size() + operands.then_steps.size() + operands.else_steps.size(), state, turn);
  Results results;
  results.succeeded = true;
  for (const Compare& compare : operands.compares) {
    const Draft::Entry& entry = *TRY(draft.at(compare.key));
    if (!holds(compare.condition, entry.now)) results.succeeded = false;
  }
  if (auto instead = TRY(run_all(results.succeeded ? operands.then_steps : operands.else_steps, draft, results.items)))
    return std::move(*instead);
  results.revision = draft.write();
  Applied result;
  result.version.modify_revision = results.revision;
  result.results = std::move(results);
  return result;
}

}  // namespace rift::cp
