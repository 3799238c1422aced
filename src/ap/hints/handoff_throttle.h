// Limits the rate of one kind of background work over all partitions of a node, to leave room for
// clients. A leaky bucket. A node has one each for hints, comparisons and scrubs; used on the
// shard's thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/assert.h"
#include "base/limits.h"
#include "base/time.h"

namespace rift::ap {

class HandoffThrottle {
 public:
  static constexpr int yield_factor = 20;
  static constexpr int slowdown_max = 32;  // an overloaded cluster must be able to grow
  static constexpr Duration client_memory = std::chrono::seconds(1);

  // `bytes_per_second` must be above 0.
  explicit HandoffThrottle(std::uint64_t bytes_per_second = limits::handoff_bytes_per_second)
      : bytes_per_second_(bytes_per_second) {
    ASSERT(bytes_per_second > 0);
  }

  // Call when a client's request, or a copy of its write, arrives.
  void note_client(Time now) { has_clients_until_ = now + client_memory; }
  bool has_clients(Time now) const { return now < has_clients_until_; }

  // Charges a delivered page. Returns the earliest time at which the next page may start; a time
  // not after `now` means immediately. Callers get their times in the order of their calls, so
  // none starves.
  //
  // `queued` is how long the page waited for a CPU, a disk or the line. Clients wait in the same
  // queues. So while there are any, the page costs at least a multiple of that time.
  Time charge(Time now, std::uint64_t bytes, Duration queued = {}) {
    const Duration by_size(static_cast<Duration::rep>(bytes * per_second / bytes_per_second_));
    const Duration by_wait =
        has_clients(now) ? std::min(queued * yield_factor, by_size * slowdown_max) : Duration::zero();
    paid_until_ = std::max(paid_until_, now) + std::max(by_size, by_wait);
    return has_clients(now) ? paid_until_ : paid_until_ - limits::handoff_burst;
  }

 private:
  static constexpr std::uint64_t per_second = Duration(std::chrono::seconds(1)).count();

  std::uint64_t bytes_per_second_;
  Time paid_until_{};
  Time has_clients_until_{};
};

// Tells how long a page has waited in queues: the time by which it was slower than the fastest page
// to the same node. So the distance to that node does not count.
class QueueTime {
 public:
  Duration of_page(Duration took) {
    fastest_ = std::min(fastest_, took);
    return took - fastest_;
  }

 private:
  Duration fastest_ = Duration::max();
};

}  // namespace rift::ap
