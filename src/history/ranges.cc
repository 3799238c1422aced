#include "history/ranges.h"

#include <charconv>
#include <map>

#include "history/record.h"

namespace rift::history {
namespace {

constexpr std::size_t deletes_max = 1'000'000;

bool is_deleted_range(const Operation& op) {
  return op.kind == Kind::other && op.value == Value(deleted_range) && op.outcome != Outcome::not_done;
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

}  // namespace

Result<std::vector<Operation>> deletes_of_ranges(const History& history) {
  // By keyspace and by their bytes: the names under which the keys are recorded.
  std::map<std::string_view, std::map<std::string, std::string_view>> keys;
  std::vector<const Operation*> ranges;
  for (const Operation& op : history.operations) {
    if (is_deleted_range(op)) ranges.push_back(&op);
  }
  if (ranges.empty()) return std::vector<Operation>();
  for (const Operation& op : history.operations) {
    if (op.kind != Kind::other) keys[op.keyspace].try_emplace(bytes_of(op.key), op.key);
  }
  std::vector<Operation> deletes;
  for (const Operation* range : ranges) {
    const auto& all = keys[range->keyspace];
    const bool has_end = range->expected && !range->expected->empty();
    for (auto key = all.lower_bound(std::string(range->key.view())); key != all.end(); ++key) {
      if (has_end && key->first >= range->expected->view()) break;
      if (deletes.size() == deletes_max)
        return fail(Code::too_large, "the range deletes in this history cover too many keys to check");
      Operation one = *range;
      one.kind = Kind::erase;
      one.key = key->second;
      one.value = one.expected = std::nullopt;
      one.process = ~deletes.size();  // one operation each
      one.outcome = Outcome::unknown;
      one.complete = Time::max();
      one.completion_index = 0;
      deletes.push_back(std::move(one));
    }
  }
  return deletes;
}

}  // namespace rift::history
