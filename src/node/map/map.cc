// Node: the cluster map as this node's own replica of `_system` has applied it, and what a new map
// leads to.
#include <fmt/format.h>

#include "base/node_list.h"
#include "node/map/replica_factory.h"
#include "node/node.h"
#include "wire/keys.h"

namespace rift::node {
namespace {

constexpr Duration losses_pause = std::chrono::milliseconds(5);

}  // namespace

// Follows the catalog key through the writes of this node's own `_system` replica, as they become
// visible. A snapshot writes the map under another key, that of the state's next generation. Once a
// batch switches to this generation, the map must be read again.
void Node::on_applied(const env::WriteBatch& batch, std::size_t first) {
  static const std::string generation = wire::partition_meta_key(topology::system_partition, "generation");
  for (std::size_t i = first; i < batch.size(); ++i) {
    const auto entry = batch.at(i);
    if (entry.kind != env::WriteBatch::Kind::put) continue;
    if (entry.table == env::Table::state_cp && entry.key == map_.store_key()) {
      if (auto catalog = map_.decode_map(batch.value_at(i))) adopt(std::move(*catalog));
    }
    if (entry.table == env::Table::meta && entry.key == generation) read_map_again();
  }
}

// The store key of the map depends on the state's generation in `_system`, which may have changed
// when a replica was started or removed.
void Node::read_map_again() {
  loop_.run([this](Turn& turn) { read_map(turn); });
}

void Node::read_map(Turn& turn) {
  if (auto catalog = map_.read(turn)) adopt(std::move(*catalog));
  map_.limit_forgotten(turn);
}

void Node::adopt(topology::Catalog catalog) {
  if (map_.catalog() && catalog.epoch <= map_.catalog()->epoch) return;
  LOG_INFO(env_.log, "node.map", "epoch={} keyspaces={} members={}", catalog.epoch.value(), catalog.keyspaces.size(),
           catalog.members.size());
  loop_.run([this](Turn& turn) {  // in the next round, with the new map
    map_.limit_forgotten(turn);
    for (const PartitionId partition : replicas_.take_dropped(turn))
      remove_stored_replica(partition, Code::unknown_keyspace, "the keyspace was dropped", turn);
    follow_recoveries(turn);
    start_missing_replicas(turn);
  });
  const bool is_first = map_.catalog() == nullptr;
  map_.adopt(std::move(catalog));
  // Others rely on the epoch that this node names. So it must be durable first: after a power loss
  // the node would otherwise serve by an older map.
  loop_.when_durable([this, epoch = map_.catalog()->epoch] { map_.set_durable(epoch); });
  // The last run of this process may have ended before it had deleted all losses of dropped
  // partitions.
  if (is_first && replicas_.ledger().forget_dropped()) delete_dropped_losses();
  if (map_.catalog()->member(options_.self) == nullptr)
    LOG_WARN(env_.log, "node.no_member", "this node is no longer in the cluster map");
  liveness_.set_members(*map_.catalog());
  peers_.set_identity(identity_, starts_, map_.catalog()->epoch);
  finish_joins();
  follow_members();
  publish_view();
}

void Node::publish_view() {
  if (!map_.catalog()) return;
  topology::View view = liveness_.view(map_.catalog());
  view.protocol = peers_.demanded();
  if (map_.set_view(std::move(view))) loop_.observe(map_.view());
  report_map();
}

// A member that has not connected may be older too, unless the map is one that it would refuse.
void Node::report_map() {
  if (!map_.catalog()) return;
  if (peers_.raise_demand(*map_.catalog())) {
    peers_.set_identity(identity_, starts_, map_.catalog()->epoch);
    loop_.run([this](Turn& turn) {
      turn.put(env::Table::meta, wire::node_meta_key(Peers::demand_name), wire::encode_u64(peers_.demanded()));
    });
    return publish_view();
  }
  router_.set_demanded(peers_.demanded());
  if (!env_.on_map) return;
  std::vector<NodeId> older = peers_.lacking(wire::Feature::redis, *map_.catalog());
  if (!peers_.demands(wire::Feature::bulk) && !topology::names_merges_or_moves(*map_.catalog())) {
    for (const NodeId node : peers_.unheard(*map_.catalog())) older.push_back(node);
  }
  env_.on_map(map_.catalog(), std::move(older), peers_.demands(wire::Feature::bulk));
}

void Node::start_missing_replicas(Turn& turn) {
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!loop_.hosts(partition.id)) start_replica(keyspace, partition, turn);
    }
  }
  turn.begin(PartitionId());  // the job goes on for the node itself
}

void Node::start_replica(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn) {
  auto opened = replicas_.open(keyspace, partition, turn);
  if (!opened) {
    counters_.add(NodeCounter::replicas_not_started);
    LOG_ERROR(env_.log, "node.replica_not_started", "{}: {}", partition_name(keyspace, partition),
              opened.error().detail);
  } else if (opened->replica) {
    loop_.host(partition.id, std::move(opened->replica), opened->generation);
    if (partition.id == topology::system_partition) read_map_again();
  }
}

// Removes the replicas that their groups have removed, if the map agrees. Called with every ping.
void Node::remove_released_replicas() {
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
      remove_stored_replica(partition, Code::wrong_node, "this node is no longer a replica of the partition", turn);
  });
}

void Node::drop_replica(PartitionId partition, Code code, const std::string& why) {
  router_.on_removed(partition, code, why);
  loop_.remove(partition);
}

void Node::remove_stored_replica(PartitionId partition, Code code, const std::string& why, Turn& turn) {
  drop_replica(partition, code, why);
  replicas_.remove(partition, turn);
  if (replicas_.ledger().forget_dropped()) delete_dropped_losses();
  if (partition == topology::system_partition) {
    // The state of this replica held the only copy of the map. Without a new copy, the next start
    // would use an older map, and remove replicas that newer maps have created.
    MapFollower::store_pulled(map_.encode_map(), turn);
    read_map_again();
  }
  counters_.add(NodeCounter::replicas_buried);
  LOG_INFO(env_.log, "node.replica_buried", "partition={} because={}", partition.value(), why);
}

// Deletes what the ledger holds of dropped partitions, one page at a time: there may be much of
// it, and this thread leads groups.
void Node::delete_dropped_losses() {
  loop_.run([this](Turn& turn) {
    const auto more = replicas_.ledger().forget_some(*map_.catalog(), turn);
    if (!more) LOG_ERROR(env_.log, "node.losses_not_forgotten", "{}", more.error().detail);
    if (more && *more) loop_.call_at(turn.now().steady + losses_pause, [this] { delete_dropped_losses(); });
  });
}

}  // namespace rift::node
