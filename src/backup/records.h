// Streams of the records of one partition. Every stream is sorted as the store is: in cp by key, in
// ap by the upper half of the key's hash first. So streams are merged and compared in one pass.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "kv/dump.h"

namespace rift::backup {

using Record = DumpRecord;

// Each call returns the next record, or nothing after the last one.
using Records = std::function<Result<std::optional<Record>>()>;

// Gets the records of one key, one slot for each stream. Returns the record for the merged stream,
// or nothing to leave the key out.
using Choose = std::function<Result<std::optional<Record>>(std::span<std::optional<Record>>)>;
// Code::corruption if a stream is not sorted.
Records merge(Mode mode, std::vector<Records> streams, Choose choose);

// The state after each stream was applied to the one before. It has no deleted keys.
Records overlay(Mode mode, std::vector<Records> layers);
// The layer that turns `before` into `after`.
Records difference(Mode mode, Records before, Records after);

// The one value of a record, or its siblings or elements.
std::span<const Bytes> values_of(const Record& record);
// A key with rows has one record for each part of them. True for all but the first.
bool continues_key(const Record& record);

// Sums up a state, whatever the order of its keys. The hash leaves out keys with a time to live,
// because they may end before it is compared.
struct Digest {
  std::uint64_t keys = 0;
  std::uint64_t hash = 0;
  void add(const Record& record);
  friend bool operator==(const Digest&, const Digest&) = default;
};

// Calls `take` with each record. It returns a Result<void>.
template <class Take>
Result<void> for_each(const Records& records, const Take& take) {
  while (true) {
    std::optional<Record> record = TRY(records());
    if (!record) return {};
    TRY(take(*record));
  }
}

}  // namespace rift::backup
