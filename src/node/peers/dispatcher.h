// Dispatcher decodes the frames of accepted peers, and hands each message to its replica or to the
// part of the node that it is for. It counts those that nobody can take, and keeps nothing else.
// Owned by Links, on the shard's thread.
#pragma once

#include "node/admin/recoverer.h"
#include "node/context.h"
#include "node/lifecycle.h"
#include "node/peers/address_changes.h"
#include "node/peers/pinger.h"
#include "wire/frame.h"
#include "wire/node_messages.h"

namespace rift::node {

class Dispatcher {
 public:
  struct Receivers {
    Pinger& pinger;
    AddressChanges& addresses;
    Recoverer& recoverer;
    Lifecycle& lifecycle;
  };
  struct Source {
    env::ConnectionId connection;
    env::Lane lane = env::Lane::control;
    NodeId peer;
  };

  Dispatcher(const Context& context, const Receivers& receivers);

  void dispatch(const Source& source, const Bytes& frame);
  const NodeCounters& counters() const { return counters_; }

 private:
  void to_replica(const Source& source, wire::FramePart& part);
  void to_node(const Source& source, const Bytes& message);
  void on_map_push(const Source& source, const wire::MapPush& push);
  void on_publication(wire::Publication& publication);

  Env& env_;
  ShardLoop& loop_;
  MapFollower& map_;
  Router& router_;
  Receivers receivers_;
  NodeCounters counters_;
};

}  // namespace rift::node
