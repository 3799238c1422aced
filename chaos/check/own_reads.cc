#include "chaos/check/own_reads.h"

#include <algorithm>

#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

const Operation* find_own_final_read(std::span<const Operation* const> operations, Time healed) {
  const Operation* last = nullptr;
  Time quiet = healed;
  for (const Operation* op : operations) {
    if (is_write(*op) && op->outcome != Outcome::not_done)
      quiet = std::max(quiet, is_done_write(*op) ? op->complete : op->invoke);
    if (op->kind == Kind::read && is_answered(*op) && (last == nullptr || op->invoke > last->invoke)) last = op;
  }
  return last != nullptr && last->invoke >= quiet ? last : nullptr;
}

}  // namespace

void end_with_own_reads(const std::set<std::string>& keys, Evidence& evidence) {
  if (!evidence.final_state) return;
  FinalState stored = std::exchange(*evidence.final_state, {});
  const Time healed = evidence.faults.empty() ? Time::min() : evidence.timeline.heal;
  for (const auto& [name, operations] : by_key(evidence.operations, evidence.keyspace)) {
    const std::string key(name);
    if (!keys.contains(key) || (evidence.has_versions && stored.contains(key))) {
      evidence.final_state->insert(stored.extract(key));
      continue;
    }
    const Model model = model_of(operations);
    if (model == Model::lock || model == Model::expiring || model == Model::queue || model == Model::none) continue;
    if (const Operation* read = find_own_final_read(operations, healed)) {
      if (read->value) (*evidence.final_state)[key] = {Held(read->value, read->version)};
    } else if (std::ranges::any_of(operations, [](const Operation* op) {
                 return is_done_write(*op) || (is_answered(*op) && op->value);
               })) {
      evidence.unread_keys.push_back(key);
    }
  }
  std::ranges::sort(evidence.unread_keys);
}

}  // namespace rift::chaos::check
