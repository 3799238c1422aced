// Collects the messages of one round, and hands them to the network in frames, batched by peer and
// lane. A frame that the network refuses was certainly not sent: flush() returns the forwarded
// requests in it, so that they can be refused as not done. Used by ShardLoop, Node
// and Router, which calls flush().
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "env/network.h"
#include "wire/frame.h"

namespace rift::node {

class Outbox {
 public:
  explicit Outbox(env::Network& network) : network_(network) {}

  // `partition`: 0 for a message of the node itself. `generation`: that of the sending replica's
  // group (replica_factory.h).
  void add(NodeId to, env::Lane lane, PartitionId partition, Bytes message, std::uint64_t generation = 0);
  // Adds a message that may wait until `due`. It leaves earlier if a message of the same lane must,
  // or if enough of them have gathered.
  void add_by(Time due, NodeId to, env::Lane lane, wire::FramePart part);
  // Sends one message of the node at once, in a frame of its own, before what add() has collected.
  // `epoch`: MapFollower::durable_epoch(), which every frame names. False: it was certainly not
  // sent.
  bool send_alone(NodeId to, env::Lane lane, MapEpoch epoch, Bytes message);
  void add_forward(NodeId to, RequestId request, Bytes message);
  // Sends everything that is due at `now`. Returns the forwarded requests that were not sent.
  std::vector<RequestId> flush(MapEpoch epoch, Time now = Time::max());
  Time due() const;  // of what flush() has left

  std::uint64_t frames_sent() const { return frames_sent_; }
  std::uint64_t frames_refused() const { return frames_refused_; }

 private:
  static constexpr std::size_t waiting_bytes_max = 128 * limits::kibi;  // of one queue
  struct Queue {
    Time due = Time::max();
    std::size_t waiting_bytes = 0;
    std::vector<wire::FramePart> parts;
    std::vector<std::pair<std::size_t, RequestId>> forwards;  // position in parts
  };
  using Target = std::pair<NodeId, env::Lane>;
  Queue& queue_to_fill(Target target, Time due = Time::min());
  void flush_queue(NodeId to, env::Lane lane, Queue& queue, MapEpoch epoch, std::vector<RequestId>& not_sent);

  env::Network& network_;
  std::map<Target, Queue> queues_;
  std::vector<std::pair<Target, Queue*>> filled_;  // so that a flush need not visit every peer
  std::uint64_t frames_sent_ = 0;
  std::uint64_t frames_refused_ = 0;
};

}  // namespace rift::node
