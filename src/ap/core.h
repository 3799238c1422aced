// The state that all parts of one ap replica share: placement, records, the purge horizon, the
// node's stamper, call ids, timers and counters. ApReplica owns it; the parts hold a reference.
#pragma once

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>

#include "ap/deadlines.h"
#include "ap/options.h"
#include "ap/placement.h"
#include "ap/purge/horizon.h"
#include "ap/storage/durable_rounds.h"
#include "ap/storage/records.h"
#include "base/hash.h"
#include "causal/merge.h"
#include "wire/ap_messages.h"

namespace rift::ap {

struct Counters {
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t scans = 0;  // pages
  std::uint64_t levels_missed = 0;
  std::uint64_t copies_stored = 0;      // writes of other coordinators
  std::uint64_t copies_superseded = 0;  // a newer version was already here
  std::uint64_t concurrent_losses = 0;  // discarded versions that the winner's writer had not seen
  std::uint64_t clock_skew_refused = 0;
  // Stamps from beyond the drift bound that were accepted by repair or hint, or overwritten.
  std::uint64_t beyond_drift = 0;
  std::uint64_t hints_made = 0;
  std::uint64_t hints_delivered = 0;
  std::uint64_t dirty_marks = 0;  // bulk hints that were new, or reached further back than before
  std::uint64_t repairs_sent = 0;
  std::uint64_t reads_degraded = 0;
  std::uint64_t reads_hedged = 0;
  std::uint64_t tokens_not_met = 0;
  // undecodable, implausible, or from a node without a role here
  std::uint64_t messages_dropped = 0;
  std::uint64_t comparisons = 0;    // finished
  std::uint64_t compare_bytes = 0;  // sent for them, records included
  std::uint64_t keys_fetched = 0;   // by them
  std::uint64_t purged = 0;
  std::uint64_t scrubs = 0;  // finished
  std::uint64_t damaged_records = 0;
};

// Counts writes per hash slot. If the count of a key's slot is unchanged, the key was not
// written. If it has changed, read the record: another key may share the slot.
class WriteCounts {
 public:
  void wrote(std::uint64_t key_hash) { ++counts_[key_hash % counts_.size()]; }
  std::uint64_t of(std::uint64_t key_hash) const { return counts_[key_hash % counts_.size()]; }

 private:
  std::array<std::uint64_t, 512> counts_{};
};

// The requests of clients that have gone, sorted. Each part walks over its pending operations
// once for all of them.
using Cancelled = std::span<const RequestId>;
inline bool is_among(Cancelled cancelled, RequestId request) {
  return std::binary_search(cancelled.begin(), cancelled.end(), request);
}

struct Core {
  explicit Core(const Options& given);
  Core(const Core&) = delete;  // its members refer to each other
  Core& operator=(const Core&) = delete;

  // Returns the first of `count` new call ids in a row.
  std::uint64_t new_call_id(std::uint64_t count = 1) { return std::exchange(next_call_id, next_call_id + count); }
  // Call when a record of `key` is written. The stamper must have observed its stamp.
  void note_written(ByteView key) {
    const std::uint64_t hash = xxh3_64(key);
    rounds.wrote(hash);
    write_counts.wrote(hash);
    changed_at = options.stamper->latest();
  }
  // Merges a copy that has arrived, unless it was deleted and purged since it was sent. Returns
  // true if it was stored. If the copy is from another node, first call Stamper::observe() with its
  // stamp, and has_room_for().
  Result<bool> take(Turn& turn, ByteView key, Slot& slot, const causal::Envelope& envelope);
  // Every owner has had this version. If the key is absent here, the version was deleted; or this
  // copy is behind, and will fetch it.
  bool is_purged(const Slot& slot, const causal::Stamp& stamp) const {
    return !slot.held && stamp.hlc <= horizon.known() && placement.owner();
  }
  // take() without regard to the horizon. If the merge discards a version that the winner's writer
  // had not seen, the loss goes to the ledger in the same batch. In an atomic keyspace writes have
  // one order, so the older version was overwritten, not lost.
  Result<bool> merge(Turn& turn, ByteView key, Slot& slot, const causal::Envelope& envelope) {
    if (envelope.is_state && slot.held) return merge_state(turn, key, slot, envelope);
    const std::uint64_t hash = xxh3_64(key);
    const causal::ContextEntry life{.node = self(), .incarnation = options.stamper->key_life(hash), .sequence = 0};
    const bool had_seen_life = slot.held && causal::may_have_seen(*slot.held, life);
    const Merged merged = records.merge(turn, slot, envelope);
    if (merged.stored) note_written(key);
    // This node's next write of the key counts as having seen all its earlier ones of the same life
    // (Stamper::key_life). That is false once a version that includes one of them has lost
    // against a version that may not. Then the life ends.
    const bool was_seen = merged.stored && !merged.lost && causal::may_have_seen(*slot.held, life);
    const bool is_own =
        merged.lost && merged.lost->stamp.dot.node == self() && causal::may_have_seen(*merged.lost, life);
    if ((merged.stored && had_seen_life && !was_seen) || is_own) options.stamper->renew_key_life(hash);
    if (merged.lost && !placement.keyspace().atomic) {
      ++counters.concurrent_losses;
      // Also if nothing was stored: the sender of the loser deletes its copy after the reply, so
      // the reply must wait until the ledger's row is durable.
      rounds.wrote(hash);
      TRY(keep_loss(turn, key, *slot.held, *merged.lost));
    }
    return merged.stored;
  }
  Result<bool> merge_state(Turn& turn, ByteView key, Slot& slot, const causal::Envelope& envelope);
  Result<void> keep_loss(Turn& turn, ByteView key, const causal::Envelope& winner, const causal::Envelope& loser) const;
  // Records have vanished. Returns whether other owners can supply them.
  bool on_damage(const Error& error, Turn& turn);
  Damage::Record on_unreadable(ByteView key, const Error& error, Turn& turn);
  // This copy may no longer hold writes that it has acknowledged. Returns whether other owners can
  // supply them.
  bool lose_writes(Turn& turn);
  // Empties an unreadable slot for a client's write that is newer than the record.
  // A delete cannot name the entries of an unreadable state, so it must discard them.
  enum class OldEntries : std::uint8_t { keep, discard };
  Result<void> clear_for_write(Turn& turn, Slot& slot, OldEntries old);
  // The key is damaged here, and no other owner has a sound copy of it.
  bool is_beyond_repair(const Slot& slot) const {
    return slot.is_unreadable ? records.damage().is_last_copy(slot.key()) : slot.is_in_gap && !catching_up();
  }
  Response refuse_damaged(RequestId request) const;
  // This copy may lack writes that it has acknowledged, or hold deleted values. It still stores and
  // reports versions, but does not count toward a level.
  bool catching_up() const { return is_resyncing || horizon.is_behind(); }
  // It is catching up, but has all that the other owners in its region held. So it counts toward
  // LOCAL_MAJORITY.
  bool has_region_data() const { return is_region_resynced && !horizon.is_behind() && placement.reports_resyncs(); }
  wire::Standing standing() const;
  // Whether `node` is in reach, and understands the messages of comparisons and samples.
  bool can_ask(NodeId node) const {
    return placement.reaches(node) && (options.older_members == nullptr || !options.older_members->contains(node));
  }
  // Sends a message of a comparison, once all that it describes is on disk.
  void send_for_repair(NodeId to, const wire::ApMessage& message, Turn& turn);
  // Whether the disk has room for what take() would write. An unreadable slot has room for nothing.
  bool has_room_for(const Slot& slot, const causal::Envelope& envelope, const Turn& turn) const;
  // Whether every write of the key on this node is on disk. False also while a key with the same
  // hash slot waits.
  bool synced(ByteView key) const { return rounds.durable(rounds.round_of(xxh3_64(key))); }
  NodeId self() const { return placement.self(); }
  // The time of a loss, when the discarded version has the stamp `loser`.
  Ledger::Moment moment_of_loss(causal::Hlc loser, const Now& now) const;
  // The number of owners that a read at `level` must hear. After an accepted loss of owners, a
  // majority of the remaining ones may lack a write that a majority of all had acknowledged.
  std::size_t owners_to_hear(Level level) const;
  // For a regional level: a region of which a read has heard too few present owners.
  std::optional<RegionQuorums::Shortfall> unheard_region(Level level, const auto& is_heard) const {
    return is_regional(level) ? placement.regions().shortfall(level, is_heard, owners_lost()) : std::nullopt;
  }
  // Those that were lost since this copy last had everything.
  RegionQuorums::Lost owners_lost() const {
    const std::size_t count = copies_relied_on - std::min(copies_relied_on, placement.copies());
    return RegionQuorums::Lost(placement.lost()).last(std::min(count, placement.lost().size()));
  }
  // The map counts lost owners, but this copy has fetched what the remaining ones held.
  bool has_resynced() const {
    return !placement.lost().empty() && owners_lost().empty() && placement.reports_resyncs();
  }
  // Passes the view to `placement`, and lengthens options.timers by the distance to the owners.
  void observe(const topology::ViewPtr& view, const Now& now);
  // Refuses the request if fewer nodes are reachable than `level` needs.
  std::optional<Response> refuse_out_of_reach(const Request& request, Level level) const;
  // The fields that all receipts have in common. The caller adds the level reached and the nodes
  // that acknowledged.
  Receipt receipt(Level asked) const {
    Receipt receipt;
    receipt.asked = asked;
    receipt.served_by = self();
    receipt.wal_durability = placement.wal();
    receipt.epoch = placement.epoch();
    return receipt;
  }
  void acknowledge(Receipt& receipt, NodeId node) const {
    receipt.acknowledged_by.push_back(node);
    if (!placement.owns(node)) receipt.stand_ins.push_back(node);
  }

  Options options;
  Placement placement;
  Horizon horizon;
  Records records;
  DurableRounds rounds;
  WriteCounts write_counts;
  Deadlines deadlines;
  Counters counters;
  Duration distance{};  // to the farthest owner; options.timers include it
  // The node's clock at the last change of this partition. While it is above the low-water stamp on
  // disk, ApReplica tries to raise that stamp.
  causal::Hlc changed_at;
  // The clock ceiling that the open round has written. The stamper must hear when it is durable.
  std::optional<causal::Hlc> ceiling_in_round;
  // Set by Resync while other owners have yet to deliver what this copy has lost.
  bool is_resyncing = false;
  bool is_region_resynced = false;  // meanwhile, only owners in other regions are awaited
  std::uint64_t losses = 0;         // calls of lose_writes()
  bool has_new_damage = false;      // Resync has yet to ask the others
  // The node's last write when this replica began, or last let a live record go. A merged state may
  // lack writes of the lives that began up to here, so these must not go on (update.h).
  std::uint64_t lives_end_at = 0;
  // Set by Resync: the number of owners of which a majority holds every acknowledged write. After
  // an accepted loss it exceeds the number of remaining owners, until these have exchanged what
  // they hold.
  std::size_t copies_relied_on = 0;
  // The next call id, which pairs a reply with its request. All parts share the sequence. It starts
  // at a random number, so that a late reply to an earlier replica matches no new request.
  std::uint64_t next_call_id = 0;
};

}  // namespace rift::ap
