// A replica of one partition, of either mode. It is a deterministic object: the shard loop (node)
// calls its verbs, and it writes everything that it wants done into a Turn. It holds no
// clock, thread or I/O. One thread uses it at a time, but not the same in each round.
#pragma once

#include <span>

#include "kv/status.h"
#include "replica/sleep.h"
#include "replica/turn.h"
#include "topology/view.h"

namespace rift {

class Replica {
 public:
  virtual ~Replica() = default;

  // Takes requests, validated and routed, in order of arrival; called several times in a round that
  // has many. Each request gets one reply, at the latest shortly after its budget is spent. Only a
  // watch gets several, until it ends: all but the final one have Reply::last = false.
  virtual void submit(std::span<Request> requests, Turn& turn) = 0;
  // Takes one message for this partition, encoded by wire and untrusted until it is decoded.
  // A cp replica gets an empty one after the last message of a process that seems to have ended.
  virtual void receive(NodeId from, env::Lane lane, const Bytes& message, Turn& turn) = 0;
  // The batch for which the replica called Turn::when_durable(mark) is on disk, with all earlier
  // ones. Marks come back in their order.
  virtual void durable(const Mark& mark, Turn& turn) = 0;
  // Called when a time given to Turn::wake_at() has come, and once at the start.
  virtual void tick(Turn& turn) = 0;
  // Called when any part of the View has changed, and once at the start, before tick().
  virtual void observe(const topology::ViewPtr& view, Turn& turn) = 0;
  // The client has gone: stop working for these requests, whose ids ascend. They need no reply. A
  // write that has begun goes on.
  virtual void cancel(std::span<const RequestId> requests, Turn& turn) = 0;
  // The commit gate has opened, and the replica was among GateNews::waiters.
  virtual void resume(Turn&) {}
  // Describes the heartbeats of a replica that has nothing else to do. If the loop takes them over,
  // its next verb is wake(). Meanwhile, status() and all other getters must stay right.
  // A replica with a fault to report must stay awake: the node's health log skips sleepers.
  virtual std::optional<Sleep> sleep(Time /*now*/) const { return std::nullopt; }
  virtual void wake(const Sleep&, Turn&) {}

  virtual ReplicaStatus status() const = 0;
};

}  // namespace rift
