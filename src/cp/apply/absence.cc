#include "cp/apply/absence.h"

#include <algorithm>
#include <set>

namespace rift::cp {
namespace {

Condition never_true() { return {.kind = Condition::Kind::version, .version = 0, .value = {}}; }

bool is_absent_since(const Compare& compare) {
  return compare.condition.kind == Condition::Kind::absent && compare.condition.version != 0;
}

// Takes a Request or a wire::Command. A txn that must fail does not count: otherwise two clients
// could make each other fail for ever.
void add_written_keys(const auto& write, std::set<Bytes>& keys) {
  if (write.verb != Verb::txn) {
    if (write.verb != Verb::del) keys.insert(write.key);
    return;
  }
  const Operands& txn = *write.operands;
  const bool fails = std::ranges::count(txn.compares, never_true(), &Compare::condition) > 0;
  for (const auto* steps : {&txn.then_steps, &txn.else_steps}) {
    if (fails && steps == &txn.then_steps) continue;
    for (const Step& step : *steps) {
      if (step.verb == Verb::put || step.verb == Verb::increment) keys.insert(step.key);
    }
  }
}

}  // namespace

Result<void> decide_absences(std::span<Request> writes, const Core& core, Turn& turn) {
  const auto asks = [](const Request& write) {
    return write.verb == Verb::txn && std::ranges::any_of(write.operands->compares, is_absent_since);
  };
  if (std::ranges::none_of(writes, asks)) return {};
  // Core::unapplied lacks the entries of earlier leaders.
  const bool knows_log = core.applier.applied().term == core.raft.term();
  std::set<Bytes> written;
  for (const auto& [index, payload] : core.unapplied.entries()) {
    for (const wire::Command& command : TRY(wire::decode_commands(payload))) add_written_keys(command, written);
  }
  for (Request& write : writes) {
    for (Compare& compare : asks(write) ? write.operands->compares : std::span<Compare>()) {
      if (!is_absent_since(compare)) continue;
      const Revision since(std::exchange(compare.condition.version, 0));
      const auto stored = TRY(read_value(core.space, compare.key, turn));
      if (!knows_log || written.contains(compare.key) || (stored && stored->modify_revision >= since))
        compare.condition = never_true();
    }
    add_written_keys(write, written);
  }
  return {};
}

}  // namespace rift::cp
