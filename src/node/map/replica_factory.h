// The one place that distinguishes the modes of keyspaces. It creates and opens the replicas of a
// partition, cp or ap, and calls what only one of the modes has. Called by Node and its parts:
// inside a Turn or, if a function takes an env::Reader, between rounds.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "ap/hints/handoff_throttle.h"
#include "ap/hints/hint_targets.h"
#include "ap/read/hedging.h"
#include "ap/write/ledger.h"
#include "causal/clock.h"
#include "kv/admin.h"
#include "kv/answer_room.h"
#include "node/env.h"
#include "replica/guarded.h"
#include "replica/replica.h"
#include "topology/moves.h"
#include "topology/view.h"
#include "wire/two_phase.h"

namespace rift::node {

// What all ap replicas of a node share.
struct ApServices {
  causal::Stamper stamper;
  ap::HandoffThrottle handoff{};
  ap::HandoffThrottle repair;
  ap::HandoffThrottle scrub;
  ap::Ledger ledger;
  ap::HintTargets hint_targets{};
  ap::Hedging hedging{};
  AnswerRoom waiting_reads{waiting_read_bytes_max};
  std::set<NodeId> older_members{};
  std::set<NodeId> batching_members{};
  NodeLock lock{};  // replicas on several shards use the stamper, the throttles and `hedging`
};

struct ReplicaSeed {
  const topology::Keyspace& keyspace;
  const topology::Partition& partition;
  NodeId self;
  std::string name;  // "bank/0", for refusals and logs
  ApServices& services;
  bool unclean_start = false;
  // ap: the partition is older than this node's disk, which holds nothing of it yet.
  bool replaced = false;
  bool check_invariants = false;
  topology::ViewPtr view;
  cp::Tuning cp{};
  ap::Tuning ap{};
};

// True if this disk has a replica of the partition: its bootstrap record, as an initial replica or
// as a learner.
Result<bool> has_replica(PartitionId partition, Turn& turn);
// The map's epoch at which this node removed its replica of the partition, if it did. Only a later
// map that names the node as an owner lets it in again, as a learner: it never is an initial voter
// again.
Result<std::optional<MapEpoch>> removal_epoch(PartitionId partition, Turn& turn);
// Writes the bootstrap record of an initial replica and, for cp, the first log entries, which are
// the same on every initial voter. `founding` is set for `_system` only.
Result<void> bootstrap(const ReplicaSeed& seed, const topology::Catalog* founding, Turn& turn);
// Writes the bootstrap record of a cp replica that waits for a leader. It has no configuration, so
// it neither votes nor campaigns. It belongs to the group that the map has now.
Result<void> bootstrap_learner(const topology::Partition& partition, Turn& turn);
// The replica must have its bootstrap record.
Result<std::unique_ptr<Replica>> open_replica(const ReplicaSeed& seed, Turn& turn);
// Before a clean stop: a cp leader transfers its leadership, an ap replica turns pending writes
// into hints.
void prepare_stop(Mode mode, Replica& replica, Turn& turn);

// Precondition: it is a cp replica. 0: it knows no leader.
NodeId leader_known_to(const Replica& replica);
bool votes_under_leader(const topology::View& view, const Replica& replica);  // likewise
// The store range of a partition's values, and the store key of the catalog. Both change when a cp
// replica installs a snapshot.
Result<env::Range> data_range(Mode mode, PartitionId partition, env::Reader& reader);
Result<std::string> catalog_store_key(env::Reader& reader);
Result<std::string> catalog_store_key(Turn& turn);
Result<InspectedKey> inspect_record(Mode mode, PartitionId partition, const env::KeyValue& record);
// Where the values of a partition are in one snapshot of the store.
struct StateView {
  env::Table table = env::Table::state_cp;
  env::Range range{};
  Revision revision{};  // cp
  Duration log_time{};  // cp
  WallTime taken_at{};
  std::string page_prefix{};  // cp: the keys of pages begin so
  DumpPosition position{};    // cp
  env::Range txn_range{};     // cp: intents, decisions and commit records
};
Result<StateView> view_state(Mode mode, PartitionId partition, WallTime now, env::Reader& snapshot);
// Returns nothing for the tombstones and locks of cp. Item::rows is the stored head.
Result<std::optional<DumpRecord>> dump_record(const topology::Keyspace& keyspace, const StateView& view,
                                              const env::KeyValue& row);
// All that this disk knows of a key: its version, and the owners for which a hint is pending.
Result<KeyView> read_key(const topology::Keyspace& keyspace, const topology::Partition& partition, ByteView key,
                         env::Reader& reader);
Version version_of(const causal::Stamp& stamp);
// The partitions with a bootstrap record on this disk, whether or not the map names them.
Result<std::vector<PartitionId>> bootstrapped_here(Turn& turn);
// Deletes everything that is stored for the partition, with the hints for `hint_targets`, and
// leaves a tombstone with the map's epoch.
void remove_replica(PartitionId partition, MapEpoch epoch, const std::set<NodeId>& hint_targets, Turn& turn);
// Identifies the group of a partition's replicas: how often the partition went through quorum
// recovery, and from which survivor (topology/loss.h); 0: never. Replicas ignore messages of other
// groups. The generation in the map and the one on this disk may differ: the disk's may be older
// or, during a recovery, newer.
constexpr std::uint64_t group_generation(std::uint32_t refounded, NodeId survivor) {
  return refounded == 0 ? 0 : (std::uint64_t{refounded} << 32) | survivor.value();
}
constexpr std::uint32_t times_refounded(std::uint64_t generation) {
  return static_cast<std::uint32_t>(generation >> 32);
}
std::uint64_t group_generation(const topology::Partition& partition);
Result<std::uint64_t> group_generation(PartitionId partition, Turn& turn);
// True if this disk holds a replica of an older group than the map's. Replicas that are created
// later belong to the new group.
Result<bool> is_superseded(const topology::Partition& partition, Turn& turn);
// cp: makes a new group from what this disk holds of the partition, with `self` as its only voter.
// `times` counts the partition's recoveries, this one included. The caller drops the old replica
// in the same job. The log tells what may be lost. Errors: invalid (this disk was never a member,
// or has lost durable writes), corruption.
Result<void> recover_quorum(const topology::Partition& partition, NodeId self, std::uint32_t times, Turn& turn);
// cp: true if this disk has lost durable writes of the partition, and the replica has not recovered
// yet. An ap replica takes the mark over when it is opened, and then keeps its own record.
Result<bool> is_recovering(PartitionId partition, Turn& turn);
void mark_recovering(PartitionId partition, Turn& turn);
// cp: the group has removed this replica, and the replica's map agrees.
bool was_removed(Mode mode, const Replica& replica);
// cp leader: the evicted nodes that the committed configuration no longer names.
std::vector<NodeId> departed(Mode mode, const Replica& replica, Time now);
// cp leader: the intents and decisions that have been open for too long. Valid until its next Turn.
std::vector<const wire::TxnRecord*> overdue_transactions(const Replica& replica, Time now);
// ap: the move that this node is to end, because all next owners have the data.
std::optional<topology::Arrival> arrival(const topology::Partition& partition, const Replica& replica);
// The next two are for ap replicas only. The first is ap::ApReplica::resynced().
std::optional<topology::Resynced> resynced(const Replica& replica);
void note_if_behind(PartitionId partition, const Replica& replica, Shortcomings& shortcomings);
// cp leader: starts a leadership transfer to `to`. Errors: not_leader, invalid (not a voter),
// overloaded (a transfer is under way).
Result<void> transfer(Mode mode, Replica& replica, NodeId to, Turn& turn);
void accept_gaps(Replica& replica, Turn& turn);  // of an ap partition

}  // namespace rift::node
