// Makes the cp leaders of a node propose in the same rounds, so that their entries share frames and
// syncs. What one round proposes is a wave. While a wave is under way, the gate is closed and all
// leaders queue their writes. A lone write does not close it.
//
// A wave ends as soon as any group commits its part, or after commit_gate_patience. A group that
// takes longer stays out of the waves (cp/write/writes.cc), so it holds up no other.
//
// After a large wave, more requests are about to arrive, often from the clients that it has
// answered. The gate opens for the first of them, or after half the time of that wave. Used by
// ShardLoop.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "replica/turn.h"

namespace rift::node {

class CommitGate {
 public:
  GateState state(Time now) const { return {.is_closed = now < opens_at(), .last_wave = last_large_wave_}; }

  // Call it after each round, with the time of its Turns.
  void update(const GateNews& news, Time now) {
    const Time ended = std::max(news.committed, now - commit_gate_patience);
    for (; !waves_.empty() && waves_.front().began <= ended; waves_.pop_front()) {
      const Wave& wave = waves_.front();
      if (wave.writes >= large_wave_writes_min)
        lingers_until_ = std::min(now + (now - wave.began) / 2, wave.began + commit_gate_patience);
    }
    if (news.proposed > 0) {
      waves_.push_back({.began = now, .writes = news.proposed});
      if (news.proposed >= large_wave_writes_min) last_large_wave_ = now;
    }
    for (const PartitionId partition : news.waiters) {
      if (std::ranges::count(waiters_, partition) == 0) waiters_.push_back(partition);
    }
  }

  void on_request() { lingers_until_ = Time::min(); }

  // When take_waiters() will return some.
  Time due() const { return waiters_.empty() ? Time::max() : opens_at(); }
  std::vector<PartitionId> take_waiters(Time now) {
    return now < due() ? std::vector<PartitionId>() : std::exchange(waiters_, {});
  }

 private:
  static constexpr std::size_t large_wave_writes_min = 4;
  struct Wave {
    Time began{};
    std::size_t writes = 0;
  };

  Time opens_at() const {
    std::size_t writes = 0;
    for (auto wave = waves_.rbegin(); wave != waves_.rend(); ++wave) {
      writes += wave->writes;
      if (writes > 1) return wave->began + commit_gate_patience;
    }
    return lingers_until_;
  }

  std::deque<Wave> waves_;  // under way, oldest first
  Time lingers_until_ = Time::min();
  Time last_large_wave_ = Time::min();
  std::vector<PartitionId> waiters_;
};

}  // namespace rift::node
