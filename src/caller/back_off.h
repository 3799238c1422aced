// BackOff: decides how long an operation waits before it is sent again. Used by Caller only.
//
// The wait doubles with each copy, up to a second. Then nobody would notice a new leader soon, so
// one operation of each partition is its scout, and keeps asking often. When the scout is served,
// or the leader or the map changes, the others are woken.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "caller/operation.h"

namespace rift::caller {

class BackOff {
 public:
  struct Refused {
    PartitionId partition;
    std::uint64_t operation = 0;
    std::uint32_t sent = 0;  // copies so far
  };
  // Returns when to send the next copy.
  Time wait(const Refused& refused, const RetryPolicy& policy, Time now, Rng& rng);

  // Operations with the time at which they may go on. It may be past. It is never earlier than the
  // scout's own pace, so a partition that serves some and refuses others gets no storm of copies.
  using Woken = std::vector<std::pair<std::uint64_t, Time>>;
  // Call this for every answer.
  Woken hear(PartitionId partition, const Response& response);
  Woken wake_all();
  // The operation has ended. If it was the scout, another one is woken to take its place.
  Woken forget(PartitionId partition, std::uint64_t operation);

 private:
  // A partition refuses or does not answer.
  struct Outage {
    Time since;
    Time last;  // the last refusal
    std::optional<std::uint64_t> scout{};
    NodeId leader{};                           // the last one that an answer named
    std::map<std::uint64_t, Time> sleepers{};  // as in Woken
  };
  std::map<PartitionId, Outage> outages_;
};

}  // namespace rift::caller
