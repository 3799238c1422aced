// Lifecycle knows whether the node has started, and stops it. A stop refuses new work, tells the
// peers, waits for the writes in flight, and then stores the mark of a clean stop. The next start
// keeps the incarnation only if it finds that mark (identity.h). Used on the shard's thread.
//
// Invariant, between rounds: after the mark, this node issues no dot. The next start continues
// from the sequence number in the mark, and would issue that dot again.
#pragma once

#include <cstdint>
#include <optional>

#include "base/task.h"
#include "causal/clock.h"
#include "node/context.h"
#include "node/peers/peers.h"
#include "node/txn/transactions.h"

namespace rift::node {

class Lifecycle {
 public:
  struct Parts {
    const NodeIdentity& identity;
    const Peers& peers;
    const Transactions& transactions;
    const causal::Stamper& stamper;
  };
  Lifecycle(const Context& context, const Parts& parts);

  bool has_started() const { return has_started_; }
  void start();
  void stop(Task done);  // see Node::stop()
  void on_farewell(NodeId from, const wire::Farewell& farewell);

  void check_invariants() const;

 private:
  void say_farewell();
  bool is_idle() const;
  void wait_until_idle(Time give_up, Task done);
  void poll_later(Time give_up, Task done);
  void finish_stop(Time give_up, Task done);
  bool may_stop_clean() const;
  void leave_clean_mark(Turn& turn);

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  Router& router_;
  const NodeIdentity& identity_;
  const Peers& peers_;
  const Transactions& transactions_;
  const causal::Stamper& stamper_;
  bool has_started_ = false;
  std::optional<std::uint64_t> marked_sequence_;  // as the mark of a clean stop has it
};

}  // namespace rift::node
