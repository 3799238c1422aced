// The cp requests that wait while a dead leader is replaced. That takes milliseconds, so a refusal
// would cost the client more: it would back off. A waiting request has not reached any replica. A
// plain value, part of Router.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/limits.h"
#include "kv/request.h"

namespace rift::node {

class LeaderWait {
 public:
  // Counted from the loss of the leader. After that, requests are refused without delay.
  static constexpr Duration patience = std::chrono::milliseconds(250);
  static constexpr std::size_t bytes_max = 16 * limits::mebi;

  // The state of the connection on which requests are forwarded to `peer`.
  void link_down(NodeId peer, Time now);
  void link_up(NodeId peer) { down_until_.erase(peer); }
  bool is_down(NodeId peer) const { return down_until_.contains(peer); }
  void expect_election(Time now) { election_until_ = active_until_ = now + patience; }

  // False: no link or leader was lost recently, and no request waits. As of take_ready().
  bool is_active() const { return active_until_ != Time::min(); }
  // `leader` is the one that this node's replica knows, or 0.
  bool must_wait(const Request& request, NodeId leader, Time now) const;
  // For the first request of a partition, returns when take_ready() will return it at the latest.
  std::optional<Time> add(Request request, NodeId leader);
  // Returns the requests that have a leader or have waited enough, in the order of each partition.
  std::vector<Request> take_ready(const std::function<NodeId(PartitionId)>& leader_of, Time now);

 private:
  struct Queue {
    Time until;
    std::vector<Request> requests{};
  };
  Time end_of_wait(NodeId leader) const;

  std::map<NodeId, Time> down_until_;  // requests wait for the link until then
  Time election_until_ = Time::min();
  Time active_until_ = Time::min();
  std::map<PartitionId, Queue> queues_;
  std::size_t bytes_ = 0;
};

}  // namespace rift::node
