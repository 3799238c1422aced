// AddressChanges brings the new addresses of a member into the cluster map. A node that starts at
// other addresses than the map's reports them with its pings. Each peer then dials it there, and
// edits the map. Used on the shard's thread.
//
// Invariant, between rounds: MapEditor has an open edit for each member that is marked as being
// written. A member that stayed marked could never move again.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/context.h"
#include "node/map/map_editor.h"
#include "node/peers/roster.h"

namespace rift::node {

// The epoch of a map that only reports the sender's own addresses. It is never adopted, because
// the first map of a cluster has the same epoch, and every member knows that one.
constexpr MapEpoch move_epoch{1};

class AddressChanges {
 public:
  AddressChanges(const Context& context, Roster& roster, MapEditor& editor);

  void advertise(std::string client_address, std::string peer_address);
  // Returns a message for the peers with this node's addresses. Nothing if the map has them.
  std::optional<Bytes> own_report() const;
  // `report` has move_epoch, and belongs to this node's cluster.
  void on_report(env::ConnectionId connection, NodeId from, const topology::Catalog& report);

  void check_invariants() const;

 private:
  Env& env_;
  const Options& options_;
  const MapFollower& map_;
  const Router& router_;
  Roster& roster_;
  MapEditor& editor_;
  std::string client_address_;      // of this node; empty: unknown
  std::string peer_address_;        // likewise
  std::set<NodeId> being_written_;  // the members whose new addresses go into the map
};

}  // namespace rift::node
