#include "history/ranges.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "history/record.h"

namespace rift::history {
namespace {

constexpr std::size_t deletes_max = 1'000'000;

bool is_deleted_range(const Operation& op) {
  return op.kind == Kind::other && op.value == Value(deleted_range) && op.outcome != Outcome::not_done;
}

// Without the number of deleted keys, the operation may be one step of several, or cover only one
// partition.
bool is_complete_range(const Operation& op) {
  return is_deleted_range(op) && op.outcome == Outcome::done && op.has_seen;
}

// Undoes recorded_key().
std::string bytes_of(std::string_view name) {
  if (!name.starts_with(hex_prefix) || name.size() % 2 != 0) return std::string(name);
  std::string bytes;
  for (std::size_t at = hex_prefix.size(); at < name.size(); at += 2) {
    unsigned char byte = 0;
    if (std::from_chars(&name[at], &name[at] + 2, byte, 16).ptr != &name[at] + 2) return std::string(name);
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

struct KnownKey {
  std::string_view name;  // as recorded
  // A register or a counter. A range delete skips a lock, for example.
  bool is_plain = true;
};
// By keyspace, and by the bytes of the key.
using KnownKeys = std::map<std::string_view, std::map<std::string, KnownKey>>;

KnownKeys keys_in(const History& history) {
  KnownKeys keys;
  for (const Operation& op : history.operations) {
    if (op.kind == Kind::other) continue;
    KnownKey& key = keys[op.keyspace].try_emplace(bytes_of(op.key), KnownKey{.name = op.key}).first->second;
    key.is_plain &= op.kind == Kind::read || op.kind == Kind::write || op.kind == Kind::cas || op.kind == Kind::erase ||
                    op.kind == Kind::increment;
  }
  return keys;
}

void make_unknown(Operation& op) {
  op.outcome = Outcome::unknown;
  op.complete = Time::max();
  op.completion_index = 0;
}

Operation part_of(const Operation& range, const KnownKey& key) {
  Operation one = range;
  one.kind = Kind::erase;
  one.key = key.name;
  one.value = one.seen = std::nullopt;
  one.has_seen = false;
  one.expected = Text(deleted_range);
  one.version = Text();
  one.revision = 0;
  if (!is_complete_range(range) || !key.is_plain) make_unknown(one);
  return one;
}

Result<std::vector<Operation>> parts_of_ranges(const History& history) {
  std::vector<Operation> deletes;
  if (std::ranges::none_of(history.operations, is_deleted_range)) return deletes;
  KnownKeys keys = keys_in(history);
  for (const Operation& range : history.operations) {
    if (!is_deleted_range(range)) continue;
    const auto& all = keys[range.keyspace];
    const bool has_end = range.expected && !range.expected->empty();
    for (auto key = all.lower_bound(std::string(range.key.view())); key != all.end(); ++key) {
      if (has_end && key->first >= range.expected->view()) break;
      if (deletes.size() == deletes_max)
        return fail(Code::too_large, "the range deletes in this history cover too many keys to check");
      Operation one = part_of(range, key->second);
      one.process = ~deletes.size();  // one operation each
      deletes.push_back(std::move(one));
    }
  }
  return deletes;
}

// A range delete does not name its tombstones, and it keeps those that exist. So on the keys of
// `deletes`, a version no longer tells which delete an answer has seen.
void forget_tombstone_versions(History& history, const std::vector<Operation>& deletes) {
  std::set<std::pair<std::string_view, std::string_view>> keys;
  for (const Operation& one : deletes) {
    if (one.outcome == Outcome::done) keys.emplace(one.keyspace, one.key);
  }
  for (Operation& op : history.operations) {
    const bool shows_absence = op.kind == Kind::read ? !op.value : op.has_seen && !op.seen;
    if ((op.kind == Kind::erase || shows_absence) && keys.contains({op.keyspace, op.key})) op.version = Text();
  }
}

}  // namespace

bool is_part_of_range(const Operation& op) {
  return op.kind == Kind::erase && op.expected && op.expected->view() == deleted_range;
}

Result<std::vector<Operation>> deletes_of_ranges(const History& history) {
  std::vector<Operation> deletes = TRY(parts_of_ranges(history));
  std::ranges::for_each(deletes, make_unknown);
  return deletes;
}

Result<void> expand_ranges(History& history) {
  std::vector<Operation> deletes = TRY(parts_of_ranges(history));
  if (deletes.empty()) return {};
  forget_tombstone_versions(history, deletes);
  std::ranges::move(deletes, std::back_inserter(history.operations));
  std::ranges::stable_sort(history.operations, {}, &Operation::index);
  return {};
}

}  // namespace rift::history
