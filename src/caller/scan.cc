#include "caller/scan.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/text.h"

namespace rift::caller {

namespace {

// The version in "version.partition.key", with the key in hexadecimal.
constexpr std::string_view cursor_format = "1";

}  // namespace

Result<Scan::Position> Scan::parse_cursor(const std::string& text, const topology::Keyspace& keyspace) {
  const std::size_t first = text.find('.');
  const std::size_t second = first == std::string::npos ? first : text.find('.', first + 1);
  std::uint32_t partition = 0;
  if (second != std::string::npos && text.substr(0, first) == cursor_format) {
    const char* const end = text.data() + second;
    const auto [stopped, error] = std::from_chars(text.data() + first + 1, end, partition);
    const auto key = from_hex(std::string_view(text).substr(second + 1));
    const auto is_meant = [&](const topology::Partition& p) { return p.id.value() == partition; };
    if (error == std::errc() && stopped == end && key && key->size() <= limits::key_bytes_max) {
      if (std::any_of(keyspace.partitions.begin(), keyspace.partitions.end(), is_meant))
        return Position{.partition = PartitionId(partition), .key = Bytes(*key)};
      return fail(Code::invalid,
                  fmt::format("the cursor is no longer valid because keyspace {} was dropped and created again; "
                              "restart the scan",
                              keyspace.name));
    }
  }
  return fail(Code::invalid, "invalid scan cursor; pass the cursor returned with the previous page");
}

Result<Scan> Scan::create(ScanRange range, const topology::Keyspace& keyspace) {
  if (range.cursor.empty()) return Scan(std::move(range), keyspace);
  if (keyspace.mode == Mode::cp)
    return fail(Code::invalid, keyspace.name + " is a cp keyspace: continue the scan from a key, not from a cursor");
  Position from = TRY(parse_cursor(range.cursor, keyspace));
  return Scan(std::move(range), keyspace, from);
}

Scan::Scan(ScanRange range, const topology::Keyspace& keyspace, const Position& from)
    : range_(std::move(range)), by_hash_(keyspace.mode == Mode::ap) {
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.id < from.partition) continue;
    Cursor& cursor = cursors_[partition.id];
    if (!by_hash_) cursor.next = range_.first;
    if (partition.id == from.partition) cursor.next = from.key;
  }
}

std::string Scan::cursor() const {
  for (const auto& [partition, cursor] : cursors_) {
    if (cursor.is_over()) continue;
    return fmt::format("{}.{}.{}", cursor_format, partition.value(), to_hex(cursor.position().view()));
  }
  return {};
}

Bytes Scan::next_key() const {
  std::optional<Bytes> least;
  for (const auto& [partition, cursor] : cursors_) {
    if (!cursor.is_over() && (!least || cursor.position().view() < least->view())) least = cursor.position();
  }
  return least.value_or(Bytes());
}

std::vector<Operation> Scan::wanted() const {
  std::vector<Operation> operations;
  for (const auto& [partition, cursor] : cursors_) {
    if (by_hash_ && !cursor.items.empty()) break;  // partitions come one after the other
    if (cursor.has_ended || !cursor.items.empty()) continue;
    Operation operation{.keyspace = range_.keyspace,
                        .verb = Verb::scan,
                        .level = range_.level,
                        .key = by_hash_ ? range_.first : cursor.next,
                        .partition = partition,
                        .max_staleness = range_.max_staleness};
    Operands& operands = operation.operands.emplace();
    operands.range_end = range_.end;
    operands.keys_max = range_.keys_max;
    operands.keys_only = range_.keys_only;
    if (by_hash_) operands.cursor = cursor.next;
    operations.push_back(std::move(operation));
    if (by_hash_) break;
  }
  return operations;
}

void Scan::take(PartitionId partition, Results results) {
  const auto it = cursors_.find(partition);
  ASSERT(it != cursors_.end());
  Cursor& cursor = it->second;
  cursor.has_ended = results.next_key.empty();
  cursor.next = std::move(results.next_key);
  cursor.revision = results.revision;
  std::move(results.items.begin(), results.items.end(), std::back_inserter(cursor.items));
}

std::vector<Item> Scan::page() {
  std::vector<Item> items;
  while (items.size() < range_.keys_max) {
    Cursor* least = nullptr;
    for (auto& [partition, cursor] : cursors_) {
      if (cursor.items.empty()) {
        if (!cursor.has_ended) return items;  // it may hold a smaller key
        continue;
      }
      if (by_hash_) {
        least = &cursor;
        break;
      }
      if (least == nullptr || cursor.items.front().key.view() < least->items.front().key.view()) least = &cursor;
    }
    if (least == nullptr) break;
    items.push_back(std::move(least->items.front()));
    least->items.pop_front();
  }
  return items;
}

bool Scan::is_over() const {
  return std::all_of(cursors_.begin(), cursors_.end(), [](const auto& pair) { return pair.second.is_over(); });
}

std::map<PartitionId, Revision> Scan::revisions() const {
  std::map<PartitionId, Revision> revisions;
  for (const auto& [partition, cursor] : cursors_) revisions[partition] = cursor.revision;
  return revisions;
}

}  // namespace rift::caller
