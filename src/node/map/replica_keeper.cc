#include "node/map/replica_keeper.h"

#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/node_list.h"

namespace rift::node {
namespace {

constexpr Duration losses_pause = std::chrono::milliseconds(5);

}  // namespace

ReplicaKeeper::ReplicaKeeper(const Context& context, const StartState& start)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      host_(context.options, context.map, start) {}

void ReplicaKeeper::start_missing(Turn& turn) {
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!loop_.hosts(partition.id)) start(keyspace, partition, turn);
    }
  }
  turn.begin(PartitionId());  // the job goes on for the node itself
}

void ReplicaKeeper::start(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn) {
  auto opened = host_.open(keyspace, partition, turn);
  if (!opened) {
    counters_.add(NodeCounter::replicas_not_started);
    LOG_ERROR(env_.log, "node.replica_not_started", "{}: {}", partition_name(keyspace, partition),
              opened.error().detail);
  } else if (opened->replica) {
    loop_.host(partition.id, std::move(opened->replica), opened->generation);
    if (partition.id == topology::system_partition) map_.read_in_next_round();
  }
}

void ReplicaKeeper::stop(PartitionId partition, const Reason& reason) {
  router_.on_removed(partition, reason.code, reason.why);
  loop_.remove(partition);
}

void ReplicaKeeper::remove(PartitionId partition, const Reason& reason, Turn& turn) {
  stop(partition, reason);
  host_.remove(partition, turn);
  forget_dropped_losses();
  if (partition == topology::system_partition) {
    // The state of this replica held the only copy of the map. Without a new copy, the next start
    // would use an older map, and remove replicas that newer maps have created.
    MapFollower::store_pulled(map_.encode_map(), turn);
    map_.read_in_next_round();
  }
  counters_.add(NodeCounter::replicas_buried);
  LOG_INFO(env_.log, "node.replica_buried", "partition={} because={}", partition.value(), reason.why);
}

void ReplicaKeeper::remove_dropped(Turn& turn) {
  for (const PartitionId partition : host_.take_dropped(turn))
    remove(partition, {Code::unknown_keyspace, "the keyspace was dropped"}, turn);
}

void ReplicaKeeper::remove_released() {
  if (!map_.catalog()) return;
  std::vector<PartitionId> released;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (holds(partition.owners, options_.self) || !loop_.runs(partition.id)) continue;
      if (was_removed(keyspace.mode, *loop_.replica(partition.id))) released.push_back(partition.id);
    }
  }
  if (released.empty()) return;
  loop_.run([this, released](Turn& turn) {
    for (const PartitionId partition : released)
      remove(partition, {Code::wrong_node, "this node is no longer a replica of the partition"}, turn);
  });
}

void ReplicaKeeper::forget_dropped_losses() {
  if (host_.ledger().forget_dropped()) delete_dropped_losses();
}

// Deletes what the ledger holds of dropped partitions, one page at a time: there may be much of
// it, and this thread leads groups.
void ReplicaKeeper::delete_dropped_losses() {
  loop_.run([this](Turn& turn) {
    const auto more = host_.ledger().forget_some(*map_.catalog(), turn);
    if (!more) LOG_ERROR(env_.log, "node.losses_not_forgotten", "{}", more.error().detail);
    if (more && *more) loop_.call_at(turn.now().steady + losses_pause, [this] { delete_dropped_losses(); });
  });
}

void ReplicaKeeper::transfer(PartitionId partition, NodeId to, Admin::Done<void> done) {
  loop_.run([this, partition, to, done = std::move(done)](Turn& turn) {
    std::optional<Result<void>> outcome;
    loop_.for_each(turn, [&](Replica& replica, Turn& round) {
      const ReplicaStatus status = replica.status();
      if (status.partition == partition) outcome = node::transfer(status.mode, replica, to, round);
    });
    if (!outcome)
      outcome = fail(Code::wrong_node, fmt::format("this node has no replica of partition {}", partition.value()));
    done(std::move(*outcome));
  });
}

void ReplicaKeeper::check_invariants() const {
  for (const ReplicaStatus& replica : host_.not_running()) ASSERT(!loop_.hosts(replica.partition));
}

}  // namespace rift::node
