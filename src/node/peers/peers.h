// The connections between nodes. Decides which nodes are accepted (by cluster, node id, disk id
// and starts), what this node says about itself, and which addresses are dialled. The network port
// does the work. Used by Node only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "env/network.h"
#include "env/storage.h"
#include "kv/admin.h"
#include "node/env.h"
#include "topology/catalog.h"
#include "wire/node_messages.h"

namespace rift::node {

// Every node speaks wire::protocol_version. This one also speaks the later versions, up to
// protocol_newest. A receiver drops a whole message if it has an unknown field, so a new field
// needs a new version, and is left out for older nodes. Version 2 adds times and a full disk to
// PingAck, and eras (topology::Partition::era) to the map. Version 3 adds PingAck::unreached.
// Version 4 adds merge policies and moves of ap partitions to the map, and the messages of
// comparisons. Other new fields of ap stay zero until every member has taken part in those.
// Version 5 adds users and Keyspace::is_restoring to the map.
// Version 6 adds batches of ap copies, and Partition::is_move_queued to the map.
// Version 7 adds bulk requests, rows, and TTLs above 366 days.
constexpr std::uint32_t protocol_newest = 7;

class Peers {
 public:
  Peers(Env& env, const Options& options) : env_(env), options_(options) {}

  // Reads the newest start seen of each peer.
  Result<void> load(env::Reader& reader);

  // Sets what this node says about itself on new connections. Call it when any of this changes.
  // `starts`: the numbers of the starts from this disk, newest first. They show peers that a disk
  // was copied (identity.h).
  void set_identity(const NodeIdentity& identity, const std::vector<std::uint64_t>& starts, MapEpoch epoch);
  // Dials new members and changed addresses, and forgets members that have gone. An address in
  // Options::dial comes first, then the one that the peer itself has reported, then the map's.
  void follow(const topology::Catalog& catalog);

  // If `peer` is empty, the peer is refused, and `why` gives the reason. `raised`: the peer's start
  // is new. The caller must store it, because judge() sets this only once for each start.
  struct Verdict {
    std::optional<NodeId> peer;
    std::string why;
    bool raised = false;
  };
  // `catalog` is null until this node has a map: then every peer is refused.
  Verdict judge(const wire::Hello& hello, const topology::Catalog* catalog);
  // Call it after judge() has accepted the peer. Returns true if the peer had an open connection
  // on this lane, which it has given up. The caller must treat that one as closed: unbind() will
  // not report it.
  bool bind(env::ConnectionId connection, env::Lane lane, const wire::Hello& hello);
  // A peer and a lane that have no open connection any more.
  struct Ended {
    NodeId peer;
    env::Lane lane = env::Lane::control;
  };
  std::optional<Ended> unbind(env::ConnectionId connection);
  // The newest protocol that both ends of the connection speak.
  std::uint32_t protocol(env::ConnectionId connection) const;
  // Ask this before the map gets eras, which older members cannot read. True if a member last
  // connected with protocol version 1. A member that has not connected since this node's start
  // counts as up to date: otherwise one that is down would keep eras out of the map.
  bool has_older(const topology::Catalog& catalog) const;
  // The same for merge policies and moves: the members that last connected with version 3 or less.
  std::vector<NodeId> without_merges(const topology::Catalog& catalog) const;
  std::vector<NodeId> without_users(const topology::Catalog& catalog) const;  // version 4 or less
  std::set<NodeId> with_batches() const;  // the peers that have announced version 6 or later
  // True for good once every member has announced version 7. The log may then hold entries that
  // earlier releases would skip. So this node's Hello demands that version: they refuse it, and
  // other nodes learn of the upgrade without hearing every member.
  bool has_bulk() const { return has_bulk_; }
  // Returns true once, when has_bulk() becomes true. The caller must store `bulk_name` then.
  bool notice_bulk(const topology::Catalog& catalog);
  static constexpr std::string_view bulk_name = "bulk";
  // The other members that have not connected since this node's start.
  std::vector<NodeId> unheard(const topology::Catalog& catalog) const;
  // The peer at the other end, if `catalog` names it with the disk that it has shown. If a later
  // map names it again, it is heard again.
  std::optional<NodeId> peer_of(env::ConnectionId connection, const topology::Catalog* catalog) const;

  // Notes that the peer at the other end must be dialled at `address`, whatever the map says. This
  // holds until the peer's next start. Returns false if the connection is not from the peer's
  // newest start: two processes may run on copies of one disk.
  bool note_address(env::ConnectionId connection, const std::string& address);

  // A refused peer dials again for ever. Returns how often it was refused since that was last
  // logged, or nothing if it is too early to log it again: the pause doubles each time.
  std::optional<std::uint64_t> count_refusal(NodeId peer, const std::string& why, Time now);

  // The name for wire::node_meta_key() under which load() expects the peer's newest start.
  static std::string start_name(NodeId peer, const DiskId& disk);
  std::uint64_t start_of(NodeId peer, const DiskId& disk) const;

 private:
  std::vector<NodeId> older_than(std::uint32_t wanted, const topology::Catalog& catalog) const;

  Env& env_;
  const Options& options_;
  NodeIdentity identity_;
  bool has_bulk_ = false;
  bool is_bulk_demanded_ = false;  // by a peer
  struct Bound {
    NodeId peer;
    DiskId disk;
    std::uint64_t start = 0;  // the peer's newest start when it connected
    env::Lane lane = env::Lane::control;
    std::uint32_t protocol = wire::protocol_version;
    bool is_given_up = false;  // the peer has opened another one for this lane
    bool is_outlived = false;  // the peer has restarted: late messages are ignored
  };
  std::map<env::ConnectionId, Bound> connections_;
  std::map<std::string, std::uint64_t> starts_;  // the newest seen, by start_name
  std::map<NodeId, std::uint32_t> protocols_;    // as each has last announced it
  std::map<NodeId, std::string> dialled_;
  struct Located {
    DiskId disk;
    std::uint64_t start = 0;
    std::string address;
  };
  std::map<NodeId, Located> located_;
  struct Refused {
    std::string why;
    std::uint64_t times = 0;  // since it was last logged
    Duration pause{};
    Time tell_at{};
  };
  std::map<NodeId, Refused> refused_;
};

}  // namespace rift::node
