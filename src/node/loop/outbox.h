// Collects the messages of one round, and hands them to the network in frames, batched by peer and
// lane. A frame that the network refuses was certainly not sent: flush() returns the forwarded
// requests in it, so that they can be refused as not done. Used by ShardLoop, Node
// and Router, which calls flush().
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "env/network.h"
#include "wire/frame.h"

namespace rift::node {

class Outbox {
 public:
  explicit Outbox(env::Network& network) : network_(network) {}

  // `partition`: 0 for a message of the node itself. `generation`: that of the sending replica's
  // group (replica_factory.h).
  void add(NodeId to, env::Lane lane, PartitionId partition, Bytes message, std::uint64_t generation = 0);
  // Sends one message of the node at once, in a frame of its own, before what add() has collected.
  // `epoch`: MapFollower::durable_epoch(), which every frame names. False: it was certainly not
  // sent.
  bool send_alone(NodeId to, env::Lane lane, MapEpoch epoch, Bytes message);
  void add_forward(NodeId to, RequestId request, Bytes message);
  // Sends everything. Returns the forwarded requests that were not sent.
  std::vector<RequestId> flush(MapEpoch epoch);

  std::uint64_t frames_sent() const { return frames_sent_; }
  std::uint64_t frames_refused() const { return frames_refused_; }

 private:
  struct Queue {
    std::vector<wire::FramePart> parts;
    std::vector<std::pair<std::size_t, RequestId>> forwards;  // position in parts
  };
  void flush_queue(NodeId to, env::Lane lane, Queue& queue, MapEpoch epoch, std::vector<RequestId>& not_sent);

  env::Network& network_;
  std::map<std::pair<NodeId, env::Lane>, Queue> queues_;
  std::uint64_t frames_sent_ = 0;
  std::uint64_t frames_refused_ = 0;
};

}  // namespace rift::node
