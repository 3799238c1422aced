// Links takes the events of the network. It accepts or refuses connections as the roster says,
// passes frames to its Dispatcher, and tells the router and the replicas of broken links and of
// peers that have died. Peers holds the state of the connections. Used on the shard's thread.
#pragma once

#include <functional>

#include "env/network.h"
#include "node/admin/joiner.h"
#include "node/context.h"
#include "node/map/replica_host.h"
#include "node/peers/dispatcher.h"
#include "node/peers/roster.h"

namespace rift::node {

class Links final : public env::NetworkEvents {
 public:
  struct Parts {
    Roster& roster;
    Joiner& joiner;
    ReplicaHost& replicas;
    std::function<void()> on_protocol;  // called when a peer has told its protocol version
  };
  Links(const Context& context, Parts parts, const Dispatcher::Receivers& receivers);

  env::Admission accept(env::ConnectionId connection, env::Lane lane, ByteView hello) override;
  void receive(env::ConnectionId connection, env::Lane lane, Bytes frame) override;
  void closed(env::ConnectionId connection) override;
  void link_up(NodeId peer, env::Lane lane) override;
  void link_down(NodeId peer, env::Lane lane) override;
  void link_refused(NodeId peer) override;
  void link_expelled(NodeId peer) override;

  void publish(const Bytes& channel, const Bytes& message, NodeId to);  // see Node::publish()
  NodeCounters counters() const;

 private:
  env::Admission refuse(const wire::Hello& hello, const Peers::Verdict& verdict);
  void note_protocols();
  void note_new_start(const wire::Hello& hello, bool has_run_before);
  void on_process_ended(NodeId peer);
  void on_disconnect(NodeId peer, env::Lane lane);

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  Router& router_;
  Roster& roster_;
  Peers& peers_;
  Joiner& joiner_;
  ReplicaHost& replicas_;
  std::function<void()> on_protocol_;
  Dispatcher dispatcher_;
  NodeCounters counters_;
};

}  // namespace rift::node
