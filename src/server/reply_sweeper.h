// The thread that sweeps the node's ReplyBudget. It also returns the memory of a past backlog to
// the system, which the allocator would keep for as long as the node is idle.
#pragma once

#include <future>
#include <thread>

#include "kv/reply_budget.h"

namespace rift::server {

class ReplySweeper {
 public:
  explicit ReplySweeper(ReplyBudget& budget);
  ~ReplySweeper() { stop_.set_value(); }

 private:
  std::promise<void> stop_;
  std::jthread thread_;
};

}  // namespace rift::server
