#include "chaos/check/model.h"

#include <algorithm>
#include <unordered_map>

#include "base/assert.h"
#include "history/txn.h"

namespace rift::chaos::check {
namespace {

bool is_of_register(Kind kind) {
  return kind == Kind::read || kind == Kind::write || kind == Kind::cas || kind == Kind::erase;
}

}  // namespace

// A command that was recorded at a port has its name in `error`, and a key if it may write to it.
// The SDKs' scans and range deletes only start at their key.
bool is_unknown_write(const Operation* op) {
  return op->kind == Kind::other && op->outcome != Outcome::not_done &&
         (!op->value || op->value->view() == op->error.view());
}

bool has_transactions(std::span<const Operation> operations, std::string_view keyspace) {
  return std::ranges::any_of(operations,
                             [&](const Operation& op) { return op.kind == Kind::txn && op.keyspace == keyspace; });
}

const ModelInfo& info_of(Model model) {
  const ModelInfo* found = std::ranges::find(models, model, &ModelInfo::model);
  ASSERT(found != std::end(models));
  return *found;
}

std::string_view to_string(Model model) { return info_of(model).name; }

Model model_of(std::span<const Operation* const> operations) {
  if (std::ranges::find(operations, Kind::txn, &Operation::kind) != operations.end()) return Model::txn;
  if (std::ranges::any_of(operations, is_unknown_write)) return Model::none;
  bool has_register = false, has_ttl = false, is_merged = false;
  for (const Operation* op : operations) {
    if (is_of_register(op->kind)) {
      has_register = true;
      is_merged |= op->kind == Kind::read && op->has_seen;
      has_ttl |= op->ttl != Duration::zero();
      continue;
    }
    const bool met_no_number =
        op->kind == Kind::increment && op->outcome == Outcome::not_done && op->code == Code::invalid;
    if (met_no_number) continue;
    for (const ModelInfo& info : models) {
      if (info.kind == op->kind || info.other_kind == op->kind) return info.model;
    }
  }
  if (is_merged) return Model::none;  // a set or siblings, and nobody has told what was added
  return has_ttl ? Model::expiring : has_register ? Model::reg : Model::none;
}

ByKey::ByKey(std::span<const Operation> operations, std::string_view keyspace) {
  std::unordered_map<std::string_view, std::uint32_t> numbers;
  std::vector<std::uint32_t> chosen;  // for each operation of the keyspace, the number of its key
  std::vector<std::size_t> counts;
  const auto is_plain = [&](const Operation& op) { return op.kind != Kind::txn && op.keyspace == keyspace; };
  std::set<std::string, std::less<>> lists;
  if (std::ranges::any_of(operations, is_plain)) lists = history::keys_of_txns(operations, keyspace);
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace) continue;
    // The keys of a history are UTF-8, so none has this name.
    const std::string_view key = op.kind == Kind::txn || lists.contains(op.key.view()) ? "\xff" : op.key.view();
    const auto [at, is_new] = numbers.try_emplace(key, static_cast<std::uint32_t>(counts.size()));
    if (is_new) counts.push_back(0), keys_.push_back({.key = key, .operations = {}});
    ++counts[at->second];
    chosen.push_back(at->second);
  }
  operations_.resize(chosen.size());
  std::vector<const Operation**> next;  // where the next operation of each key goes
  const Operation** behind = operations_.data();
  for (std::size_t i = 0; i < counts.size(); ++i) {
    keys_[i].operations = {behind, counts[i]};
    next.push_back(std::exchange(behind, behind + counts[i]));
  }
  auto key = chosen.begin();
  for (const Operation& op : operations) {
    if (op.keyspace == keyspace) *next[*key++]++ = &op;
  }
}

void ByKey::keep(Model model) {
  std::erase_if(keys_, [model](const OfKey& one) { return model_of(one.operations) != model; });
}

ByKey by_key(std::span<const Operation> operations, std::string_view keyspace) { return {operations, keyspace}; }

ByKey by_key(std::span<const Operation> operations, std::string_view keyspace, Model model) {
  ByKey keys(operations, keyspace);
  keys.keep(model);
  return keys;
}

}  // namespace rift::chaos::check
