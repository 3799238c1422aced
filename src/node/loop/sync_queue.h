// Messages, replies and tasks that may leave only when the disk holds the batches before them. One
// Release is what waits for one sync. Used by ShardLoop, which starts the syncs.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/task.h"
#include "replica/turn.h"

namespace rift::node {

struct Release {
  std::uint64_t batches = 0;  // may leave once this many batches are durable
  std::vector<Outgoing> sends;
  std::vector<Reply> replies;
  std::vector<Task> tasks;
};

class SyncQueue {
 public:
  // The task waits for the next hold().
  void add(Task task) { tasks_.push_back(std::move(task)); }
  bool has_tasks() const { return !tasks_.empty(); }

  std::size_t held() const { return held_.size(); }

  // Batches are counted from 1, in the order in which the store takes them.
  void on_stored() { ++stored_; }
  void on_synced(std::uint64_t batches) { durable_ = std::max(durable_, batches); }
  std::uint64_t stored() const { return stored_; }

  // Holds these and the added tasks until every batch stored so far is durable. Returns false if
  // there was nothing to hold.
  bool hold(std::vector<Outgoing> sends, std::vector<Reply> replies) {
    if (sends.empty() && replies.empty() && tasks_.empty()) return false;
    held_.push_back({stored_, std::move(sends), std::move(replies), std::exchange(tasks_, {})});
    return true;
  }
  // The oldest release, if it may leave now.
  std::optional<Release> take() {
    if (held_.empty() || held_.front().batches > durable_) return std::nullopt;
    Release ready = std::move(held_.front());
    held_.pop_front();
    return ready;
  }
  void check_invariants() const {
    ASSERT(durable_ <= stored_);
    ASSERT(std::ranges::is_sorted(held_, {}, &Release::batches));
    ASSERT(held_.empty() || held_.back().batches <= stored_);
  }

 private:
  std::vector<Task> tasks_;
  std::deque<Release> held_;
  std::uint64_t stored_ = 0;
  std::uint64_t durable_ = 0;
};

}  // namespace rift::node
