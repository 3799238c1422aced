// The interface through which administrators change the cluster and inspect a node, and what its
// calls return. Node implements it for the shard's thread; other threads use PostAdmin.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/storage.h"
#include "kv/counter_set.h"
#include "kv/dump.h"
#include "kv/latencies.h"
#include "kv/request.h"
#include "kv/status.h"
#include "topology/catalog.h"
#include "topology/changes.h"
#include "topology/loss.h"
#include "topology/users.h"
#include "topology/view.h"

namespace rift {

// Who this node is. `cluster` is zero until the node belongs to one.
struct NodeIdentity {
  NodeId node;
  ClusterId cluster;
  DiskId disk;
  std::uint64_t incarnation = 0;
  // From its configuration, for entering a cluster. Afterwards the cluster map decides.
  std::string region{};
  bool is_expelled = false;  // the members refuse it, so its map is outdated; only in identity()
  friend bool operator==(const NodeIdentity&, const NodeIdentity&) = default;
};

// Who may use a node. loopback: every program of its machine. closed: known users, over TLS.
// insecure: everybody who reaches it. unknown: an earlier release does not say.
enum class Exposure : std::uint8_t { unknown = 0, loopback = 1, closed = 2, insecure = 3 };

// What only the process of a node knows.
struct ProcessStatus {
  std::string release{};  // empty: an earlier release
  Exposure exposure = Exposure::unknown;
  // The earlier of the ends of the node's and the authority's certificates; 0: no TLS.
  WallTime certificate_end{};
  bool ca_expires_first = false;
  std::uint64_t open_files_max = 0;
  std::uint64_t resident_bytes = 0;
  WallTime now{};
  std::string certificate_trouble{};  // why the last reload of node.tls failed; empty: it did not
};

// What a node's own test syncs say about its disk.
struct SyncStatus {
  Duration age{};   // since the start of the newest one that has finished
  Duration wait{};  // how long that one took, or the open one has waited, if that is longer
};

// What a node knows of the network between another member and itself.
struct LinkStatus {
  NodeId peer;
  bool is_heard = false;        // the peer's pings arrive, so that direction works
  Duration round_trip{};        // of the last ping that the peer has answered
  Shortcomings shortcomings{};  // as of that ping; known only within the node's process
};

struct NodeStatus {
  NodeIdentity identity;
  bool ready = false;
  std::string not_ready_because;
  MapEpoch epoch;
  std::vector<NodeId> reachable;
  // Set while this node's clock is off: it then coordinates no writes of ap keyspaces.
  std::optional<topology::ClockSkew> clock_skew = std::nullopt;
  std::optional<env::Space> disk = std::nullopt;   // absent: reported by an older release
  std::optional<Duration> map_age = std::nullopt;  // as in receipts; absent: unknown
  // Every other node in `reachable` has answered a ping within this time; absent: not reported.
  std::optional<Duration> reachable_age = std::nullopt;
  std::vector<ReplicaStatus> replicas;
  NodeCounters counters;
  Latencies latencies{};
  ProcessStatus process{};
  std::optional<SyncStatus> sync{};  // absent: an earlier release
  std::vector<LinkStatus> links{};   // one for each other member; empty in earlier releases

  // 0 if the node does not report the counter.
  std::uint64_t operator[](NodeCounter counter) const { return counters[counter]; }
};

struct StatusReply {
  NodeStatus status;
  std::string client_address;
  std::string peer_address;
};

// One key of a node's local state, for convergence checks and for people.
struct InspectedKey {
  PartitionId partition;
  std::string key;
  Version version;
  bool deleted = false;
  std::uint64_t value_hash = 0;  // XXH3-64
};

struct InspectPage {
  std::vector<InspectedKey> keys;  // in the store's order
  std::string next;                // cursor, empty at the end
};

// A version as the ledger of lost writes keeps it.
struct KeptVersion {
  Version version;
  bool deleted = false;
  bool omitted = false;  // the value was too large to be stored beside the other one
  Bytes value;
};

// An acknowledged write that last-writer-wins discarded although the winner's writer had not seen
// it.
struct ConcurrentLoss {
  PartitionId partition;
  std::string key;
  WallTime seen_at{};
  NodeId seen_by;  // the node on which the two versions met
  KeptVersion loser;
  KeptVersion winner;
};

struct LossPage {
  std::vector<ConcurrentLoss> losses;  // oldest first
  std::string next;                    // cursor, empty at the end
};

// Everything that one node knows of one key.
struct KeyView {
  PartitionId partition;
  std::vector<NodeId> owners;            // by this node's cluster map
  ReplicaRole role = ReplicaRole::none;  // of this node's replica
  NodeId leader;                         // cp
  LogIndex applied;                      // cp
  std::uint64_t pending = 0;             // requests under way in the partition
  bool found = false;                    // a version is stored, possibly a tombstone
  Version version;
  bool deleted = false;
  std::uint64_t value_bytes = 0;
  std::uint64_t value_hash = 0;  // XXH3-64
  WallTime expiry{};             // ap; 0: never
  struct Seen {
    NodeId node;
    std::uint64_t incarnation = 0;
    std::uint64_t sequence = 0;  // this write and all before it
    friend bool operator==(const Seen&, const Seen&) = default;
  };
  std::vector<Seen> seen;      // ap: the version's causal context
  std::vector<NodeId> hinted;  // ap: owners for which this node keeps a hint of the key
  std::vector<NodeId> dirty;   // ap: owners with a bulk hint that covers this version
  // The writes that the value consists of, the oldest first. A plain value has one.
  struct Part {
    NodeId node;  // that took the write
    std::uint64_t hlc = 0;
    std::string value;       // the first bytes of a value, sibling or element
    std::int64_t delta = 0;  // counters: one increment with a request id, or the sum of many
    friend bool operator==(const Part&, const Part&) = default;
  };
  std::vector<Part> parts{};
};

// Administration of the cluster, and inspection of this node. Each call is answered once, through
// `done`, which runs on the shard's thread and must not block.
class Admin {
 public:
  template <class T>
  using Done = std::function<void(Result<T>)>;

  virtual ~Admin() = default;
  virtual void identity(Done<NodeIdentity> done) = 0;
  virtual void status(Done<NodeStatus> done) = 0;
  // Creates the cluster on this node. Every founding node must get the same catalog
  // (topology::found). Done once the catalog is durable. Repeating the call with the same catalog
  // is harmless; another catalog is refused.
  virtual void found(topology::Catalog first, Done<void> done) = 0;
  virtual void catalog(Done<topology::Catalog> done) = 0;
  virtual void map_age(Done<Duration> done) = 0;  // see Receipt::map_age
  // The next five calls change the cluster map through `_system`. Any node that reaches the leader
  // of `_system` can take them. After an error, outcome_of(code) tells whether the map may have
  // changed.
  virtual void create_keyspace(topology::KeyspaceSpec spec, Done<topology::Catalog> done) = 0;
  virtual void drop_keyspace(std::string name, Done<topology::Catalog> done) = 0;
  virtual void alter_keyspace(topology::KeyspaceAlteration change, Done<topology::Catalog> done) = 0;
  virtual void change_members(topology::MemberChange change, Done<topology::Catalog> done) = 0;
  virtual void change_users(topology::UserChange change, Done<topology::Catalog> done) = 0;
  // Makes this node a member of the cluster that `catalog` describes. The node belongs to no
  // cluster yet, and the catalog names it with its own disk. Done once that is durable. Repeating
  // the call with the same cluster is harmless.
  virtual void join(topology::Catalog catalog, Done<void> done) = 0;
  // Transfers the leadership of the partition from this node to `to`. Done once the transfer has
  // begun, not when it ends. If this node does not lead, the error is `not_leader` and names the
  // leader. If `to` is this node, it restarts its wait before it hands over to the first owner.
  virtual void transfer(PartitionId partition, NodeId to, Done<void> done) = 0;
  // Quorum recovery, after an operator has accepted that writes held only by the lost members are
  // gone: each group without a majority starts again from one survivor. If `_system` is such a
  // group, its survivor must take the call. Repeating the call after an interruption continues the
  // recovery.
  virtual void recover(topology::AcceptedLoss loss, Done<topology::Catalog> done) = 0;
  // Lists the keys on this node's own disk, without asking other nodes. `cursor` is empty, or
  // `next` of the previous page. `keys_max` is at most limits::scan_page_keys_max.
  virtual void inspect(std::string keyspace, std::string cursor, std::uint32_t keys_max, Done<InspectPage> done) = 0;
  virtual void inspect_key(std::string keyspace, Bytes key, Done<KeyView> done) = 0;
  // Lists the lost writes of an ap keyspace from this node's own ledger. `losses_max` is at most
  // limits::scan_page_keys_max. A page may be empty without being the last one.
  virtual void conflicts(std::string keyspace, std::string cursor, std::uint32_t losses_max, Done<LossPage> done) = 0;
  // Reads this node's own copy from a snapshot of the store. A dump that nobody continues ends
  // after half a minute. Errors: wrong_node (no sound copy here), overloaded, compacted (the dump
  // has ended).
  virtual void dump(DumpRequest request, Done<DumpPage> done) = 0;
  // Reports how far this node has freed the space of deleted data. `starts` begins a new run.
  virtual void reclaim(bool starts, Done<env::Reclaiming> done) = 0;
};

// Runs a function with the node's Admin on the shard's thread. From any thread; never blocks.
using PostAdmin = std::function<void(std::function<void(Admin&)>)>;

}  // namespace rift
