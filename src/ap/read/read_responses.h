// Words the responses to reads, with their receipts. These functions send nothing and change
// nothing. Used by Reads.
#pragma once

#include "ap/core.h"
#include "ap/read/pending_read.h"

namespace rift::ap {

// Whether the version's time to live has passed, so that its key counts as absent.
bool has_expired(const Core& core, const causal::Envelope& envelope, const Now& now);

class ReadResponses {
 public:
  ReadResponses(const Core& core, const Now& now) : core_(core), now_(now) {}

  // A read at ONE that asks no other replica.
  Response from_own_copy(const Request& request, const Slot& slot) const;
  Response out_of_memory(RequestId request) const;
  // One for each way in which a PendingRead ends.
  Response done(const PendingRead& read) const;
  Response degraded(const PendingRead& read) const;
  Response timed_out(const PendingRead& read) const;
  Response hopeless(const PendingRead& read) const;
  Response token_not_met(const PendingRead& read) const;

 private:
  Response with_value(RequestId request, ByteView key, const std::optional<causal::Envelope>& envelope) const;

  const Core& core_;
  Now now_;
};

}  // namespace rift::ap
