// The rule that says whether a request is worth sending again. Nodes put its result into each gRPC
// reply, and the SDK follows it. Pure functions.
#pragma once

#include "kv/request.h"

namespace rift {

// The numbers are those of Retry in kv.proto.
enum class RetryAdvice : std::uint8_t {
  settled = 1,        // the result of the operation, including earlier attempts with its id
  useless = 2,        // it would fail again; says nothing about earlier attempts
  safe = 3,           // this attempt had no effect, and the cause may pass
  if_idempotent = 4,  // this attempt may take effect
};

// True if the response is a fact about the operation, not about one attempt.
bool is_settled(const Response& response);

// True for a refusal that every node would repeat, whatever its cluster map says.
bool is_permanent(Code code);

RetryAdvice advise_retry(const Response& response);

}  // namespace rift
