#include "cp/repair/state_scan.h"

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "base/limits.h"
#include "base/quoted_key.h"
#include "cp/storage/large_values.h"
#include "replica/decode_record.h"
#include "rows/page.h"
#include "wire/keys.h"
#include "wire/two_phase.h"

namespace rift::cp {
namespace {

constexpr std::size_t checked_keys_max = 1024;
constexpr std::size_t checked_bytes_max = 256 * limits::kibi;

// The keys of one kind of record agree in partition, generation and tag.
bool is_kind_of(const std::string& key, const std::string& example) {
  constexpr std::size_t kind_bytes = 9;
  return key.compare(0, kind_bytes, example, 0, kind_bytes) == 0;
}

bool is_value_key(Space space, const std::string& key) {
  return is_kind_of(key, wire::cp_data_key(space.partition, space.generation, ""));
}

bool is_tree_key(Space space, const std::string& key) {
  return is_kind_of(key, wire::cp_page_key(space.partition, space.generation, "")) ||
         is_kind_of(key, wire::cp_garbage_key(space.partition, space.generation, 0));
}

Result<void> check_row(Space space, env::KeyValue& row, Turn& turn) {
  return decode_record(turn, env::Table::state_cp, row.key, row.value, [&](const Bytes& value) -> Result<void> {
    const Bytes whole = TRY(whole_record(row.key, value, turn));
    return check_record(space, row.key, whole);
  });
}

Result<void> check_subtrees(Space space, std::uint64_t tree, const rows::Page& parent, Turn& turn) {
  for (const rows::Link& link : parent.links) {
    const std::string key = wire::cp_page_key(space.partition, space.generation, rows::page_name(tree, link.id));
    auto stored = TRY(turn.get(env::Table::state_cp, key));
    if (!stored || xxh3_64(*stored) != link.hash) stored = TRY(turn.reread(env::Table::state_cp, key));
    if (!stored || xxh3_64(*stored) != link.hash) return fail(Code::corruption, "a page is missing or corrupt");
    const rows::Page page = TRY(rows::decode_page(*stored));
    TRY(check_subtrees(space, tree, page, turn));
  }
  return {};
}

Result<void> check_row_and_pages(Space space, env::KeyValue& row, Turn& turn) {
  TRY(check_row(space, row, turn));
  if (!is_value_key(space, row.key)) return {};
  const wire::CpValue value = TRY(decode_row(row.value));
  if (value.rows.empty()) return {};
  const rows::Head head = TRY(rows::decode_head(value.rows));
  return check_subtrees(space, head.tree, head.root, turn);
}

// The garbage may lead to a page that is gone. Its other pages stay on the disk.
Result<void> forget_garbage(Space space, Turn& turn) {
  const std::string key = wire::cp_applied_key(space.partition, space.generation);
  auto applied = TRY(read_record(turn, env::Table::state_cp, key, wire::decode_applied));
  if (!applied) return {};
  applied->garbage = 0;
  turn.put(env::Table::state_cp, key, wire::encode(*applied));
  return {};
}

// The large values of a record that is set aside stay where they are. But the sweep of a sound
// history record would erase those of lost keys, so it is copied with them.
Result<void> keep_values_of_lost_keys(Space space, const env::KeyValue& row, const std::set<std::string>& lost,
                                      Turn& turn) {
  if (lost.empty() || !wire::is_cp_history_key(row.key) || !wire::is_split(row.value)) return {};
  const Bytes whole = TRY(whole_record(row.key, row.value, turn));
  const wire::HistoryRecord record = TRY(wire::decode_history(whole));
  if (std::ranges::any_of(record.events, [&](const auto& event) { return lost.contains(event.key.to_string()); }))
    turn.put(env::Table::meta, wire::partition_meta_key(space.partition, "aside/" + row.key), whole);
  return {};
}

// Values sort before the expiry index and the history, so `lost` is complete when their rows come.
Result<void> set_aside_if_unreadable(Space space, env::KeyValue& row, std::set<std::string>& lost, Turn& turn) {
  if (wire::is_cp_expiry_key(row.key)) {
    const auto expiry = wire::parse_cp_expiry_key(row.key);
    if (!expiry || lost.contains(std::string(expiry->user_key))) turn.erase(env::Table::state_cp, row.key);
    return {};
  }
  auto checked = check_row_and_pages(space, row, turn);
  if (checked) return keep_values_of_lost_keys(space, row, lost, turn);
  if (checked.error().code != Code::corruption) return checked;
  const auto key = wire::parse_cp_data_key(row.key);
  if (key) lost.emplace(*key);
  LOG_ERROR(turn.log(), "cp.record_given_up", "partition={} key={}: {}", space.partition.value(),
            key ? quoted_key(*key) : "none", checked.error().detail);
  turn.put(env::Table::meta, wire::partition_meta_key(space.partition, "aside/" + row.key), row.value);
  turn.erase(env::Table::state_cp, row.key);
  return is_tree_key(space, row.key) ? forget_garbage(space, turn) : Result<void>();
}

}  // namespace

Result<void> check_record(Space space, const std::string& key, const Bytes& value) {
  if (is_value_key(space, key)) {
    const wire::CpValue decoded = TRY(wire::decode_cp_value(value));
    if (!decoded.rows.empty()) TRY(rows::decode_head(decoded.rows));
  } else if (wire::is_cp_history_key(key)) {
    TRY(wire::decode_history(value));
  } else if (is_kind_of(key, wire::cp_dedup_range(space.partition, space.generation).first)) {
    TRY(wire::decode_dedup_row(value));
  } else if (is_kind_of(key, wire::cp_page_key(space.partition, space.generation, ""))) {
    TRY(rows::decode_page(value));
  } else if (is_tree_key(space, key)) {
    TRY(rows::decode_garbage(value));
  } else if (is_kind_of(key, wire::cp_txn_key(space.partition, space.generation, 0)) ||
             is_kind_of(key, wire::cp_txn_commit_key(space.partition, space.generation, 0))) {
    TRY(wire::decode_txn_record(value));
  } else if (is_kind_of(key, wire::cp_abort_floor_key(space.partition, space.generation, {}))) {
    TRY(wire::decode_u64(value));
  }
  return {};
}

Result<std::optional<std::string>> check_state_page(Space space, const std::string& from, Turn& turn) {
  env::Range rest = wire::cp_record_range(space.partition, space.generation);
  rest.first = std::max(rest.first, from);
  auto page = TRY(turn.scan(env::Table::state_cp, rest, checked_keys_max, checked_bytes_max));
  std::uint64_t bytes = 0;
  for (env::KeyValue& row : page) {
    if (bytes > checked_bytes_max) return std::optional(row.key);
    TRY(check_row_and_pages(space, row, turn));
    bytes += parts_of(row.value).value_or(wire::SplitRecord()).whole_bytes;
  }
  return page.empty() ? std::nullopt : std::optional(page.back().key + '\0');
}

Result<std::set<std::string>> set_unreadable_aside(Space space, Turn& turn) {
  std::set<std::string> lost;
  for (env::Range rest = wire::cp_record_range(space.partition, space.generation);;) {
    auto page = TRY(turn.scan(env::Table::state_cp, rest, checked_keys_max, checked_bytes_max));
    if (page.empty()) return lost;
    for (env::KeyValue& row : page) TRY(set_aside_if_unreadable(space, row, lost, turn));
    rest.first = page.back().key + '\0';
  }
}

}  // namespace rift::cp
