// Bulk requests (Operands::is_bulk) serve the Redis port on cp. They reach the rows of a key
// (rows/tree.h), and only their size limits the number of keys.
//
// A bulk multi_get returns each key with its TTL and the head of its rows. A step with `rows`
// returns the page of that name instead. The answer holds as many of the first items as fit.
//
// A bulk txn has only then_steps, in ascending order of their keys, and returns no items. It fails
// if the key of a step with `is_checked` has changed after Operands::revision. A get does nothing
// else. A del writes a tombstone even for an absent key. A put starts with the rows that the key
// `rows_of` had, which the txn must write too, and applies the splices in `rows` to them.
#pragma once

#include "kv/request.h"

namespace rift {

// What a step counts towards limits::bulk_bytes_max; at least its encoded size.
std::size_t bulk_size(const Step& step);
// Checks Operands::is_bulk and Operands::rows. Replicas call it too, so its rules must not change.
Result<void> validate_bulk(Verb verb, ByteView value, const Operands& operands);
// True if a node before protocol version 7 cannot execute the request.
bool needs_bulk_protocol(const Request& request);

}  // namespace rift
