#include "node/routing/leader_wait.h"

namespace rift::node {

void LeaderWait::link_down(NodeId peer, Time now) { down_until_[peer] = active_until_ = now + patience; }

Time LeaderWait::end_of_wait(NodeId leader) const {
  if (leader == NodeId()) return election_until_;
  const auto down = down_until_.find(leader);
  return down != down_until_.end() ? down->second : Time::min();
}

bool LeaderWait::must_wait(const Request& request, NodeId leader, Time now) const {
  const bool may_be_local =
      request.level == Level::one || request.max_staleness > Duration::zero() || request.verb == Verb::watch;
  if (!is_write(request.verb) && may_be_local) return false;
  // A refusal must still arrive in time, or the outcome would be unknown.
  if (request.budget < 2 * patience || bytes_ + footprint(request) > bytes_max) return false;
  return now < end_of_wait(leader) || queues_.contains(request.partition);
}

std::optional<Time> LeaderWait::add(Request request, NodeId leader) {
  const auto [queue, is_first] = queues_.try_emplace(request.partition, Queue{.until = end_of_wait(leader)});
  bytes_ += footprint(request);
  queue->second.requests.push_back(std::move(request));
  return is_first ? std::optional(queue->second.until) : std::nullopt;
}

std::vector<Request> LeaderWait::take_ready(const std::function<NodeId(PartitionId)>& leader_of, Time now) {
  std::vector<Request> ready;
  for (auto queue = queues_.begin(); queue != queues_.end();) {
    if (now < queue->second.until && now < end_of_wait(leader_of(queue->first))) {
      ++queue;
      continue;
    }
    for (Request& request : queue->second.requests) {
      bytes_ -= footprint(request);
      ready.push_back(std::move(request));
    }
    queue = queues_.erase(queue);
  }
  if (now >= active_until_) active_until_ = Time::min();
  return ready;
}

}  // namespace rift::node
