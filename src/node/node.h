// One node without I/O: the shard loop with its replicas, the routing and forwarding of requests,
// the cluster map that the node has applied, and the interfaces for clients and administrators.
// The server and the simulator run exactly this object; they differ only in the Env. Each part has
// one job. Node passes on what concerns several of them: a new map, a start, a removal.
//
// Everything is called on the shard's thread; create() also before that thread starts. The owner
// must not destroy a Node while its executor may still run tasks of it: the server stops the
// reactor first, the simulator drops the tasks of a crashed node.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "kv/admin.h"
#include "kv/request_handler.h"
#include "node/admin/dumps.h"
#include "node/env.h"
#include "node/identity.h"
#include "node/loop/disk_probe.h"
#include "node/loop/shard_loop.h"
#include "node/map/map_follower.h"
#include "node/map/replica_host.h"
#include "node/peers/liveness.h"
#include "node/peers/peers.h"
#include "node/routing/fan_out.h"
#include "node/routing/router.h"
#include "node/txn/transactions.h"
#include "wire/node_messages.h"

namespace rift::node {

// The epoch of a map that only reports the sender's own addresses. It is never adopted, because
// the first map of a cluster has the same epoch, and every member knows that one.
constexpr MapEpoch move_epoch{1};

class Node final : public RequestHandler, public Admin, private env::NetworkEvents, private LoopEvents {
 public:
  // Reads the disk, makes what it found durable, then starts the replicas and the network: ready()
  // becomes true in a later task. Errors: invalid (the data directory of another node), corruption,
  // overloaded (the disk has no room).
  static Result<std::unique_ptr<Node>> create(Options options, Env env);
  ~Node() override = default;

  bool ready() const { return ready_; }
  // Sets the addresses at which clients and other nodes reach this one, as soon as they are known.
  // If the map has others, the node was moved, and it tells its peers (members.cc).
  void advertise(std::string client_address, std::string peer_address);
  // Refuses new work, and gives writes in flight some time (stop_patience in lifecycle.cc) to end
  // or to become hints. If nothing is pending then, it stores the mark of a clean stop. Calls
  // `done` in any case, even if the disk hangs.
  void stop(Task done);
  // Sends the message once to the member `to`, or else to each other member (Env::on_publication).
  // It is lost for those that are out of reach.
  void publish(const Bytes& channel, const Bytes& message, NodeId to = NodeId());

  // RequestHandler
  void attach(SinkId id, std::unique_ptr<ReplySink> sink) override { router_.attach(id, std::move(sink)); }
  void detach(SinkId id) override { fan_out_.detach(id); }
  void submit(SinkId id, std::vector<Request> requests) override { fan_out_.submit(id, std::move(requests)); }
  void cancel(SinkId id, std::vector<RequestId> requests) override { fan_out_.cancel(id, requests); }

  // Admin
  void identity(Done<NodeIdentity> done) override;
  void status(Done<NodeStatus> done) override;
  void found(topology::Catalog first, Done<void> done) override;
  void catalog(Done<topology::Catalog> done) override;
  void map_age(Done<Duration> done) override;
  void create_keyspace(topology::KeyspaceSpec spec, Done<topology::Catalog> done) override;
  void drop_keyspace(std::string name, Done<topology::Catalog> done) override;
  void alter_keyspace(topology::KeyspaceAlteration spec, Done<topology::Catalog> done) override;
  void change_members(topology::MemberChange change, Done<topology::Catalog> done) override;
  void change_users(topology::UserChange change, Done<topology::Catalog> done) override;
  void join(topology::Catalog catalog, Done<void> done) override;
  void transfer(PartitionId partition, NodeId to, Done<void> done) override;
  void recover(topology::AcceptedLoss loss, Done<topology::Catalog> done) override;
  void inspect(std::string keyspace, std::string cursor, std::uint32_t keys_max, Done<InspectPage> done) override;
  void reclaim(bool starts, Done<env::Reclaiming> done) override;
  void inspect_key(std::string keyspace, Bytes key, Done<KeyView> done) override;
  void conflicts(std::string keyspace, std::string cursor, std::uint32_t losses_max, Done<LossPage> done) override;
  void dump(DumpRequest request, Done<DumpPage> done) override;

  // The status without the sleeping replicas, which have no fault to report (Replica::sleep).
  NodeStatus brief_status() { return status_of(ShardLoop::Listing::awake); }
  // Shows each running replica to `look`. For tests and the simulator, on the shard's thread.
  void visit(const std::function<void(const Replica&)>& look) const { loop_.visit(look); }

 private:
  // Makes the next map from the one that this node has applied. May run several times, for example
  // after a conflict with another change. The same epoch means that there is nothing to change.
  using CatalogChange = std::function<Result<topology::Catalog>(const topology::Catalog&)>;
  struct CatalogAttempt;
  struct DroppedKeyspace;

  Node(Options options, Env env, const StartState& start);

  // LoopEvents
  void on_round(const Now& now) override;
  void on_reply(Response response, bool last) override { router_.on_reply(std::move(response), last); }
  void on_applied(const env::WriteBatch& batch, std::size_t first) override;
  void on_stopped(PartitionId partition, const std::string& why) override { router_.on_stopped(partition, why); }
  void on_flush() override {
    transactions_.deliver();
    router_.flush();
  }
  void check_invariants() const override {
    router_.check_invariants();
    fan_out_.check_invariants();
  }
  bool takes_notes() const override { return router_.meter().takes_notes(); }
  void on_note(const Note& note) override { router_.on_note(note); }

  NodeStatus status_of(ShardLoop::Listing listing);  // admin.cc

  // lifecycle.cc
  Result<void> load();
  void begin();
  void say_farewell();
  void on_farewell(NodeId from, bool is_answer);
  void wait_until_idle(Time give_up, Task done);
  bool is_idle() const;
  bool may_stop_clean() const;
  void leave_clean_mark(Time give_up, Task done);

  // map.cc: the cluster map that this node has applied, and what a new map leads to
  // Replaces the map if this one is newer. It must be committed, because this node deletes its
  // replicas of partitions that the map no longer names.
  void adopt(topology::Catalog catalog);
  void start_missing_replicas(Turn& turn);
  void start_replica(const topology::Keyspace& keyspace, const topology::Partition& partition, Turn& turn);
  void remove_released_replicas();
  // Stops the replica and answers its requests. Its records stay on the disk.
  void drop_replica(PartitionId partition, Code code, const std::string& why);
  void remove_stored_replica(PartitionId partition, Code code, const std::string& why, Turn& turn);
  void delete_dropped_losses();
  void publish_view();
  void report_map();
  void read_map_again();
  void read_map(Turn& turn);

  // links.cc
  env::Admission accept(env::ConnectionId connection, env::Lane lane, ByteView hello) override;
  void receive(env::ConnectionId connection, env::Lane lane, Bytes frame) override;
  void closed(env::ConnectionId connection) override;
  void link_up(NodeId peer, env::Lane lane) override;
  void link_down(NodeId peer, env::Lane lane) override;
  void link_refused(NodeId peer) override;
  void link_expelled(NodeId peer) override;
  void on_process_ended(NodeId peer);
  void on_disconnect(NodeId peer, env::Lane lane);
  void on_node_message(env::ConnectionId connection, NodeId from, const Bytes& message);
  void store_stamp_time(const Now& now);
  // Sends the pings and does the node's other periodic work, at each Liveness::next_ping().
  void ping();
  void pull_map();
  void on_map_pull(NodeId from, const wire::MapPull& pull);
  void on_map_push(env::ConnectionId connection, NodeId from, const wire::MapPush& push);

  // recover.cc
  void recover_damaged(topology::AcceptedLoss loss, Done<topology::Catalog> done);
  Result<Mode> accept_damage(const topology::AcceptedLoss& loss, Turn& turn);
  void recover_groups(topology::AcceptedLoss loss, Done<topology::Catalog> done);
  void write_loss(topology::AcceptedLoss loss, Done<topology::Catalog> done);
  Result<void> recover_system(Turn& turn);
  void follow_recoveries(Turn& turn);
  Result<void> follow_recovery(const topology::Partition& partition, Turn& turn);
  Result<void> recover_quorum_here(const topology::Partition& partition, std::uint32_t times, Turn& turn);
  Result<void> restart_as_learner(const topology::Partition& partition, Turn& turn);
  void on_successor_message(PartitionId partition, std::uint64_t generation, const Bytes& message);

  // members.cc
  std::optional<Bytes> map_with_own_address() const;
  void on_moved_member(env::ConnectionId connection, NodeId from, const topology::Catalog& report);
  void clear_finished_evictions();
  void finish_moves();
  void follow_resyncs();
  topology::Catalog pace_moves(topology::Catalog changed) const;
  void listen_to_members_of(topology::Catalog catalog, Done<void> done);
  void finish_joins();
  void fail_late_joins();
  void follow_members();
  Peers::Verdict judge(const wire::Hello& hello);
  std::optional<NodeId> peer_of(env::ConnectionId connection) const;

  // admin.cc, keyspaces.cc
  Result<void> write_founding(const topology::Catalog& first, const Bytes& record, Turn& turn);
  void change_catalog(CatalogChange change, Done<topology::Catalog> done);
  void try_change(std::shared_ptr<CatalogAttempt> attempt);
  Result<topology::Catalog> readable_by_all(Result<topology::Catalog> changed) const;
  void confirm(std::shared_ptr<CatalogAttempt> attempt, Result<topology::Catalog> answer);
  void retry_change(std::shared_ptr<CatalogAttempt> attempt, Error error);
  Done<topology::Catalog> once_heard(Done<topology::Catalog> done);
  void await_hearers(std::shared_ptr<const topology::Catalog> map, Done<topology::Catalog> done, Time all_until,
                     Time any_until);
  std::vector<std::vector<NodeId>> possible_voters(const topology::Keyspace& keyspace,
                                                   const topology::Partition& partition) const;
  static std::size_t unaware_max(const std::vector<std::vector<NodeId>>& groups);
  void await_drop_heard(std::shared_ptr<DroppedKeyspace> dropped);
  std::vector<NodeId> unaware_members(const DroppedKeyspace& dropped) const;

  // inspection.cc
  Result<InspectPage> inspect_page(const topology::Keyspace& keyspace, const std::string& cursor, std::size_t keys_max);
  Result<LossPage> loss_page(const topology::Keyspace& keyspace, const std::string& cursor, std::size_t losses_max);

  Options options_;
  Env env_;
  NodeIdentity identity_;
  // Set when a member of a cluster dials this node, which belongs to none: that cluster knows the
  // node with another disk, or has added it and join() is still to come.
  struct Claim {
    ClusterId cluster;
    NodeId by;
    Time at;
  };
  std::optional<std::string> why_claimed() const;
  const std::vector<std::uint64_t> starts_;  // numbers of the starts from this disk, this one first
  bool ready_ = false;
  // In this order: each part may hold references to the ones before it.
  ShardLoop loop_;
  MapFollower map_;
  Router router_;
  FanOut fan_out_{router_, map_};
  Transactions transactions_{router_, loop_, map_};
  Peers peers_;
  ReplicaHost replicas_;
  Liveness liveness_;
  DiskProbe disk_probe_{env_};
  Dumps dumps_{loop_, env_.storage, identity_.incarnation};
  // A newer map that join() was given. This node also listens to its members (members.cc).
  struct OfferedMap {
    topology::Catalog catalog;
    Time until;  // then this node drops it
  };
  struct WaitingJoin {
    Time deadline;
    Done<void> done;
  };
  struct Joins {
    std::optional<Claim> claim;
    std::optional<OfferedMap> offered_map;
    std::deque<WaitingJoin> waiting;  // unanswered calls, oldest first
  };
  Joins joins_;
  // What this node is writing into the map.
  struct MapChanges {
    std::set<std::pair<PartitionId, NodeId>> cleared_evictions;
    std::set<NodeId> moved_members;  // their new addresses
    bool finishes_moves = false;
    bool ends_losses = false;
  };
  MapChanges under_way_;
  struct OwnAddresses {
    std::string client;
    std::string peer;
  };
  OwnAddresses advertised_;  // empty: unknown
  // By name: dropped keyspaces that some members may still serve, because they have not heard of
  // the drop.
  std::map<std::string, std::shared_ptr<DroppedKeyspace>> unheard_drops_;
  NodeCounters counters_;
};

}  // namespace rift::node
