// The roster says which nodes this one dials and listens to: the members of the applied map, and
// for a while those of a newer map that Admin::join() has offered. It owns Peers, which carries
// that out. Used on the shard's thread.
//
// Invariants, between rounds:
// - An offered map is newer than the applied one.
// - A join waits only while a map is offered, and the oldest join has the first deadline.
// - The router refuses clients exactly while a peer expels this node.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "kv/admin.h"
#include "node/context.h"
#include "node/peers/peers.h"

namespace rift::node {

class Roster {
 public:
  // `starts`: the numbers of the starts from this disk, this one first.
  Roster(const Context& context, std::vector<std::uint64_t> starts);

  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  std::uint64_t this_start() const { return starts_.front(); }

  // Sets what this node says about itself on new connections.
  void introduce(const NodeIdentity& identity);
  // Call it with each new map.
  void follow_map();
  // Dials each member at its present address. This node must have a map.
  void dial_members();
  // `catalog` must be newer than the applied map. Done once this node has applied one that is as
  // new, and that is durable.
  void listen_to_members_of(topology::Catalog catalog, Admin::Done<void> done);
  // As in Peers. Also tells the router.
  bool set_expelled_by(NodeId peer, bool expels);

  // As in Peers, by the applied map and then by the offered one.
  Peers::Verdict judge(const wire::Hello& hello);
  std::optional<NodeId> peer_of(env::ConnectionId connection) const;

  void check_invariants() const;

 private:
  struct OfferedMap {
    topology::Catalog catalog;
    Time until;  // then this node drops it
  };
  struct WaitingJoin {
    Time deadline;
    Admin::Done<void> done;
  };

  void finish_joins();
  void fail_late_joins();

  Env& env_;
  ShardLoop& loop_;
  const MapFollower& map_;
  Router& router_;
  const std::vector<std::uint64_t> starts_;
  Peers peers_;
  std::optional<OfferedMap> offered_;
  std::deque<WaitingJoin> waiting_;  // oldest first
};

}  // namespace rift::node
