#include "ap/hints/hint_targets.h"

#include "base/coding.h"
#include "base/limits.h"
#include "wire/keys.h"

namespace rift::ap {

Result<std::set<NodeId>> HintTargets::of(Turn& turn, PartitionId partition) {
  if (!has_looked_) TRY(look(turn));
  has_looked_ = true;
  const auto found = found_.find(partition);
  return found == found_.end() ? std::set<NodeId>() : found->second;
}

// Rows are ordered by target, then by partition, so one row per pair is enough.
Result<void> HintTargets::look(Turn& turn) {
  env::Range rest{.first = wire::hint_range(NodeId(1)).first, .last = {}};
  while (true) {
    const auto next = TRY(turn.scan(env::Table::hint, rest, 1, 1));
    if (next.empty()) break;
    KeyReader key(next.front().key);
    const NodeId target(TRY(key.u32()));
    const PartitionId partition(TRY(key.u32()));
    found_[partition].insert(target);
    rest.first = wire::hint_range(target, partition).last;
    if (rest.first.empty()) break;
  }
  env::Range marks = wire::bulk_hint_range();
  while (true) {
    const auto page = TRY(turn.scan(env::Table::hint, marks, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return {};
    for (const auto& [disk_key, value] : page) {
      const auto mark = TRY(wire::parse_bulk_hint_key(disk_key));
      found_[mark.partition].insert(mark.target);
    }
    marks.first = page.back().key + '\0';
  }
}

}  // namespace rift::ap
