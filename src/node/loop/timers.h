// When the shard must run next: the wake of each replica, and tasks of the node at their times.
// The executor has one timer; ShardLoop sets it to the earliest of these. Used by ShardLoop only.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/assert.h"
#include "base/ids.h"
#include "base/task.h"
#include "base/time.h"

namespace rift::node {

class Timers {
 public:
  // A replica has one wake: the earliest that it has asked for since the last one.
  void wake(PartitionId partition, Time at) {
    const auto it = wakes_.find(partition);
    if (it != wakes_.end() && it->second <= at) return;
    forget(partition);
    wakes_.emplace(partition, at);
    by_time_.emplace(at, partition);
  }
  void forget(PartitionId partition) {
    const auto wake = wakes_.extract(partition);
    if (!wake.empty()) by_time_.erase({wake.mapped(), partition});
  }
  void call(Time at, Task task) { tasks_.emplace(at, std::move(task)); }
  std::size_t tasks() const { return tasks_.size(); }  // not yet taken

  // Take out the earliest replica, or task, that is due at `now`.
  std::optional<PartitionId> take_wake(Time now) {
    if (by_time_.empty() || by_time_.begin()->first > now) return std::nullopt;
    const PartitionId partition = by_time_.begin()->second;
    forget(partition);
    return partition;
  }
  std::optional<Task> take_task(Time now) {
    if (tasks_.empty() || tasks_.begin()->first > now) return std::nullopt;
    return std::move(tasks_.extract(tasks_.begin()).mapped());
  }

  // The time to which the executor's timer must be set, so that it fires at `other` and at all
  // times here. Nothing if it fires early enough already: a timer that fires too early costs less
  // than setting it again in each round. Call fired() when it fires.
  std::optional<Time> arm(Time other) {
    if (!by_time_.empty()) other = std::min(other, by_time_.begin()->first);
    if (!tasks_.empty()) other = std::min(other, tasks_.begin()->first);
    if (other >= armed_) return std::nullopt;
    return armed_ = other;
  }
  void fired() { armed_ = Time::max(); }
  void check_invariants() const {
    ASSERT(wakes_.size() == by_time_.size());
    for (const auto& [partition, at] : wakes_) ASSERT(by_time_.contains({at, partition}));
  }

 private:
  std::map<PartitionId, Time> wakes_;
  std::set<std::pair<Time, PartitionId>> by_time_;  // the same wakes
  std::multimap<Time, Task> tasks_;
  Time armed_ = Time::max();
};

}  // namespace rift::node
