// Decodes stored records. A cache or a read path can return wrong bytes for a sound record, on all
// replicas at once. So a record counts as corrupt only if a second read, from the disk, fails too.
#pragma once

#include <type_traits>

#include "replica/turn.h"

namespace rift {

template <class Decode>
using DecodedBy = typename std::invoke_result_t<Decode, const Bytes&>::value_type;

// `value` was read under `key`. If it does not decode, it is replaced by what the disk holds.
template <class Decode>
Result<DecodedBy<Decode>> decode_record(Turn& turn, env::Table table, ByteView key, Bytes& value, Decode decode) {
  auto decoded = decode(value);
  if (decoded) return decoded;
  auto again = TRY(turn.reread(table, key));
  if (!again || *again == value) return decoded;
  MARK(turn.recorder(), "replica.misread");
  LOG_WARN(turn.log(), "replica.misread", "{}; a second read of the record returned other bytes",
           decoded.error().detail);
  value = std::move(*again);
  return decode(value);
}

// Returns nothing for an absent key.
template <class Decode>
Result<std::optional<DecodedBy<Decode>>> read_record(Turn& turn, env::Table table, ByteView key, Decode decode) {
  auto stored = turn.get(table, key);
  if (!stored && stored.error().code == Code::corruption) stored = turn.reread(table, key);
  if (!stored) return Failed(stored.error());
  if (!*stored) return std::optional<DecodedBy<Decode>>();
  return std::optional(TRY(decode_record(turn, table, key, **stored, decode)));
}

}  // namespace rift
