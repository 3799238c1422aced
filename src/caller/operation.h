// The input and output of Caller. Plain values, filled by the SDK (client) or by a simulated
// client.
#pragma once

#include <optional>
#include <string>

#include "kv/request.h"

namespace rift::caller {

// How an operation is sent again. Whatever this says, no operation takes effect twice.
struct RetryPolicy {
  std::uint32_t attempts_max = 0;  // copies, the first one included; 0: until the deadline
  // The wait before the second copy. It doubles with each one, and a random part is taken off.
  // Without attempts_max, the first copies after the loss of a cp leader do not wait (answers.cc).
  Duration back_off_min = std::chrono::milliseconds(10);
  Duration back_off_max = std::chrono::seconds(1);
};

struct Operation {
  std::string keyspace{};
  Verb verb = Verb::get;
  Level level = Level::unspecified;  // unspecified: the default of the keyspace
  Bytes key{};
  Bytes value{};
  Condition condition{};
  Boxed<Operands> operands{};
  // Scan, del_range, compact: the partition, if the keyspace has more than one. Other verbs find it
  // by the key.
  PartitionId partition{};
  std::uint64_t token = 0;  // cp reads: the log index that the answer must include; 0: none
  // ap: a version of the key that the user knows. A read returns nothing older, and a write
  // supersedes it.
  Version seen{};
  // ap reads: the answer's version will be sent as `seen` later, so an owner must have it on disk.
  bool mints_token = false;
  // ap, with Options::read_own: set to false to ignore the version that the caller remembers for
  // this key, and to remember that of this answer instead. Needed after a version was lost for
  // good, because no node could supply it.
  bool read_own = true;
  bool write_back = true;  // ap reads above ONE: a majority must hold the result
  // Verb::resolve: the operation whose outcome is asked for; `key` is its key.
  std::optional<OpId> about{};
  // From submit(), capped at limits::request_budget_max. 0: Options::deadline.
  Duration deadline{};
  std::optional<RetryPolicy> retry{};  // instead of that of the caller
  // cp writes: if the outcome is unknown at `deadline`, go on asking for it until this time, which
  // also counts from submit() and has the same cap. 0: do not.
  Duration sure_within{};
  // cp writes and increments of an ap counter, see kv/request_id.h; empty: none.
  std::string request_id{};
  bool restores = false;  // see Request
  Boxed<Tracing> tracing{};
  Duration max_staleness{};  // see Request
};

// A request to be sent to a node at once. `request.id` identifies the attempt; the answer carries
// the same id.
struct Send {
  NodeId node;  // 0: the only endpoint that a pinned client may use
  Request request;
};

// The result of an operation. There is exactly one for each submit().
struct Completion {
  RequestId id;            // as passed to submit()
  Response response;       // response.id is the same id
  std::optional<OpId> op;  // set if a Resolve can ask for the outcome later
  std::uint32_t attempts = 0;
};

}  // namespace rift::caller
