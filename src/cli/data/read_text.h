// Text about a value that was read: how old it may be, and the beginning of a long value.
#pragma once

#include <string>

#include "kv/request.h"

namespace rift::cli {

// For a read that one replica answered alone: how stale it may be. Empty for any other read.
std::string staleness_text(const Receipt& receipt);
// Which level would have given a current value instead. In ap, that depends on the write's level.
std::string staleness_advice(const Receipt& receipt);

// The current value of the key, from a reply with condition_failed. Cuts a long value.
std::string seen_text(const Response& response);

}  // namespace rift::cli
