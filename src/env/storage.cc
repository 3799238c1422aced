#include "env/storage.h"

#include "base/assert.h"

namespace rift::env {

void WriteBatch::add(Table table, Kind kind, ByteView key, Bytes value) {
  bytes_ += key.size() + value.size();
  operations_.push_back(Operation{.table = table,
                                  .kind = kind,
                                  .is_tombstone = false,
                                  .key_offset = static_cast<std::uint32_t>(keys_.size()),
                                  .key_size = static_cast<std::uint32_t>(key.size()),
                                  .value = std::move(value)});
  keys_.append(key);
}

void WriteBatch::put(Table table, ByteView key, Bytes value) { add(table, Kind::put, key, std::move(value)); }
void WriteBatch::put_tombstone(Table table, ByteView key, Bytes record) {
  add(table, Kind::put, key, std::move(record));
  operations_.back().is_tombstone = true;
}
void WriteBatch::erase(Table table, ByteView key) { add(table, Kind::erase, key, Bytes()); }
void WriteBatch::erase_range(Table table, ByteView first, ByteView last) {
  add(table, Kind::erase_range, first, Bytes(last));
}

void WriteBatch::append(WriteBatch later) {
  for (Operation& operation : later.operations_) {
    operation.key_offset += static_cast<std::uint32_t>(keys_.size());
    operations_.push_back(std::move(operation));
  }
  keys_.append(later.keys_);
  bytes_ += later.bytes_;
}

void WriteBatch::truncate(Mark mark) {
  ASSERT(mark.operations <= operations_.size());
  while (operations_.size() > mark.operations) {
    const Operation& last = operations_.back();
    bytes_ -= last.key_size + last.value.size();
    keys_.resize(last.key_offset);
    operations_.pop_back();
  }
}

void WriteBatch::clear() {
  keys_.clear();
  operations_.clear();
  bytes_ = 0;
}

std::vector<Fetched> Reader::get_many(Table table, std::vector<std::string> keys) {
  std::vector<Fetched> fetched;
  for (std::string& key : keys) {
    if (auto value = get(table, key)) fetched.push_back({.key = std::move(key), .value = std::move(*value)});
  }
  return fetched;
}

}  // namespace rift::env
