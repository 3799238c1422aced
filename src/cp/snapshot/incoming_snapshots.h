// IncomingSnapshots: decides which offered snapshot this replica receives, and ends a transfer when
// its sender is gone or the disk has no room. The sender repeats its offer until this replica pulls
// the first chunk or refuses. A node has one receive slot, so its replicas take turns.
// SnapshotReceiver writes the records beside the old state, under the next generation, a number in
// their keys. CpReplica owns this class, on the shard's thread, and switches to a complete state.
#pragma once

#include <optional>

#include "cp/core.h"
#include "cp/snapshot/snapshot_receiver.h"

namespace rift::cp {

class IncomingSnapshots {
 public:
  // `has_leftovers`: records of other generations than the current one may be stored.
  IncomingSnapshots(Core& core, bool has_leftovers)
      : core_(core), receiver_(core.options.snapshot), has_leftovers_(has_leftovers) {}

  // `is_wanted`: this replica can use the state.
  Result<void> on_offer(NodeId from, wire::SnapshotOffer offer, bool is_wanted, Round& round);
  // Returns true once all records of the state are written: call installed() or refuse().
  Result<bool> on_chunk(NodeId from, const wire::SnapshotChunk& chunk, Round& round);
  void refuse(Turn& turn);     // ends the transfer and tells the sender that it failed
  void installed(Turn& turn);  // tells the sender, once the switch to the new state is durable
  void give_up();              // ends the transfer without a message
  // Does what is due by time. Call this once in each call into CpReplica, after the core's effects.
  Result<void> drive(Round& round);
  // Erases the records of other generations, so nothing may read them any more. Do not call it in
  // the call into CpReplica that makes the switch.
  void erase_leftovers(Turn& turn);

  bool is_receiving() const { return receiver_.is_receiving(); }
  std::uint64_t received_bytes() const { return receiver_.received_bytes(); }
  NodeId from() const { return receiver_.from(); }
  const wire::SnapshotOffer& offer() const { return receiver_.offer(); }
  Space target() const { return receiver_.target(); }
  Time next_wake(Time now) const;

 private:
  // True when the sender of the snapshot that is being received no longer leads.
  bool is_sender_deposed() const;
  std::optional<std::uint64_t> size_of(const wire::SnapshotOffer& offer);
  void pull_next(Turn& turn);

  Core& core_;
  SnapshotReceiver receiver_;
  bool has_leftovers_;
  // The snapshot that is being received is small enough to continue on a full disk.
  bool takes_small_state_ = false;
  // The newest offer, and the size of its state. 0: its sender has not told it.
  std::uint64_t offered_id_ = 0;
  std::uint64_t offered_bytes_ = 0;
  Time no_snapshot_before_{};  // set after a snapshot that filled the disk
  Duration filled_pause_{};
};

}  // namespace rift::cp
