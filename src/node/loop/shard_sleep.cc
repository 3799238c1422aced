// ShardLoop: when its replicas fall asleep and wake (replica/sleep.h).
#include "node/loop/shard_loop.h"

namespace rift::node {
namespace {

// Nobody asks a sleeper for these.
void check_nothing_to_report(const ReplicaStatus& status) {
  ASSERT(status.leader != NodeId());
  ASSERT(!is_damaged(status.role));
  ASSERT(status[Counter::lags] == 0);
  ASSERT(status[Counter::unreadable] == 0);
  ASSERT(status[Counter::intents] == 0);
  ASSERT(status[Counter::txn_decisions] == 0);
}

}  // namespace

// Only after a tick, so that a busy replica is seldom asked. Call it after carry_out(), which sets
// the timers that the sleep replaces.
void ShardLoop::put_to_sleep(std::span<const ReplicaWork> works, const Turn::Inputs& inputs) {
  if (!options_.cp.sleeps || inputs.pressure != env::Pressure::none) return;
  for (const ReplicaWork& work : works) {
    const auto it = work.is_due ? hosted_.find(work.partition) : hosted_.end();
    if (it == hosted_.end() || it->second.listed || it->second.stopped) continue;
    auto sleep = it->second.replica->sleep(inputs.now.steady);
    if (!sleep) continue;
    if (options_.check_invariants) check_nothing_to_report(it->second.replica->status());
    MARK(env_.recorder, sleep->leads() ? "node.leader_sleeps" : "node.follower_sleeps");
    timers_.forget(work.partition);
    timers_.wake(work.partition, sleep->until);
    sleepers_.add(work.partition, it->second.sender.generation, std::move(*sleep));
  }
}

bool ShardLoop::receive_asleep(NodeId from, const wire::FramePart& part, Time now) {
  if (!sleepers_.receive(from, part, now, outbox_)) return false;
  ++counters_.messages;
  schedule_round();  // which flushes the reply
  return true;
}

void ShardLoop::tick_sleepers(Time now) {
  if (now < sleepers_.due()) return;
  // A leader whose store takes no writes must hand over, even without requests.
  if (pending_.is_refused() || env_.storage.pressure() != env::Pressure::none) {
    for (const PartitionId partition : sleepers_.all()) {
      MARK(env_.recorder, "node.woken_by_pressure");
      activate(partition, hosted_.at(partition));
    }
  }
  for (const PartitionId partition : sleepers_.tick(now, outbox_)) {
    MARK(env_.recorder, "node.woken_by_silence");
    activate(partition, hosted_.at(partition));
  }
}

}  // namespace rift::node
