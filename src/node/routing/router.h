// The requests that this node has taken: from clients, from other nodes and from itself. Finds the
// node that serves each of them, hands it to the replica here or forwards it, and returns the
// answers. Used by Node on the shard's thread.
//
// Invariants, between rounds: each forwarded request has a deadline, and none came from a peer. So
// a request makes at most one hop, and its client gets an answer.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/loop/shard_loop.h"
#include "node/map/map_follower.h"
#include "node/routing/farewells.h"
#include "node/routing/forward_window.h"
#include "node/routing/leader_wait.h"
#include "node/routing/requests.h"
#include "wire/protocol.h"

namespace rift::node {

// What clients, the status and the log say of a node that `peer` has expelled.
std::string why_expelled(NodeId peer);

class Router {
 public:
  Router(Env& env, const Options& options, ShardLoop& loop, const MapFollower& map);

  // Requests are refused before start() and after stop().
  void start() { stage_ = std::max(stage_, Stage::serving); }
  void stop() { stage_ = Stage::stopping; }
  bool is_stopping() const { return stage_ == Stage::stopping; }
  Farewells& farewells() { return farewells_; }
  // While it is not 0, clients are refused. See Peers::expelled_by().
  void set_expelled_by(NodeId peer) { expelled_by_ = peer; }
  NodeId expelled_by() const { return expelled_by_; }
  void set_demanded(std::uint32_t protocol) { demanded_ = protocol; }  // see Peers::demands()
  bool demands(wire::Feature feature) const { return has_feature(demanded_, feature); }
  // It takes each opened txn that needs two phases, and must answer it through on_reply().
  using Coordinate = std::function<void(Request, const topology::Keyspace&)>;
  void set_coordinator(Coordinate coordinate) { coordinate_ = std::move(coordinate); }
  void set_regional_peers(std::set<NodeId> peers) { regional_peers_ = std::move(peers); }
  // Call it several times a second. A long time without a call means that the process has stood
  // still, and that the requests which it reads next may be just as old.
  void note_awake(Time now);

  // As in RequestHandler.
  void attach(SinkId id, std::unique_ptr<ReplySink> sink) { sinks_[id] = std::move(sink); }
  void detach(SinkId id);
  void submit(SinkId id, std::vector<Request> requests);
  void cancel(SinkId id, const std::vector<RequestId>& requests);

  // Answers a client's request that was not submitted here.
  void answer(SinkId id, Response response);

  // The caller must schedule a round afterwards: a refusal leaves only with the next flush().
  void route(Origin origin, Request request);
  // An answer of a replica on this node, or of the node to which the request was forwarded.
  void on_reply(Response response, bool last);
  // Sends what was collected: messages to peers and answers to clients.
  void flush();
  void on_note(const Note& note) { meter_.note(note, loop_.now().steady); }

  void take_forward(NodeId from, Request request);
  void take_forward_reply(NodeId from, Response response);
  // A connection with the peer broke. Answers may have been in flight on it, and nobody sends them
  // again. So the requests that were forwarded to the peer fail, except for reads that another
  // owner of an ap partition can take.
  void on_disconnect(NodeId peer, const std::string& why);

  // These answer the open requests of a replica that is removed, or has stopped. The outcome of its
  // writes is unknown.
  void on_removed(PartitionId partition, Code code, const std::string& why);
  void on_stopped(PartitionId partition, const std::string& reason);

  LeaderWait& leader_wait() { return leader_wait_; }
  const Meter& meter() const { return meter_; }
  std::size_t open_requests() const { return requests_.size(); }
  bool has_forwards() const { return requests_.next_forward_deadline().has_value(); }
  const NodeCounters& counters() const { return counters_; }
  void check_invariants() const {
    requests_.check_invariants();
    taken_forwards_.check_invariants();
  }

 private:
  // Requests::open() and finish(), with the meter.
  RequestId open_request(Origin origin, Request& request, const topology::Keyspace& keyspace, bool may_forward);
  void finish(Response response);
  void name_map(Receipt& receipt) const;
  void give_up(RequestId request);
  bool ends_forwarded_watch(OpenRequest& open, const Response& response);
  Result<const topology::Keyspace*> find_keyspace(const Request& request) const;
  Response refuse_unplaced(const Request& request, const Error& error) const;
  bool has_stood_still(Time now) const;
  bool may_be_old(const Request& request) const;
  // Hands the request to the replica on this node.
  void serve(Origin origin, Request request, const topology::Keyspace& keyspace);
  void submit_here(Request request);
  NodeId local_leader(PartitionId partition) const;
  void wait_for_leader(Request request);
  void end_leader_waits();
  void coordinate(Origin origin, Request request, const topology::Keyspace& keyspace);

  // forwarding.cc
  void forward(Origin origin, Request request, const topology::Keyspace& keyspace,
               const topology::Partition& partition);
  void send_forward(RequestId id, NodeId to, Request request);
  bool may_forward_to(NodeId peer, Mode mode) const;
  NodeId server_of(const topology::Partition& partition, Mode mode) const;
  NodeId target_of(const Request& request, Mode mode, const topology::Partition& partition) const;
  bool forward_again(OpenRequest& open, const Response& response);
  NodeId owner_instead(const OpenRequest& open, const Response& response) const;
  bool forward_to_leader(OpenRequest& open, const Response& response);
  bool forward_to_next_owner(OpenRequest& open, const Response& response);
  void note_leader(const OpenRequest& open, const Response& response);
  void answer_peer(NodeId peer, Response response);
  void fail_unsent_forwards(const std::vector<RequestId>& ids);
  void fail_forwards(const std::vector<RequestId>& ids, Code code, const std::string& why);
  void expire_forwards();
  void arm_forward_timer(Time deadline);

  Env& env_;
  const Options& options_;
  ShardLoop& loop_;
  const MapFollower& map_;
  std::set<NodeId> regional_peers_;  // those with wire::Feature::regions
  std::uint32_t demanded_ = 0;
  Coordinate coordinate_;
  enum class Stage : std::uint8_t { starting, serving, stopping };
  Stage stage_ = Stage::starting;
  NodeId expelled_by_;
  Farewells farewells_;
  Requests requests_;
  Meter meter_{options_.self, options_.slow_after, env_.log};
  std::map<SinkId, std::unique_ptr<ReplySink>> sinks_;
  ForwardWindow taken_forwards_;
  LeaderWait leader_wait_;
  // As answers have named them, or the owner to ask next if the last one could name nobody. May be
  // out of date.
  std::map<PartitionId, NodeId> known_leaders_;
  std::set<Time> forward_timers_;  // set and not yet fired
  Time last_awake_ = Time::max();  // as of note_awake()
  Time reads_old_until_{};         // requests that are read until then may be old
  // Scripts read `forwarded`, so it exists from the start.
  NodeCounters counters_ = {{NodeCounter::forwarded, 0}};
};

}  // namespace rift::node
