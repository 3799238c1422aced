// The connections between nodes. Decides which nodes are accepted (by cluster, node id, disk id
// and starts), what this node says about itself, and which addresses are dialled. The network port
// does the work. Owned by Roster.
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
#include "node/peers/reconnects.h"
#include "topology/catalog.h"
#include "wire/node_messages.h"

namespace rift::node {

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
  // `expels`: the refused peer is a former member, or runs on an outdated copy of a member's disk.
  struct Verdict {
    std::optional<NodeId> peer;
    std::string why;
    bool raised = false;
    bool expels = false;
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
  // Whether the peer's address refuses the connections of this node.
  void set_refusing(NodeId peer, bool refuses);
  // True, once, if the peer refuses connections and has closed its own. Nothing more arrives from
  // it then. A peer that still sends is alive, whatever a firewall answers in its name.
  bool take_death(NodeId peer);
  // Whether the peer expels this node. That lasts until one of those peers accepts it, or all have
  // left its map. Returns true if this is news.
  bool set_expelled_by(NodeId peer, bool expels);
  // One of the peers that expel this node, or 0.
  NodeId expelled_by() const { return expelled_by_.empty() ? NodeId() : *expelled_by_.begin(); }
  const Reconnects& reconnects() const { return reconnects_; }
  // The next four answer by the table in wire/protocol.h.
  bool speaks(env::ConnectionId connection, wire::Feature feature) const;  // both ends do
  // The members that last connected without the feature. One that has not connected since this
  // node's start is not listed: otherwise a member that is down would keep the feature from all.
  std::vector<NodeId> lacking(wire::Feature feature, const topology::Catalog& catalog) const;
  std::set<NodeId> having(wire::Feature feature) const;  // the peers that have announced it
  // True if this node's Hello demands the feature, so that earlier releases refuse it. That begins
  // for good once every member has announced a feature that enters the Raft log, whose entries they
  // would skip. Other nodes learn of the upgrade from the demand, without hearing every member.
  bool demands(wire::Feature feature) const { return has_feature(demanded_, feature); }
  std::uint32_t demanded() const { return demanded_; }
  // Returns true when the demand rises. The caller must store demanded() under `demand_name` then.
  bool raise_demand(const topology::Catalog& catalog);
  static constexpr std::string_view demand_name = "bulk";  // earlier releases stored 1 for it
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
  Env& env_;
  const Options& options_;
  NodeIdentity identity_;
  std::uint32_t demanded_ = wire::protocol_oldest;
  std::uint32_t demanded_by_peers_ = wire::protocol_oldest;
  struct Bound {
    NodeId peer;
    DiskId disk;
    std::uint64_t start = 0;  // the peer's newest start when it connected
    env::Lane lane = env::Lane::control;
    std::uint32_t protocol = wire::protocol_oldest;
    bool is_given_up = false;  // the peer has opened another one for this lane
    bool is_outlived = false;  // the peer has restarted: late messages are ignored
  };
  std::map<env::ConnectionId, Bound> connections_;
  std::map<std::string, std::uint64_t> starts_;  // the newest seen, by start_name
  std::map<NodeId, std::uint32_t> protocols_;    // the newest that this node shares with each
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
  std::set<NodeId> refusing_;
  std::set<NodeId> expelled_by_;
  Reconnects reconnects_;
};

}  // namespace rift::node
