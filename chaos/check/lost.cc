#include "chaos/check/lost.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <unordered_map>
#include <unordered_set>

#include "chaos/check/ap_version.h"
#include "chaos/check/elements.h"
#include "chaos/check/model.h"
#include "chaos/check/states.h"
#include "chaos/check/zone.h"

namespace rift::chaos::check {
namespace {

// Which of the writes that came after the final value are reported.
enum class Undone : std::uint8_t { last, all };

// The writes of one key of a cp keyspace, and the final state as its last reads.
class KeyWrites {
 public:
  explicit KeyWrites(std::span<const Operation* const> operations)
      : operations_(operations),
        states_(operations),
        is_live_(states_.find_live(States::Guess::first)),
        is_replaced_(states_.size(), false),
        is_kept_(states_.size(), false),
        shown_by_(states_.size(), Time::max()) {}

  void judge(Undone which, LostReport& report) {
    // With a guess, the state that was left or replaced may be another one.
    if (states_.has_guesses()) return;
    note_answers();
    note_writes();
    for (const StateId id : left_) note_left(id);
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      const StateId made = states_.made(i);
      if (made == Match::none || operations_[i]->outcome != Outcome::done) continue;
      ++report.judged;
      if (which == Undone::all ? is_undone(made) : is_lost(made)) report.lost.push_back(operations_[i]->index);
    }
  }

 private:
  void note_answers() {
    for (std::size_t i = 0; i < operations_.size(); ++i) {
      const Match shown = states_.shown(i);
      if (!shown.is_state()) continue;
      if (operations_[i]->index == final_read_index) left_.push_back(shown.id);
      shown_by_[shown.id] = std::min(shown_by_[shown.id], operations_[i]->complete);
    }
  }

  void note_writes() {
    for (StateId id = 1; id < states_.size(); ++id) {
      if (!is_live_[id]) continue;
      const Operation& write = *states_.creator(id);
      last_start_ = std::max(last_start_, write.invoke);
      last_revision_ = std::max(last_revision_, write.revision);
      if (write.outcome == Outcome::done) shown_by_[id] = std::min(shown_by_[id], write.complete);
      if (states_.source(id).is_state()) is_replaced_[states_.source(id).id] = true;
    }
  }

  // Every new write comes after a state that somebody has seen. Nothing can come between a
  // compare-and-set and its source, so it is enough if the source was seen. The steps are limited,
  // because in a wrong history the compare-and-sets may form a circle.
  void note_left(StateId left) {
    is_replaced_[left] = true;  // it is there, so it is not lost
    Time by = Time::max();
    StateId id = left;
    for (std::size_t step = 0; id < Match::nowhere && step < states_.size(); ++step, id = states_.source(id).id) {
      by = std::min(by, id == States::initial ? Time::min() : shown_by_[id]);
      is_kept_[id] = true;
    }
    left_by_ = std::max(left_by_, by);
    const Operation* write = states_.creator(left);
    left_revision_ = std::max(left_revision_, write == nullptr       ? 0
                                              : write->revision == 0 ? no_revision
                                                                     : write->revision);
  }

  // Whether the write comes after what was left, and no other write can have replaced it.
  bool is_lost(StateId id) const {
    const Operation& write = *states_.creator(id);
    const bool is_last = last_start_ <= write.complete && (write.revision == 0 || last_revision_ <= write.revision);
    return !is_replaced_[id] && is_last && (left_by_ < write.invoke || left_revision_ < write.revision);
  }

  bool is_undone(StateId id) const { return !left_.empty() && !is_kept_[id] && left_by_ < states_.creator(id)->invoke; }

  static constexpr std::uint64_t no_revision = std::numeric_limits<std::uint64_t>::max();
  std::span<const Operation* const> operations_;
  States states_;
  // By StateId.
  std::vector<bool> is_live_;
  std::vector<bool> is_replaced_;  // by a compare-and-set that took effect
  std::vector<bool> is_kept_;      // left, or a source of what was left
  std::vector<Time> shown_by_;     // when somebody first knew it
  std::vector<StateId> left_;      // at the end, one for each version
  Time last_start_ = Time::min();  // of all writes that took effect
  std::uint64_t last_revision_ = 0;
  Time left_by_ = Time::min();
  std::uint64_t left_revision_ = 0;
};

LostReport judge_registers(const ByKey& registers, const FinalState& final_state, Undone which) {
  LostReport report;
  for (const auto& [key, ops] : registers) {
    const std::vector<Operation> last = final_reads(ops, final_state);
    const std::vector<const Operation*> all = joined(ops, last);
    KeyWrites(all).judge(which, report);
  }
  std::sort(report.lost.begin(), report.lost.end());
  return report;
}

const std::vector<Held>& held_of(std::string_view key, const FinalState& final_state) {
  static const std::vector<Held> nothing;
  const auto held = final_state.find(key);
  return held == final_state.end() ? nothing : held->second;
}

bool holds(const std::vector<Held>& held, const Value& value) {
  return std::any_of(held.begin(), held.end(), [&](const Held& one) { return one.value == value; });
}

bool may_have_deleted(const Operation* op) { return op->kind == Kind::erase && op->outcome != Outcome::not_done; }

std::uint64_t magnitude(std::int64_t amount) {
  return amount < 0 ? -static_cast<std::uint64_t>(amount) : static_cast<std::uint64_t>(amount);
}

// Takes the operations of one counter. The sums wrap around, so that no amount can overflow them.
void add_miscount(std::span<const Operation* const> operations, const std::vector<Held>& held, Miscounts& report) {
  std::uint64_t least = 0, most = 0, judged = 0;
  for (const Operation* op : operations) {
    if (!is_write(*op) || op->outcome == Outcome::not_done) continue;
    if (op->kind != Kind::increment || op->ttl != Duration::zero()) return;  // it began again
    const bool is_done = op->outcome == Outcome::done;
    if (is_done) judged += magnitude(op->amount);
    if (is_done || op->amount < 0) least += static_cast<std::uint64_t>(op->amount);
    if (is_done || op->amount > 0) most += static_cast<std::uint64_t>(op->amount);
  }
  const std::string_view text = held.empty() || !held.front().value ? "" : held.front().value->view();
  std::int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  const auto excess = [](std::uint64_t a, std::uint64_t b) { return static_cast<std::int64_t>(a - b) > 0 ? a - b : 0; };
  report.judged += judged;
  report.lost += excess(least, static_cast<std::uint64_t>(number));
  report.surplus += excess(static_cast<std::uint64_t>(number), most);
}

// The whole value of the key after this write; nothing if the history does not tell it.
std::optional<std::string> value_stored_by(const Operation& op) {
  if (op.kind == Kind::increment && op.has_seen && op.seen) return op.seen->str();
  if (!op.value) return std::nullopt;
  if (op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::buy) return op.value->str();
  if ((op.kind != Kind::add && op.kind != Kind::append) || !op.expected) return std::nullopt;
  return op.expected->empty() ? op.value->str() : op.expected->str() + ' ' + op.value->str();
}

// Finds the first write, in the order of the versions, whose writer did not know the element.
std::optional<std::uint64_t> find_overwriter(const Operation& added, std::span<const Operation* const> operations) {
  const auto version = parse_ap_version(added.version);
  if (!version || added.version.empty()) return std::nullopt;
  std::optional<std::pair<ApVersion, std::uint64_t>> first;
  for (const Operation* op : operations) {
    if (!is_done_write(*op) || !op->expected || has_element(*op->expected, *added.value)) continue;
    const auto other = parse_ap_version(op->version);
    if (!other || *other <= *version || (first && first->first < *other)) continue;
    first = {*other, op->index};
  }
  return first ? std::optional(first->second) : std::nullopt;
}

// Takes two additions to one set. A write whose outcome is unknown may take effect at any time.
bool certainly_precedes(const Operation& first, const Operation& second) {
  if (first.outcome == Outcome::done && first.complete < second.invoke) return true;
  return first.value && second.expected && has_element(*second.expected, *first.value);
}

bool is_surviving_addition(const Operation& op, const std::vector<Held>& held) {
  const auto has_it = [&op](const Held& one) { return one.value && has_element(*one.value, *op.value); };
  return op.expected && op.value && op.outcome != Outcome::not_done && std::ranges::any_of(held, has_it);
}

}  // namespace

std::vector<Loss> find_losses(std::span<const Operation> operations, std::string_view keyspace,
                              std::span<const LedgerRow> ledger) {
  std::unordered_map<std::string_view, const Operation*> writers;  // by version
  // Redis clients and programs without the SDK record no versions. Their writes are known by key
  // and value.
  std::map<std::pair<std::string_view, std::string>, const Operation*> unversioned;
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || !is_write(op)) continue;
    if (!op.version.empty()) writers.emplace(op.version, &op);
    if (!op.version.empty() || op.outcome != Outcome::done) continue;
    if (auto value = value_stored_by(op)) unversioned.emplace(std::pair(op.key.view(), std::move(*value)), &op);
  }
  const auto writer_of = [&](std::string_view key, const Held& held) -> const Operation* {
    if (const auto found = writers.find(held.version); found != writers.end()) return found->second;
    const auto found = held.value ? unversioned.find({key, held.value->str()}) : unversioned.end();
    return found == unversioned.end() ? nullptr : found->second;
  };
  std::vector<Loss> losses;
  for (const LedgerRow& row : ledger) {
    Loss& loss = losses.emplace_back(Loss{.row = row});
    if (const Operation* winner = writer_of(row.key, row.winner)) loss.winner = winner->index;
    const Operation* loser = writer_of(row.key, row.loser);
    if (loser == nullptr) continue;
    loss.loser = loser->index;
    loss.is_acknowledged = loser->outcome == Outcome::done;
  }
  std::stable_sort(losses.begin(), losses.end(), [](const Loss& a, const Loss& b) {
    return a.loser.value_or(~std::uint64_t{0}) < b.loser.value_or(~std::uint64_t{0});
  });
  return losses;
}

LostReport find_lost_writes(std::span<const Operation> operations, std::string_view keyspace,
                            const FinalState& final_state) {
  return judge_registers(by_key(operations, keyspace, Model::reg), final_state, Undone::last);
}

LostReport find_undone_writes(std::span<const Operation> operations, std::string_view keyspace,
                              const FinalState& final_state) {
  return judge_registers(by_key(operations, keyspace, Model::reg), final_state, Undone::all);
}

LostReport find_vanished_writes(std::span<const Operation> operations, std::string_view keyspace,
                                const FinalState& final_state) {
  LostReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    const Model model = model_of(ops);
    if (!info_of(model).stays || model == Model::txn) continue;
    const bool is_absent = held_of(key, final_state).empty();
    const bool is_deleted = std::any_of(ops.begin(), ops.end(), may_have_deleted);
    std::optional<ApVersion> newest = is_absent ? newest_end(ops) : ApVersion();
    for (const Held& held : held_of(key, final_state)) {
      const auto version = parse_ap_version(held.version);
      // Without a version, a value may be newer than any write.
      if (!version || held.version.empty()) newest.reset();
      if (newest) newest = std::max(*newest, *version);
    }
    for (const Operation* op : ops) {
      const auto version = parse_ap_version(op->version);
      if (!is_done_write(*op) || !version || (op->version.empty() && op->kind == Kind::erase)) continue;
      ++report.judged;
      // Of a write without a version, only this is certain: it leaves a value or a tombstone.
      const bool is_gone = op->version.empty() ? is_absent && !is_deleted : newest && *newest < *version;
      if (is_gone) report.lost.push_back(op->index);
    }
  }
  std::sort(report.lost.begin(), report.lost.end());
  return report;
}

LostReport find_zombies(std::span<const Operation> operations, std::string_view keyspace,
                        const FinalState& final_state) {
  LostReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::reg)) {
    std::pair<ApVersion, std::uint64_t> last{};  // the newest delete, and its index
    for (const Operation* op : ops) {
      if (op->kind == Kind::erase && op->outcome == Outcome::done)
        last = std::max(last, std::pair(parse_ap_version(op->version).value_or(ApVersion()), op->index));
    }
    if (last.first == ApVersion()) continue;
    ++report.judged;
    const auto is_back = [&last](const Held& held) {
      return held.value && !held.version.empty() && parse_ap_version(held.version).value_or(last.first) < last.first;
    };
    if (std::ranges::any_of(held_of(key, final_state), is_back)) report.lost.push_back(last.second);
  }
  std::sort(report.lost.begin(), report.lost.end());
  return report;
}

Miscounts find_miscounts(std::span<const Operation> operations, std::string_view keyspace,
                         const FinalState& final_state) {
  Miscounts report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::counter))
    add_miscount(ops, held_of(key, final_state), report);
  return report;
}

LostReport find_sequentially_lost_writes(std::span<const Operation> operations, std::string_view keyspace,
                                         const FinalState& final_state, Duration slack) {
  LostReport report;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::reg)) {
    const std::vector<Held>& held = held_of(key, final_state);
    // An absent key has lost all its writes, unless a delete may have removed them.
    if (holds(held, std::nullopt) || (held.empty() && std::any_of(ops.begin(), ops.end(), may_have_deleted))) continue;
    // The time by which all values in the final state had been acknowledged. Time::max() if one of
    // them was not, Time::min() if the key is absent.
    std::size_t found = 0;
    Time by = Time::min();
    for (const Operation* op : ops) {
      if (!is_write(*op) || !op->value || !holds(held, op->value)) continue;
      ++found;
      by = std::max(by, op->outcome == Outcome::done ? op->complete : Time::max());
    }
    const bool is_known = found == held.size();
    for (const Operation* op : ops) {
      if (!is_done_write(*op) || !op->value) continue;
      ++report.judged;
      if (!is_known || holds(held, op->value)) continue;
      if (by == Time::min() || (by != Time::max() && by + slack < op->invoke)) report.lost.push_back(op->index);
    }
  }
  std::sort(report.lost.begin(), report.lost.end());
  return report;
}

LostElements find_lost_elements(std::span<const Operation> operations, std::string_view keyspace,
                                const FinalState& final_state) {
  LostElements report;
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    const Model model = model_of(ops);
    if (model != Model::set && model != Model::list) continue;
    std::unordered_set<std::string_view> left;
    for (const Held& held : held_of(key, final_state)) {
      for (const std::string_view element : elements_of(held.value ? held.value->view() : "")) left.insert(element);
    }
    for (const Operation* op : ops) {
      const bool is_added = op->kind == Kind::add || op->kind == Kind::append;
      if (!is_added || op->outcome != Outcome::done || !op->value) continue;
      ++report.judged;
      if (left.contains(*op->value)) continue;
      report.lost.push_back({.added = op->index,
                             .key = std::string(key),
                             .element = op->value->str(),
                             .overwritten_by = find_overwriter(*op, ops)});
    }
  }
  std::sort(report.lost.begin(), report.lost.end(),
            [](const LostElement& a, const LostElement& b) { return a.added < b.added; });
  return report;
}

void mark_overwritten(std::span<const Operation> operations, std::string_view keyspace, const FinalState& final_state,
                      LostElements& elements) {
  if (elements.lost.empty()) return;
  for (const OfKey& set : by_key(operations, keyspace)) {
    const std::vector<Held>& held = held_of(set.key, final_state);
    for (const Operation* added : set.operations) {
      const auto lost = std::ranges::lower_bound(elements.lost, added->index, {}, &LostElement::added);
      if (lost == elements.lost.end() || lost->added != added->index) continue;
      const auto over = std::ranges::find_if(set.operations, [&](const Operation* op) {
        return !certainly_precedes(*op, *added) && is_surviving_addition(*op, held);
      });
      lost->is_overwritten = over != set.operations.end();
      if (lost->is_overwritten && added->version.empty()) lost->overwritten_by = (*over)->index;
    }
  }
}

}  // namespace rift::chaos::check
