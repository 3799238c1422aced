// Tells what kind of value a read has found. Pure functions, for the SDK and the program.
#pragma once

#include "kv/request.h"

namespace rift::client {

// Only siblings have a context.
inline bool is_set(const Collection& collection) { return collection.context.empty(); }

// True if the `value` of the answer is all that the key holds. It is not for a set, or for several
// siblings.
inline bool is_one_value(const Boxed<Collection>& collection) {
  return !collection || collection->values.size() <= (is_set(*collection) ? 0U : 1U);
}

}  // namespace rift::client
