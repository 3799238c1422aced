// Which requests and messages an ap replica takes at all, whatever their keys hold. These functions
// change nothing. Used by ApReplica.
#pragma once

#include <optional>

#include "ap/core.h"
#include "wire/ap_messages.h"

namespace rift::ap {

// Refuses a request that this node may not coordinate, or whose level or read token is impossible.
std::optional<Response> refuse_request(const Core& core, const Request& request);
// The refusal of a verb that only cp keyspaces have.
Response refuse_verb(const Request& request);

// The messages that a fallback replica takes: copies for the owners, questions about what it
// holds, and replies. A coordinator with another map may take it for an owner, and wait for it.
bool is_for_fallbacks(const wire::ApMessage& message);
// A coordinator sends these for a client that waits.
bool is_for_client(const wire::ApMessage& message);

}  // namespace rift::ap
