#include "chaos/check/foreign.h"

#include <algorithm>
#include <unordered_set>

#include "chaos/check/elements.h"
#include "chaos/check/model.h"
#include "chaos/check/states.h"
#include "chaos/check/zone.h"
#include "history/txn.h"

namespace rift::chaos::check {
namespace {

ForeignValue foreign_value(std::string_view key, const Value& value, std::span<const Operation* const> operations) {
  ForeignValue found{.key = std::string(key), .value = value->str()};
  const auto refused = std::find_if(operations.begin(), operations.end(), [&](const Operation* op) {
    return is_write(*op) && op->outcome == Outcome::not_done && op->value == value;
  });
  if (refused != operations.end()) found.refused = (*refused)->index;
  return found;
}

}  // namespace

std::vector<ForeignValue> find_foreign_values(std::span<const Operation> operations, std::string_view keyspace,
                                              const FinalState& final_state) {
  std::vector<ForeignValue> foreign;
  std::unordered_set<std::string_view> known;
  std::vector<std::string_view> wallets;
  bool has_queue = false;  // its library has keys that the history does not name
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    known.insert(key);
    has_queue = has_queue || model_of(ops) == Model::queue;
    if (model_of(ops) == Model::wallet) wallets.push_back(key);
    if (model_of(ops) != Model::reg || !final_state.contains(key)) continue;
    const std::vector<Operation> last = final_reads(ops, final_state);
    const std::vector<const Operation*> all = joined(ops, last);
    const States states(all);
    for (std::size_t i = ops.size(); i < all.size(); ++i) {
      const bool is_foreign = all[i]->value && states.shown(i) == Match{.id = Match::nowhere};
      if (is_foreign) foreign.push_back(foreign_value(key, all[i]->value, ops));
    }
  }
  // The accounts of a wallet are keys of their own, which begin with its name.
  const auto is_account = [&wallets](std::string_view key) {
    return std::any_of(wallets.begin(), wallets.end(), [key](std::string_view name) { return key.starts_with(name); });
  };
  const auto lists = history::keys_of_txns(operations, keyspace);
  for (const auto& [key, versions] : final_state) {
    if (has_queue || is_account(key) || known.contains(key) || lists.contains(key)) continue;
    for (const Held& held : versions) {
      if (held.value) foreign.push_back(foreign_value(key, held.value, {}));
    }
  }
  std::ranges::stable_sort(foreign, {}, &ForeignValue::key);
  return foreign;
}

std::vector<ForeignValue> find_foreign_elements(std::span<const Operation> operations, std::string_view keyspace,
                                                const FinalState& final_state) {
  std::vector<ForeignValue> foreign;
  for (const auto& [key, ops] : by_key(operations, keyspace, Model::set)) {
    std::unordered_set<std::string_view> added;
    for (const Operation* op : ops) {
      if (!is_write(*op) || op->outcome == Outcome::not_done || !op->value) continue;
      for (const std::string_view element : elements_of(*op->value)) added.insert(element);
    }
    for (const Operation& last : final_reads(ops, final_state)) {
      for (const std::string_view element : elements_of(last.value ? last.value->view() : "")) {
        if (!added.contains(element)) foreign.push_back(foreign_value(key, Text(element), ops));
      }
    }
  }
  std::ranges::stable_sort(foreign, {}, &ForeignValue::key);
  return foreign;
}

}  // namespace rift::chaos::check
