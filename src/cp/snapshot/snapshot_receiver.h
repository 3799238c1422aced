// SnapshotReceiver: receives a snapshot. It writes the chunks in order into the next generation
// of the state, which nobody reads yet, and pulls: it tells the sender which chunk it needs next.
// Chunks that arrive early wait in memory, within a limit. When all have come, CpReplica switches
// to the new generation. A crash on the way leaves records that the restarted replica erases.
// Owned by IncomingSnapshots, which sends the messages, on the shard's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "cp/snapshot/snapshot_reader.h"

namespace rift::cp {

class SnapshotReceiver {
 public:
  enum class Took : std::uint8_t {
    nothing,   // none written: a repeated, late or early chunk, or one of another transfer
    records,   // records were written: send the next pull()
    complete,  // all records are written, and their sum is right
    damaged,   // the sum is wrong: refuse the snapshot
  };

  explicit SnapshotReceiver(SnapshotLimits limits) : limits_(limits) {}

  bool is_receiving() const { return slot_ != nullptr; }
  bool is_current(NodeId from, std::uint64_t id) const { return is_receiving() && from == from_ && id == offer_.id; }
  std::uint64_t received_bytes() const { return received_bytes_; }
  NodeId from() const { return from_; }
  const wire::SnapshotOffer& offer() const { return offer_; }
  Space target() const { return target_; }

  // Starts a transfer and ends an earlier one. `target` is the generation to write. `slot` is
  // the node's slot for an incoming transfer, held until end().
  Result<void> begin(NodeId from, const wire::SnapshotOffer& offer, Space target, std::shared_ptr<const void> slot,
                     Turn& turn);
  Result<void> restart(Turn& turn);  // starts again at the first chunk
  Result<Took> take(NodeId from, const wire::SnapshotChunk& chunk, Turn& turn);
  // The message for the sender. Send it after begin(), whenever take() returns `records`, and
  // again when is_repeat_due().
  wire::SnapshotPull pull(Time now);
  // True once enough has been written that it should be synced; the sender is told when it is
  // durable. Returning true resets the count.
  bool take_sync_due();
  bool is_repeat_due(Time now) const { return is_receiving() && now - pulled_at_ >= limits_.repeat; }
  // True when repeated pulls got no new chunk: the sender has begun again with the first one, and
  // ignores pulls of much later ones. Only restart() helps.
  bool is_lost(Time now) const { return next_ > 1 && now - heard_ >= lost_after * limits_.patience; }
  // True when the sender must be gone. The patience is long because a large record takes long on
  // a slow link.
  bool is_over(Time now) const { return is_receiving() && now - heard_ >= over_after * limits_.patience; }
  // Ends the transfer. Its records stay until erase_other_generations().
  void end();
  Time next_wake() const;

 private:
  static constexpr int lost_after = 2;
  static constexpr int over_after = 3;

  Result<Took> write(const wire::SnapshotChunk& chunk, Turn& turn);
  void keep(const wire::SnapshotChunk& chunk);
  void drop_early();

  SnapshotLimits limits_;
  std::shared_ptr<const void> slot_;
  NodeId from_;
  wire::SnapshotOffer offer_;
  Space target_;
  std::uint64_t next_ = 1;
  std::map<std::uint64_t, wire::SnapshotChunk> early_;  // by number; they wait for chunk next_
  std::size_t early_bytes_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t received_bytes_ = 0;
  std::size_t unsynced_bytes_ = 0;
  Time pulled_at_{};  // the last pull, and which chunk it asked for
  std::uint64_t pulled_number_ = 0;
  Time heard_{};  // the last chunk that was not a repeated one
};

// True when the store holds records of another generation than the replica's own, left by a
// switch or an unfinished transfer.
Result<bool> has_other_generations(Space space, Turn& turn);
void erase_other_generations(Space space, Turn& turn);

}  // namespace rift::cp
