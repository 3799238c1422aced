#include "chaos/check/lasting_writes.h"

#include <algorithm>
#include <unordered_set>

#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

// Whether the checkers would miss this acknowledged write at the end.
bool is_lasting(const Operation& write, Model model, const FinalState& final_state) {
  const bool accumulates = model == Model::set || model == Model::list || model == Model::counter ||
                           model == Model::txn || model == Model::queue;
  if (accumulates) return true;
  const auto held = final_state.find(write.key.view());
  return model == Model::reg && write.value && held != final_state.end() &&
         std::ranges::any_of(held->second, [&](const Held& one) { return one.value == write.value; });
}

// Whether a read after `time` returned a value that had been acknowledged before it.
bool is_read_across(Time time, const OfKey& key) {
  if (model_of(key.operations) != Model::reg) return false;
  std::unordered_set<std::string_view> older;
  for (const Operation* op : key.operations) {
    if (is_done_write(*op) && op->value && op->complete < time) older.insert(op->value->view());
  }
  return std::ranges::any_of(key.operations, [&](const Operation* op) {
    return op->kind == Kind::read && op->outcome == Outcome::done && op->invoke > time && op->value &&
           older.contains(op->value->view());
  });
}

}  // namespace

bool may_hide_losses(const Evidence& evidence, Linearizable order) {
  const ByKey keys = by_key(evidence.operations, evidence.keyspace);
  Time first = Time::max(), first_lasting = Time::max();
  for (const auto& [key, operations] : keys) {
    const Model model = model_of(operations);
    for (const Operation* op : operations) {
      if (!is_done_write(*op)) continue;
      first = std::min(first, op->complete);
      if (op->complete < first_lasting && is_lasting(*op, model, *evidence.final_state)) first_lasting = op->complete;
    }
  }
  return std::ranges::any_of(evidence.faults, [&](const FaultSpan& fault) {
    if (fault.begin <= first || first_lasting < fault.begin) return false;
    return order != Linearizable::yes ||
           std::ranges::none_of(keys, [&](const OfKey& key) { return is_read_across(fault.begin, key); });
  });
}

}  // namespace rift::chaos::check
