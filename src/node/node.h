// One node without I/O: the shard loop with its replicas, the routing and forwarding of requests,
// the cluster map that the node has applied, and the interfaces for clients and administrators.
// The server and the simulator run exactly this object; they differ only in the Env.
//
// Node has no state of its own. It wires its parts, and forwards each call to the part whose job it
// is. It also passes on the events that concern several parts, in a fixed order: the start, a new
// map, a new view, and the tick.
//
// Everything is called on the shard's thread; create() also before that thread starts. The owner
// must not destroy a Node while its executor may still run tasks of it: the server stops the
// reactor first, the simulator drops the tasks of a crashed node.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "kv/admin.h"
#include "kv/request_handler.h"
#include "node/admin/inspector.h"
#include "node/admin/joiner.h"
#include "node/admin/keyspace_drops.h"
#include "node/admin/recoverer.h"
#include "node/admin/status_reporter.h"
#include "node/context.h"
#include "node/env.h"
#include "node/identity.h"
#include "node/lifecycle.h"
#include "node/loop/shard_loop.h"
#include "node/map/map_editor.h"
#include "node/map/map_follower.h"
#include "node/map/map_upkeep.h"
#include "node/map/replica_keeper.h"
#include "node/peers/address_changes.h"
#include "node/peers/links.h"
#include "node/peers/pinger.h"
#include "node/peers/roster.h"
#include "node/routing/fan_out.h"
#include "node/routing/router.h"
#include "node/txn/transactions.h"

namespace rift::node {

class Node final : public RequestHandler, public Admin, private LoopEvents {
 public:
  // Reads the disk, makes what it found durable, then starts the replicas and the network: ready()
  // becomes true in a later task. Errors: invalid (the data directory of another node), corruption,
  // overloaded (the disk has no room).
  static Result<std::unique_ptr<Node>> create(Options options, Env env);
  ~Node() override = default;

  bool ready() const { return lifecycle_.has_started(); }
  // Sets the addresses at which clients and other nodes reach this one, as soon as they are known.
  // If the map has others, the node was moved, and it tells its peers (AddressChanges).
  void advertise(std::string client_address, std::string peer_address);
  // Refuses new work, and gives writes in flight some time (stop_patience in lifecycle.cc) to end
  // or to become hints. If nothing is pending then, it stores the mark of a clean stop. Calls
  // `done` in any case, even if the disk hangs.
  void stop(Task done) { lifecycle_.stop(std::move(done)); }
  // Sends the message once to the member `to`, or else to each other member (Env::on_publication).
  // It is lost for those that are out of reach.
  void publish(const Bytes& channel, const Bytes& message, NodeId to = NodeId()) {
    links_.publish(channel, message, to);
  }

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
  NodeStatus brief_status() { return status_.report(ShardLoop::Listing::awake, counters()); }
  // Shows each running replica to `look`. For tests and the simulator, on the shard's thread.
  void visit(const std::function<void(const Replica&)>& look) const { loop_.visit(look); }

 private:
  Node(Options options, Env env, const StartState& start);
  Context context() { return {.env = env_, .options = options_, .loop = loop_, .map = map_, .router = router_}; }

  // LoopEvents
  void on_round(const Now& now) override { pinger_.check_own_clock(now); }
  void on_reply(Response response, bool last) override { router_.on_reply(std::move(response), last); }
  void on_applied(const env::WriteBatch& batch, std::size_t first) override { map_.on_applied(batch, first); }
  void on_stopped(PartitionId partition, const std::string& why) override { router_.on_stopped(partition, why); }
  void on_flush() override;
  bool takes_notes() const override { return router_.meter().takes_notes(); }
  void on_note(const Note& note) override { router_.on_note(note); }
  void check_invariants() const override;

  Result<void> load();
  void start();
  void tick();  // at each Liveness::next_ping()
  void on_map(bool is_first);
  void publish_view();
  void report_protocol();
  NodeCounters counters() const;

  Options options_;
  Env env_;
  // In this order: each part may hold references to the ones before it.
  ShardLoop loop_;
  MapFollower map_;
  Router router_;
  FanOut fan_out_;
  Transactions transactions_;
  Roster roster_;
  ReplicaKeeper replicas_;
  Joiner joiner_;
  MapEditor editor_;
  MapUpkeep upkeep_;
  KeyspaceDrops drops_;
  AddressChanges addresses_;
  Recoverer recoverer_;
  Pinger pinger_;
  Lifecycle lifecycle_;
  Links links_;
  Inspector inspector_;
  StatusReporter status_;
};

}  // namespace rift::node
