#include "node/loop/outbox.h"

#include <algorithm>

namespace rift::node {

Outbox::Queue& Outbox::queue_to_fill(Target target, Time due) {
  Queue& queue = queues_[target];
  if (queue.parts.empty()) filled_.emplace_back(target, &queue);
  queue.due = std::min(queue.due, due);
  return queue;
}

void Outbox::add(NodeId to, env::Lane lane, PartitionId partition, Bytes message, std::uint64_t generation) {
  queue_to_fill({to, lane})
      .parts.push_back(
          wire::FramePart{.partition = partition, .message = std::move(message), .generation = generation});
}

void Outbox::add_by(Time due, NodeId to, env::Lane lane, wire::FramePart part) {
  Queue& queue = queue_to_fill({to, lane}, due);
  queue.waiting_bytes += part.message.size();
  if (queue.waiting_bytes >= waiting_bytes_max) queue.due = Time::min();
  queue.parts.push_back(std::move(part));
}

// Leaves out the urgent messages: the next flush sends them, and needs no timer.
Time Outbox::due() const {
  Time first = Time::max();
  for (const auto& [target, queue] : filled_) {
    if (queue->due != Time::min()) first = std::min(first, queue->due);
  }
  return first;
}

void Outbox::add_forward(NodeId to, RequestId request, Bytes message) {
  Queue& queue = queue_to_fill({to, env::Lane::data});
  queue.forwards.emplace_back(queue.parts.size(), request);
  queue.parts.push_back(wire::FramePart{.partition = PartitionId(), .message = std::move(message), .generation = 0});
}

bool Outbox::send_alone(NodeId to, env::Lane lane, MapEpoch epoch, Bytes message) {
  wire::Frame frame{.epoch = epoch, .parts = {}};
  frame.parts.push_back(wire::FramePart{.partition = PartitionId(), .message = std::move(message), .generation = 0});
  const bool sent = network_.send(to, lane, wire::encode_frame(frame));
  ++(sent ? frames_sent_ : frames_refused_);
  return sent;
}

std::vector<RequestId> Outbox::flush(MapEpoch epoch, Time now) {
  std::vector<RequestId> not_sent;
  std::sort(filled_.begin(), filled_.end());
  for (const auto& [target, queue] : filled_) {
    if (queue->due > now) continue;
    flush_queue(target.first, target.second, *queue, epoch, not_sent);
    queue->parts.clear();
    queue->forwards.clear();
    queue->due = Time::max();
    queue->waiting_bytes = 0;
  }
  std::erase_if(filled_, [](const auto& entry) { return entry.second->parts.empty(); });
  return not_sent;
}

void Outbox::flush_queue(NodeId to, env::Lane lane, Queue& queue, MapEpoch epoch, std::vector<RequestId>& not_sent) {
  auto forward = queue.forwards.begin();
  wire::Frame frame{.epoch = epoch, .parts = {}};
  std::size_t bytes = wire::frame_overhead_bytes;
  const auto send = [&](std::size_t past_last) {
    const bool sent = network_.send(to, lane, wire::encode_frame(frame));
    ++(sent ? frames_sent_ : frames_refused_);
    for (; forward != queue.forwards.end() && forward->first < past_last; ++forward) {
      if (!sent) not_sent.push_back(forward->second);
    }
    frame.parts.clear();
    bytes = wire::frame_overhead_bytes;
  };
  for (std::size_t i = 0; i < queue.parts.size(); ++i) {
    const std::size_t size = wire::encoded_size(queue.parts[i]);
    if (!frame.parts.empty() && bytes + size > limits::frame_bytes_max) send(i);
    bytes += size;
    frame.parts.push_back(std::move(queue.parts[i]));
  }
  if (!frame.parts.empty()) send(queue.parts.size());
}

}  // namespace rift::node
