#include "cp/apply/absence.h"

#include <algorithm>
#include <set>

#include "cp/read/scan.h"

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
    if (write.verb != Verb::del && write.verb != Verb::del_range) keys.insert(write.key);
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

// Core::unapplied lacks the entries of earlier leaders.
bool knows_unapplied(const Core& core) { return core.applier.applied().term == core.raft.term(); }

Result<std::set<Bytes>> unapplied_keys(const Core& core) {
  std::set<Bytes> written;
  for (const auto& [index, payload] : core.unapplied.entries()) {
    for (const wire::Command& command : TRY(wire::decode_commands(payload))) add_written_keys(command, written);
  }
  return written;
}

Result<void> move_range_start(Request& write, const std::set<Bytes>& written, Core& core, Turn& turn) {
  Bytes& end = write.operands.ensure().range_end;
  Results page;
  TRY(scan_page(core, write.key, {.range_end = end, .keys_max = 1, .keys_only = true}, page, turn));
  Bytes start = page.items.empty() ? page.next_key : page.items.front().key;
  const auto pending = write.key.empty() ? written.upper_bound(write.key) : written.lower_bound(write.key);
  if (pending != written.end() && (start.empty() || *pending < start)) start = *pending;
  // Nothing is left to delete. Any empty range will do.
  if (start.empty()) start = end = Bytes("-");
  write.key = std::move(start);
  return {};
}

}  // namespace

Result<void> decide_absences(std::span<Request> writes, const Core& core, Turn& turn) {
  const auto asks = [](const Request& write) {
    return write.verb == Verb::txn && std::ranges::any_of(write.operands->compares, is_absent_since);
  };
  if (std::ranges::none_of(writes, asks)) return {};
  std::set<Bytes> written = TRY(unapplied_keys(core));
  for (Request& write : writes) {
    for (Compare& compare : asks(write) ? write.operands->compares : std::span<Compare>()) {
      if (!is_absent_since(compare)) continue;
      const Revision since(std::exchange(compare.condition.version, 0));
      const auto stored = TRY(read_value(core.space, compare.key, turn));
      const bool counts_compaction = !std::exchange(compare.condition.value, {}).empty();
      const Revision floor = counts_compaction ? core.applier.applied().compacted : Revision();
      const Revision changed = stored ? stored->modify_revision : floor;
      if (!knows_unapplied(core) || written.contains(compare.key) || changed >= since) compare.condition = never_true();
    }
    add_written_keys(write, written);
  }
  return {};
}

Result<void> skip_deleted_keys(std::span<Request> writes, Core& core, Turn& turn) {
  if (std::ranges::count(writes, Verb::del_range, &Request::verb) == 0 || !knows_unapplied(core)) return {};
  std::set<Bytes> written = TRY(unapplied_keys(core));
  for (Request& write : writes) {
    if (write.verb == Verb::del_range) TRY(move_range_start(write, written, core, turn));
    add_written_keys(write, written);
  }
  return {};
}

}  // namespace rift::cp
