// Space: which records of the store belong to one cp replica: its partition and its two current
// generations. A plain value, used by every part of this folder, on the shard's thread.
#pragma once

#include <optional>

#include "base/ids.h"
#include "env/storage.h"
#include "replica/turn.h"
#include "wire/records.h"

namespace rift::cp {

struct Space {
  PartitionId partition{};
  Generation generation{1};  // of the state; a snapshot is written into the next one
  Generation group{1};       // of the log; each quorum recovery starts the next one

  friend bool operator==(const Space&, const Space&) = default;
};

// Reads the current generations from the records in meta; each is 1 if it has none.
Result<Space> find_space(PartitionId partition, Turn& turn);
Result<Space> find_space(PartitionId partition, env::Reader& reader);
void put_generation(Space space, Turn& turn);
void put_group(Space space, Turn& turn);
constexpr Generation next_generation(Generation generation) { return Generation(generation.value() + 1); }
// No records are ever written under this generation: loading it gives an empty state.
constexpr std::uint32_t generation_max = ~std::uint32_t{0} - 1;

// Reads a key. Nothing: it was never written, or its tombstone has been compacted. A deleted key
// is a record with `deleted` set. Code::corruption: the record cannot be read.
Result<std::optional<wire::CpValue>> read_value(Space space, ByteView key, Turn& turn);

Version version_of(const wire::CpValue& value);

}  // namespace rift::cp
