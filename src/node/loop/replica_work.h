// What one replica has to do in one round. ShardLoop takes it out of the replica's inboxes, so that
// any shard can run it without touching the loop.
#pragma once

#include <vector>

#include "node/loop/inbox.h"
#include "node/loop/pending_batch.h"
#include "replica/replica.h"

namespace rift::node {

struct ReplicaWork {
  PartitionId partition;
  Replica* replica = nullptr;
  std::unique_ptr<Sleep> slept;  // null: the replica is awake
  topology::ViewPtr view;        // null: it has not changed
  std::vector<PeerMessage> messages;
  std::vector<RequestId> cancels;
  std::vector<Request> requests;
  bool is_due = false;  // for a tick
  bool resumes = false;

  // Set by run().
  std::size_t requests_left = 0;     // the last ones; they wait for the next round
  std::size_t messages_dropped = 0;  // because the disk is full
  bool has_written = false;

  // What bounds the work in this round.
  struct Bounds {
    const TurnOutput& output;  // of the Turn
    const PendingBatch& pending;
    std::size_t shards = 1;  // that share the room for answers
  };
  // Calls the verbs of the replica.
  void run(Turn& turn, const Bounds& bounds);
};

}  // namespace rift::node
