// Turns the changes of a Draft into a txn that succeeds only if the keys read are unchanged.
#pragma once

#include <span>

#include "redis/job.h"

namespace rift::redis {

// Uses up the draft. Code::too_large if the changes do not fit.
Result<Operands> bulk_txn_of(Draft& draft);
// For a cluster with a node of an earlier release: few keys, and only packed collections.
Result<Operands> plain_txn_of(Draft& draft, std::span<const Job> jobs);

}  // namespace rift::redis
