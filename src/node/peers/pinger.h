// Pinger sends this node's pings and answers those of its peers. It owns Liveness, which draws the
// conclusions, and says when these have changed. Used on the shard's thread.
//
// Invariant, between rounds: the published view reaches exactly the members that Liveness reaches.
// So no change of reach stays unpublished.
#pragma once

#include <functional>
#include <optional>

#include "causal/clock.h"
#include "node/context.h"
#include "node/identity.h"
#include "node/peers/liveness.h"
#include "node/peers/peers.h"

namespace rift::node {

class Pinger {
 public:
  struct Parts {
    const Peers& peers;
    const causal::Stamper& stamper;
    std::function<void()> publish_view;  // called when Liveness::view() has changed
  };
  Pinger(const Context& context, Parts parts, const StartState& start);

  const Liveness& liveness() const { return liveness_; }
  // Call it with each new map, and then publish the view.
  void follow_map() { liveness_.set_members(*map_.catalog()); }

  // Call it at Liveness::next_ping(). `attachment` is a message that follows each ping.
  void ping(const Now& now, const std::optional<Bytes>& attachment);
  void on_ping(env::ConnectionId connection, NodeId from, const wire::Ping& ping);
  void on_ack(NodeId from, const wire::PingAck& ack);
  // Call it before a round looks at anything, because the round stamps versions with this clock.
  void check_own_clock(const Now& now);
  // Notes for the peers which replicas are catching up or know no leader, and whether the disk
  // hangs. `probe_wait` is DiskProbe::wait().
  void note_shortcomings(Duration probe_wait);

  void check_invariants() const;

 private:
  void store_stamp_time(const Now& now);

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  const Peers& peers_;
  std::function<void()> publish_view_;
  Liveness liveness_;
};

}  // namespace rift::node
