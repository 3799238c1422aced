// The key by which a txn or a multi-get is routed.
#pragma once

#include "kv/request.h"

namespace rift {

// The operation id and the receipt refer to the partition of this key. Empty if there is none.
inline Bytes first_key(const Operands& operands) {
  if (!operands.compares.empty()) return operands.compares.front().key;
  if (!operands.then_steps.empty()) return operands.then_steps.front().key;
  return operands.else_steps.empty() ? Bytes() : operands.else_steps.front().key;
}

}  // namespace rift
