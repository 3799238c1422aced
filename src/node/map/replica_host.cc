#include "node/map/replica_host.h"

#include "base/node_list.h"

namespace rift::node {
namespace {

causal::Stamper make_stamper(const StartState& start) {
  return causal::Stamper({.node = start.identity.node,
                          .incarnation = start.identity.incarnation,
                          .last_sequence = start.dot_sequence,
                          .ceiling = causal::Hlc(start.hlc_ceiling)});
}

// True if this node may bootstrap the group as an initial voter: the map names it a founder, with
// this disk, and no replica of the group was removed here. A removed replica may have voted, and a
// new one would not know of that vote. Only Joiner::found() bootstraps `_system`.
Result<bool> may_found(const topology::Catalog& catalog, const topology::Keyspace& keyspace,
                       const topology::Partition& partition, NodeId self, Turn& turn) {
  if (keyspace.mode != Mode::cp || partition.id == topology::system_partition) return false;
  return topology::is_founder(catalog, partition, self) && !TRY(removal_epoch(partition.id, turn));
}

}  // namespace

ReplicaHost::ReplicaHost(const Options& options, const MapFollower& map, const StartState& start)
    : options_(options),
      map_(map),
      unclean_start_(start.unclean),
      services_{.stamper = make_stamper(start),
                .repair = ap::HandoffThrottle(options.ap.repair_bytes_per_second),
                .scrub = ap::HandoffThrottle(options.ap.scrub_bytes_per_second),
                .ledger = ap::Ledger(options.self)} {}

ReplicaSeed ReplicaHost::seed(const topology::Keyspace& keyspace, const topology::Partition& partition) {
  return {.keyspace = keyspace,
          .partition = partition,
          .self = options_.self,
          .name = partition_name(keyspace, partition),
          .services = services_,
          .unclean_start = unclean_start_,
          .check_invariants = options_.check_invariants,
          .view = map_.view(),
          .cp = options_.cp,
          .ap = options_.ap};
}

// True if this node should run a replica of the partition. Owners do, and in an ap keyspace also
// members that may be fallback replicas. In a cp keyspace two others do: a node that the group has
// not removed yet, and a founder that missed the map which created the group. The other founders
// count its vote, and may need it to remove it. An owner has to wait while the group still names
// its old disk.
Result<bool> ReplicaHost::belongs_here(const topology::Keyspace& keyspace, const topology::Partition& partition,
                                       Turn& turn) {
  const topology::Catalog& catalog = *map_.catalog();
  if (holds(partition.evicted, options_.self)) return false;
  if (holds(partition.owners, options_.self)) return true;
  if (keyspace.mode != Mode::cp) return topology::may_keep_copies(catalog, keyspace, partition, options_.self);
  return TRY(has_replica(partition.id, turn)) || TRY(may_found(catalog, keyspace, partition, options_.self, turn));
}

// Makes sure that the replica has its first records. A cp replica gets those of an initial voter if
// may_found(), else those of a learner, which the leader will add.
Result<void> ReplicaHost::ensure_bootstrap(const ReplicaSeed& seed, Turn& turn) {
  const PartitionId partition = seed.partition.id;
  if (TRY(has_replica(partition, turn))) return {};
  const auto removed = TRY(removal_epoch(partition, turn));
  // A map from before the removal may still name this node as an owner.
  if (removed && *removed >= map_.catalog()->epoch)
    return fail(Code::invalid, "the replica was already removed from this node");
  // The first log entries of `_system` also hold the catalog. Only a node on which found() was
  // called writes them; the other founders begin as learners.
  const bool founder = TRY(may_found(*map_.catalog(), seed.keyspace, seed.partition, options_.self, turn));
  if (seed.keyspace.mode == Mode::ap || founder) return bootstrap(seed, nullptr, turn);
  MARK(turn.recorder(), "node.born_as_learner");
  return bootstrap_learner(seed.partition, turn);
}

Result<ReplicaHost::Opened> ReplicaHost::open_in_turn(ReplicaSeed seed, Turn& turn) {
  const topology::Partition& partition = seed.partition;
  if (!TRY(belongs_here(seed.keyspace, partition, turn))) return Opened{};
  // If the partition is older than this disk, the replica asks the other owners for what the old
  // disk held. A next owner fetches everything anyway.
  const topology::Member* self = map_.catalog()->member(options_.self);
  const bool is_replaced =
      self != nullptr && partition.id < self->first_partition && holds(partition.owners, options_.self);
  seed.replaced = is_replaced && !TRY(has_replica(partition.id, turn));
  TRY(ensure_bootstrap(seed, turn));
  const std::uint64_t generation = TRY(group_generation(partition.id, turn));
  auto replica = TRY(open_replica(seed, turn));
  if (seed.keyspace.mode == Mode::cp && TRY(is_superseded(partition, turn))) {
    superseded_[partition.id] = replica->status();
    return Opened{};
  }
  return Opened{.replica = std::move(replica), .generation = generation};
}

Result<ReplicaHost::Opened> ReplicaHost::open(const topology::Keyspace& keyspace, const topology::Partition& partition,
                                              Turn& turn) {
  // If the replica fails to open, everything that it wrote and sent in this Turn is dropped.
  turn.begin(partition.id);
  auto opened = open_in_turn(seed(keyspace, partition), turn);
  if (!opened) turn.fail(opened.error().detail);
  turn.end();
  failed_.erase(partition.id);
  if (opened && opened->replica) superseded_.erase(partition.id);
  if (!opened) {
    ReplicaStatus& status = failed_[partition.id];
    status.partition = partition.id;
    status.name = partition_name(keyspace, partition);
    status.mode = keyspace.mode;
    status.role = ReplicaRole::stopped;
    status.last_change = opened.error().detail;
  }
  return opened;
}

// The nodes for which this disk may hold hints of the partition. The newest map may not name them
// any more: this node may have missed the maps in between.
std::set<NodeId> ReplicaHost::hint_targets(PartitionId partition, Turn& turn) {
  std::set<NodeId> targets = owners_seen_;
  if (const auto at_start = services_.hint_targets.of(turn, partition)) {
    targets.insert(at_start->begin(), at_start->end());
  } else {
    LOG_ERROR(turn.log(), "node.hints_not_found", "partition={}: {}", partition.value(), at_start.error().detail);
  }
  return targets;
}

void ReplicaHost::remove(PartitionId partition, Turn& turn) {
  failed_.erase(partition);
  superseded_.erase(partition);
  remove_replica(partition, map_.catalog()->epoch, hint_targets(partition, turn), turn);
}

// The map is committed and partition ids are never reused, so these partitions are gone for good.
// At the start the disk tells which replicas there are: the process may have died, or been down,
// between the map and the removal. Later the earlier maps tell, because the disk keeps a record of
// every partition that ever was.
std::vector<PartitionId> ReplicaHost::take_dropped(Turn& turn) {
  const topology::Catalog& catalog = *map_.catalog();
  std::vector<PartitionId> dropped;
  const auto searched = [&]() -> Result<void> {
    if (!seen_) {
      const auto found = TRY(bootstrapped_here(turn));
      seen_.emplace(found.begin(), found.end());
    }
    for (const auto& [name, keyspace] : catalog.keyspaces) {
      for (const topology::Partition& partition : keyspace.partitions) {
        seen_->insert(partition.id);
        for (const NodeId owner : topology::holders_of(partition)) owners_seen_.insert(owner);
      }
    }
    for (auto it = seen_->begin(); it != seen_->end();) {
      // Ids from next_partition on belong to a newer map.
      if (*it >= catalog.next_partition || catalog.partition(*it) != nullptr) {
        ++it;
        continue;
      }
      if (TRY(has_replica(*it, turn))) dropped.push_back(*it);
      it = seen_->erase(it);
    }
    return {};
  }();
  if (!searched)
    LOG_ERROR(turn.log(), "node.burial_failed", "{}; retrying at the next change of the cluster map",
              searched.error().detail);
  return dropped;
}

std::vector<ReplicaStatus> ReplicaHost::not_running() const {
  std::vector<ReplicaStatus> statuses;
  for (const auto& [partition, replica] : failed_) statuses.push_back(replica);
  for (auto [partition, replica] : superseded_) {
    const bool is_sound = replica.role != ReplicaRole::repair && replica.role != ReplicaRole::quarantined;
    if (is_sound) replica.role = ReplicaRole::superseded;
    replica.leader = NodeId();
    replica.last_change = "another node recovered this Raft group; waiting for the new leader";
    replica.counters.set(Counter::awaits_successor, 1);
    // `rift members recover` of the first release looks for this name, which running replicas use
    // for lost writes.
    replica.counters.set(Counter::superseded, 1);
    statuses.push_back(std::move(replica));
  }
  return statuses;
}

}  // namespace rift::node
