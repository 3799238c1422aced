// Row trees, and the records that the storage engine keeps for itself.
#include <map>

#include "base/assert.h"
#include "base/coding.h"
#include "base/hash.h"
#include "engine/garbage.h"
#include "engine/journal.h"
#include "engine/settings.h"
#include "engine/sync_record.h"
#include "rows/stored_pages.h"
#include "tests/fuzz/support.h"

namespace rift::fuzz {
namespace {

// A number has several encodings, so only the second encoding must equal the first.
bool has_stable_encoding(const Bytes& stored, const auto& decode) {
  const auto decoded = decode(stored);
  if (!decoded) return false;
  const Bytes encoded = rows::encode(*decoded);
  const auto again = decode(encoded);
  ASSERT(again && rows::encode(*again) == encoded);
  return true;
}

bool row_pages(ByteView bytes) {
  const Bytes stored(bytes);
  return any({has_stable_encoding(stored, rows::decode_page), has_stable_encoding(stored, rows::decode_head),
              has_stable_encoding(stored, rows::decode_garbage)});
}

Seeds row_page_seeds() {
  const rows::Page leaf{.rows = {{.name = "field", .value = "value"}, {}}};
  const rows::Page inner{.height = 2, .links = {{.first = "field", .count = 300, .id = 1, .hash = UINT64_MAX}}};
  return {rows::encode(leaf).to_string(), rows::encode(inner).to_string(),
          rows::encode(rows::Head{.tree = 1, .last_page = 2, .root = inner}).to_string(),
          rows::encode(rows::children_of(1, inner)).to_string()};
}

// Returns false if the splice reaches beyond the end.
bool splice_into(std::vector<rows::Row>& model, const rows::Splice& splice) {
  if (splice.position > model.size() || splice.erased > model.size() - splice.position) return false;
  const auto first = model.begin() + static_cast<std::ptrdiff_t>(splice.position);
  model.insert(model.erase(first, first + static_cast<std::ptrdiff_t>(splice.erased)), splice.rows.begin(),
               splice.rows.end());
  return true;
}

// Replicas apply a client's splices after the commit. The stored tree must behave like a vector.
bool row_splices(ByteView bytes) {
  auto splices = rows::decode_splices(Bytes(bytes));
  if (!splices) return false;
  // Long names give the tree several levels, which no short input could do.
  const rows::Row wide{.name = std::string(rows::name_bytes_max, 'n')};
  splices->insert(splices->begin(), rows::Splice{.rows = std::vector(24, wide)});
  std::map<std::string, Bytes> disk;
  std::vector<rows::Row> model;
  Bytes head = rows::encode(rows::Head{.tree = 1});
  for (const rows::Splice& splice : *splices) {
    rows::StoredPages pages([&](const std::string& name) { return std::optional(disk.at(name)); }, SIZE_MAX);
    rows::Tree tree = pages.open(head.empty() ? rows::Head{.tree = 1} : rows::decode_head(head).value());
    const bool fits = splice_into(model, splice);
    ASSERT(tree.apply(splice).has_value() == fits);
    if (!fits) return false;
    std::vector<rows::Row> found;
    ASSERT(tree.read(0, tree.size(), found) && found == model);
    const rows::Tree::Saved saved = tree.save();
    for (const auto& [id, page] : saved.pages) disk[rows::page_name(1, id)] = page;
    head = saved.head;
  }
  return true;
}

Seeds row_splice_seeds() {
  Seeds seeds;
  for (const std::uint64_t erased : {0U, 7U, 24U}) {
    std::string& seed = seeds.emplace_back();
    rows::append({.position = 24 - erased, .erased = erased, .rows = {{.name = "field", .value = "value"}}}, seed);
    rows::append({.erased = 1}, seed);
  }
  return seeds;
}

// The second replay meets the rows of the first.
bool journal_records(ByteView bytes) {
  engine::Journal journal(std::size_t{4096});
  const bool is_sound = journal.replay(bytes).has_value();
  ASSERT(journal.replay(bytes).has_value() == is_sound);
  return is_sound;
}

// Each seed adds one kind of change (engine/journal.cc).
Seeds journal_seeds() {
  Seeds seeds;
  std::string record;
  for (std::uint32_t kind = 0; kind < 5; ++kind) {
    put_u32(record, kind << 24 | 4);
    put_u32(record, 5);
    seeds.push_back(record += "key" + std::to_string(kind % 2) + "value");
  }
  return seeds;
}

bool garbage_lists(ByteView bytes) {
  const auto garbage = engine::Garbage::decode(bytes);
  ASSERT(!garbage || engine::Garbage::decode(garbage->encode()));
  return garbage.has_value();
}

Seeds garbage_list_seeds() {
  engine::Garbage garbage;
  garbage.add({.table = env::Table::state_ap, .keys = {"a", std::string(70, 'z')}, .bytes = 5});
  garbage.add({.table = env::Table::log, .is_erased_range = true, .keys = {"first", "last"}});
  return {garbage.encode()};
}

bool sync_records(ByteView bytes) {
  const auto marker = engine::decode_marker(bytes);
  ASSERT(!marker || engine::encode(*marker) == bytes);
  std::string slot(bytes);
  put_u32(slot, crc32c(bytes));
  return any({marker.has_value(), engine::SyncRecord::read(file_with(slot)).has_value()});
}

Seeds sync_record_seeds() { return {std::string(16, '\1'), std::string("RW\0\1", 4) + std::string(40, '\1')}; }

}  // namespace

std::vector<Target> storage_targets() {
  return {{"pages", row_pages, row_page_seeds},
          {"splices", row_splices, row_splice_seeds},
          {"journal", journal_records, journal_seeds},
          {"garbage", garbage_lists, garbage_list_seeds},
          {"sync_records", sync_records, sync_record_seeds}};
}

}  // namespace rift::fuzz
