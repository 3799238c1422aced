#include "engine/garbage.h"

#include <algorithm>
#include <array>

#include "base/coding.h"
#include "engine/blobs.h"

namespace rift::engine {
namespace {

// Further deletes share one span per table.
constexpr std::size_t garbage_spans_max = 16'384;
constexpr std::size_t span_key_bytes_max = 64;
constexpr std::size_t partition_prefix_bytes = 4;
// A deleted row counts this much beside its value, because it also slows scans.
constexpr std::uint64_t deleted_row_bytes = 128;
// One sample stands for at most a sixteenth of the rows before it.
constexpr std::uint64_t samples_min = 16;
constexpr std::uint64_t rows_per_sample_max = 127;
// RocksDB would soon rewrite the top levels anyway, if writes went on.
constexpr std::uint64_t top_per_freed_max = 4 * rewritten_per_freed_max;

Result<std::string> take_span_key(KeyReader& reader) {
  const std::size_t size = TRY(reader.u32());
  const ByteView rest = reader.rest();
  if (size > rest.size()) return fail(Code::corruption, "a key is truncated");
  reader = KeyReader(rest.substr(size));
  return std::string(rest.substr(0, size));
}

}  // namespace

GarbageSpan& Garbage::cover(env::Table table, bool is_erased_range, ByteView first, ByteView last) {
  const bool is_state = table == env::Table::state_cp || table == env::Table::state_ap;
  const std::string kind{static_cast<char>(table), static_cast<char>(is_erased_range)};
  std::string id = kind;
  id.append(first.substr(0, is_state ? key_prefix_bytes : partition_prefix_bytes));
  if (spans_.size() >= garbage_spans_max && !spans_.contains(id)) id = kind;
  const auto [found, is_new] = spans_.try_emplace(id);
  GarbageSpan& span = found->second;
  span.table = table;
  span.is_erased_range = is_erased_range;
  if (is_new || first < span.keys.first) span.keys.first = first.substr(0, span_key_bytes_max);
  if (last > span.keys.last) {
    span.keys.last = last.substr(0, span_key_bytes_max);
    if (last.size() > span_key_bytes_max) span.keys.last.push_back('\xff');
  }
  return span;
}

bool Garbage::note(const env::WriteBatch& batch, const ValueBytes& value_bytes) {
  bool deletes = false;
  for (std::size_t i = 0; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    if (entry.kind == env::WriteBatch::Kind::put && !entry.is_tombstone) continue;
    deletes = true;
    if (entry.kind == env::WriteBatch::Kind::erase_range) {
      if (entry.key < entry.value) cover(entry.table, /*is_erased_range=*/true, entry.key, entry.value);
      continue;
    }
    GarbageSpan& span = cover(entry.table, /*is_erased_range=*/false, entry.key, entry.key);
    span.bytes += deleted_row_bytes + entry.key.size();
    const std::uint64_t unsampled = ++span.rows - span.sampled_rows;
    if (unsampled < std::min(span.rows / samples_min, rows_per_sample_max)) continue;
    span.bytes += unsampled * value_bytes(entry.table, entry.key);
    span.sampled_rows = span.rows;
  }
  return deletes;
}

void Garbage::add(const GarbageSpan& span) {
  cover(span.table, span.is_erased_range, span.keys.first, span.keys.last).bytes += span.bytes;
}

std::vector<GarbageSpan> Garbage::take(const std::vector<std::string>& ids) {
  std::vector<GarbageSpan> taken;
  for (const std::string& id : ids) {
    if (auto span = spans_.extract(id)) taken.push_back(std::move(span.mapped()));
  }
  return taken;
}

Garbage::Choice Garbage::choose(const Terms& terms) const {
  std::map<env::Table, Choice> tables;
  for (const auto& [id, span] : spans_) {
    const StoredBytes stored = terms.measure(span);
    const std::uint64_t bytes = span.is_erased_range ? stored.rows + stored.blobs : span.bytes;
    if (bytes < stored.rows / rewritten_per_freed_max) continue;
    Choice& choice = tables[span.table];
    choice.ids.push_back(id);
    choice.bytes += bytes;
    if (span.is_erased_range && span.table != env::Table::log) choice.dropped_bytes += bytes;
  }
  Choice all;
  for (const auto& [table, choice] : tables) {
    if (choice.bytes < terms.top_bytes(table) / top_per_freed_max) continue;
    all.ids.insert(all.ids.end(), choice.ids.begin(), choice.ids.end());
    all.bytes += choice.bytes;
    all.dropped_bytes += choice.dropped_bytes;
  }
  return all;
}

std::string Garbage::encode() const {
  std::string out;
  for (const auto& [id, span] : spans_) {
    put_u32(out, 2 * static_cast<std::uint32_t>(span.table) + (span.is_erased_range ? 1 : 0));
    put_u64(out, span.bytes);
    for (const std::string* key : {&span.keys.first, &span.keys.last}) {
      put_u32(out, static_cast<std::uint32_t>(key->size()));
      out += *key;
    }
  }
  return out;
}

Result<Garbage> Garbage::decode(ByteView bytes) {
  Garbage garbage;
  for (KeyReader reader(bytes); !reader.rest().empty();) {
    const std::uint32_t kind = TRY(reader.u32());
    if (kind / 2 >= env::table_count) return fail(Code::corruption, "a table is unknown");
    GarbageSpan span{.table = static_cast<env::Table>(kind / 2), .is_erased_range = kind % 2 == 1};
    span.bytes = TRY(reader.u64());
    span.keys.first = TRY(take_span_key(reader));
    span.keys.last = TRY(take_span_key(reader));
    if (span.keys.last < span.keys.first) return fail(Code::corruption, "a range ends before it begins");
    garbage.add(span);
  }
  return garbage;
}

}  // namespace rift::engine
