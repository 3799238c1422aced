// The cluster map that this node has applied, and what it hears of newer ones.
//
// Normally the map arrives in the log of `_system`, and is read from the state of this node's own
// replica. A node whose replica of `_system` lags, or that has none, pulls the map from a peer
// whose frames name a newer epoch. Such a map is committed, because the peer has applied it.
//
// Used by Node and its parts on the shard's thread. Node decides what a new map leads to.
//
// Invariants, between rounds:
// - The view is one of the applied map.
// - The epoch that frames name is not above that of the applied map.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "kv/counter_set.h"
#include "node/env.h"
#include "node/loop/shard_loop.h"
#include "replica/turn.h"
#include "topology/view.h"
#include "wire/node_messages.h"

namespace rift::node {

class MapFollower {
 public:
  MapFollower(Env& env, const Options& options, ShardLoop& loop) : env_(env), options_(options), loop_(loop) {}

  // Hears of each map that offer() has applied, and must call set_view() with a view of it.
  using Listener = std::function<void(bool is_first)>;
  void set_listener(Listener listener) { listener_ = std::move(listener); }

  // The map, and the view: the map with what this node knows of the members' state and clocks. Both
  // are null until the node belongs to a cluster.
  const std::shared_ptr<const topology::Catalog>& catalog() const { return catalog_; }
  const topology::ViewPtr& view() const { return view_; }
  // The revision of the map in `_system`: a change is conditional on it. 0: not known yet.
  std::uint64_t revision() const { return revision_; }
  // The epoch of the newest map that is durable here. Frames name it, and the drop of a keyspace is
  // done only when enough members have named a map without it (lacks()).
  MapEpoch durable_epoch() const { return durable_epoch_; }
  // How old the map may be: the time since this node last knew a leader of `_system`.
  Duration age() const;

  // Finds the newest map on the disk, if the node belongs to a cluster. Errors: corruption.
  Result<std::optional<topology::Catalog>> load(const ClusterId& cluster);
  void on_applied(const env::WriteBatch& batch, std::size_t first);  // as in LoopEvents
  // Offers the map from the state of `_system`, and notes its key and revision. The key depends on
  // the state's generation, which may change when a replica of `_system` is started or removed.
  void read(Turn& turn);
  void read_in_next_round();
  // After a data loss: once the `_system` replica here has recovered, its map limits which
  // partitions this disk may have forgotten (data_loss.h). Otherwise does nothing.
  void limit_forgotten(Turn& turn);

  // Applies the map if it is newer. It must be committed, because this node deletes its replicas of
  // partitions that the map no longer names.
  void offer(topology::Catalog catalog);
  // The step of offer() that replaces the map.
  void adopt(topology::Catalog catalog);
  void set_durable(MapEpoch epoch) { durable_epoch_ = epoch; }
  // Returns false if nothing has changed. Otherwise the caller must pass view() to the replicas.
  bool set_view(topology::View next);

  // Call it often: age() counts from the last call at which this node knew a leader of `_system`.
  void note_leader(Time now);
  void note_epoch(NodeId from, MapEpoch epoch);
  // A peer speaks of a partition that is not hosted here, so one of the two maps is old. If the
  // peer's is newer, the next pull does not wait for the log.
  void note_unknown_partition(NodeId from, PartitionId partition);
  // The peer that must be asked for its newer map now. While this node knows a leader of
  // `_system`, a pull waits for map_lag_patience (map_follower.cc): the log usually brings the map.
  std::optional<NodeId> next_pull();
  void pull();  // asks next_pull()
  void on_pull(NodeId from, const wire::MapPull& pull);
  // `catalog` is that of `push`, and belongs to this node's cluster.
  void on_push(NodeId from, const wire::MapPush& push, topology::Catalog catalog);
  // This map as a message: for a peer that pulls it, and for the disk.
  Bytes encode_map() const;
  // Keeps a map that did not come from this node's own `_system`.
  static void store_pulled(const Bytes& push, Turn& turn);

  // True if `node` has not been heard to have this map or a newer one.
  bool lacks(NodeId node, const topology::Catalog& map) const;
  // The reachable members that lack the map, this node included.
  std::set<NodeId> reachable_without(const topology::Catalog& map) const;

  NodeCounters counters() const;
  void check_invariants() const;

 private:
  // The newest map that the frames of a peer in reach have named, while it is newer than this
  // node's. If no such peer is in reach, that of any peer.
  struct Lag {
    NodeId from{};
    MapEpoch epoch{};
    Time since = Time::max();
  };
  bool knows_leader() const;
  std::optional<topology::Catalog> decode_map(const Bytes& stored);
  Result<std::optional<topology::Catalog>> load_pulled();

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  Listener listener_;
  std::shared_ptr<const topology::Catalog> catalog_;
  topology::ViewPtr view_;
  std::string store_key_;  // under which `_system` keeps the map
  std::uint64_t revision_ = 0;
  MapEpoch durable_epoch_;
  Lag lag_;
  Time next_pull_{};
  std::uint64_t pulls_ = 0;
  std::map<NodeId, MapEpoch> heard_epochs_;  // each peer's map, as its newest frame names it
  std::optional<Time> leader_seen_;          // when this node last knew a leader of `_system`
  Time leader_noted_ = Time::max();          // the last call of note_leader()
};

}  // namespace rift::node
