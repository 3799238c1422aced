#include "chaos/check/own_reads.h"

#include <algorithm>

#include "chaos/check/judgement.h"
#include "chaos/check/model.h"
#include "history/txn.h"

namespace rift::chaos::check {
namespace {

std::vector<Operation> copies_of(std::span<const Operation* const> operations) {
  std::vector<Operation> all;
  for (const Operation* op : operations) all.push_back(*op);
  return all;
}

FinalState state_after(const Operation& read) {
  FinalState state;
  if (read.value) state[read.key.str()] = {Held(read.value, read.version)};
  return state;
}

const Operation* find_own_final_read(std::span<const Operation* const> operations, Time healed) {
  const Operation* last = nullptr;
  Time quiet = healed;
  for (const Operation* op : operations) {
    if (is_write(*op) && op->outcome != Outcome::not_done)
      quiet = std::max(quiet, is_done_write(*op) ? op->complete : op->invoke);
    if (op->kind == Kind::read && is_answered(*op) && (last == nullptr || op->invoke > last->invoke)) last = op;
  }
  if (last == nullptr || last->invoke < quiet) return nullptr;
  // A write with an unknown outcome may have come between two reads that overlap.
  const auto is_open = [](const Operation* op) { return is_write(*op) && op->outcome == Outcome::unknown; };
  const auto may_be_later = [last](const Operation* op) {
    return op->kind == Kind::read && is_answered(*op) && op->complete >= last->invoke && op->value != last->value;
  };
  if (std::ranges::none_of(operations, is_open) || std::ranges::none_of(operations, may_be_later)) return last;
  // If such a read is the later one, `last` cannot follow all operations.
  const std::vector<Operation> all = copies_of(operations);
  const FinalState end = state_after(*last);
  const auto is_ordered = [&](const FinalState* state) {
    const auto order =
        state == nullptr ? check_linearizable(all, last->keyspace) : check_linearizable(all, last->keyspace, *state);
    return order.answer == Linearizable::yes && check_objects(all, last->keyspace, state).findings.empty();
  };
  return is_ordered(nullptr) && !is_ordered(&end) ? nullptr : last;
}

// Whether the read lacks a write that a healthy replica may not have received yet.
bool is_hasty(const Operation& read, std::span<const Operation* const> operations) {
  const std::vector<Operation> all = copies_of(operations);
  const FinalState end = state_after(read);
  std::vector<std::uint64_t> missing = find_undone_writes(all, read.keyspace, end).lost;
  for (const LostElement& element : find_lost_elements(all, read.keyspace, end).lost) missing.push_back(element.added);
  std::ranges::sort(missing);
  const bool is_short = find_miscounts(all, read.keyspace, end).lost > 0;
  return std::ranges::any_of(all, [&](const Operation& op) {
    return is_done_write(op) && op.complete > read.invoke - replication_lag_max &&
           (is_short || std::ranges::binary_search(missing, op.index));
  });
}

}  // namespace

void end_with_own_reads(const std::set<std::string>& keys, bool are_reads_fresh, Evidence& evidence) {
  if (!evidence.final_state) return;
  FinalState stored = std::exchange(*evidence.final_state, {});
  for (const std::string& list : history::keys_of_txns(evidence.operations, evidence.keyspace))
    evidence.final_state->insert(stored.extract(list));
  const Time healed = evidence.faults.empty() ? Time::min() : evidence.timeline.heal;
  for (const auto& [name, operations] : by_key(evidence.operations, evidence.keyspace)) {
    const std::string key(name);
    const Model model = model_of(operations);
    if (model == Model::txn) continue;  // check_isolation() finds their last reads
    const bool lasts =
        model != Model::lock && model != Model::expiring && model != Model::queue && model != Model::none;
    const Operation* read = lasts && keys.contains(key) ? find_own_final_read(operations, healed) : nullptr;
    const auto shows_data = [](const Operation* op) { return is_done_write(*op) || (is_answered(*op) && op->value); };
    if (read != nullptr && (are_reads_fresh || !is_hasty(*read, operations))) {
      evidence.final_state->merge(state_after(*read));
    } else if (!keys.contains(key) || (evidence.has_versions && stored.contains(key))) {
      evidence.final_state->insert(stored.extract(key));
    } else if (lasts && std::ranges::any_of(operations, shows_data)) {
      evidence.unread_keys.push_back(key);
    }
  }
  std::ranges::sort(evidence.unread_keys);
}

}  // namespace rift::chaos::check
