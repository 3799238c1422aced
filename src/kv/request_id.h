// Request ids of the caller's choice. A cp write that is repeated with the same id and key takes
// effect once. Each id becomes a client of its own with a single operation, so the dedup window
// needs to know nothing about them.
#pragma once

#include "kv/request.h"

namespace rift {

constexpr std::size_t request_id_bytes_max = 256;

// The operation id for `request`, which must have its keys. All releases and all nodes must
// derive the same one. Errors: invalid, too_large.
Result<OpId> op_of_request_id(ByteView id, const Request& request);
// Also true if a client numbers its operations from 2^62 on, so that ap keyspaces refuse them.
bool is_of_request_id(const OpId& op);
// True only for a result of op_of_request_id(). The Python SDK numbers its writes above that
// sequence, and resolves them by Request::key.
bool belongs_to_least_key(const OpId& op);

// The answer to a write with a request id in an ap keyspace, unless that holds counters.
Response refuse_request_id(RequestId id, const std::string& keyspace);
// The key to which a request id belongs. The order of the steps of a txn may differ in a retry.
ByteView least_key(const Request& request);

}  // namespace rift
