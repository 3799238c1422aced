// Keeps the waves of a node for the pacing of its cp leaders (replica/pacing.h), and the groups
// that wait for the gate to open. Used by ShardLoop.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "replica/turn.h"

namespace rift::node {

class CommitGate {
 public:
  const pacing::Waves& waves() const { return waves_; }

  // Call it after each round, with the time of its Turns.
  void update(const GateNews& news, Time now) {
    waves_.record(news.proposed, news.committed, now);
    for (const PartitionId partition : news.waiters) {
      if (std::ranges::count(waiters_, partition) == 0) waiters_.push_back(partition);
    }
  }
  void on_request() { waves_.note_request(); }

  // When take_waiters() will return some.
  Time due() const { return waiters_.empty() ? Time::max() : waves_.gate_opens_at(); }
  std::vector<PartitionId> take_waiters(Time now) {
    return now < due() ? std::vector<PartitionId>() : std::exchange(waiters_, {});
  }

 private:
  pacing::Waves waves_;
  std::vector<PartitionId> waiters_;
};

}  // namespace rift::node
