// Whole Nodes over kit::MapStore in virtual time. Each runs in a "seat"; the test itself plays the
// peers that have no seat. Frames arrive in the order in which they were sent, and only a cut link
// loses them. This is not the simulator: there is no skew, no delay and no seed. The tests of
// src/node use it, on their thread.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/node.h"
#include "tests/kit/requests.h"
#include "tests/unit/node/loop_world.h"
#include "wire/keys.h"
#include "wire/node_messages.h"

namespace rift::node {

struct Letter {
  NodeId to;
  env::Lane lane = env::Lane::data;
  PartitionId partition;
  Bytes message;

  // Empty if it is another message.
  template <class M>
  std::optional<M> as() const {
    const auto decoded = wire::decode<wire::NodeMessage>(message);
    const M* found = decoded ? std::get_if<M>(&*decoded) : nullptr;
    return found == nullptr ? std::nullopt : std::optional(*found);
  }
};

// The network of one node. It records what the node sends, as single messages and as frames for
// the nodes in other seats.
class Post final : public env::Network {
 public:
  void start(env::NetworkEvents& owner) override { events = &owner; }
  void set_hello(Bytes bytes) override { hello = std::move(bytes); }
  void dial(NodeId peer, const std::string& address) override { dialled[peer] = address; }
  void forget(NodeId peer) override { dialled.erase(peer); }
  bool send(NodeId peer, env::Lane lane, Bytes frame) override;
  void close(env::ConnectionId) override {}

  struct Sent {
    NodeId to;
    env::Lane lane;
    Bytes frame;
  };
  env::NetworkEvents* events = nullptr;
  Bytes hello;
  std::map<NodeId, std::string> dialled;
  std::vector<Sent> frames;
  // All messages except pings.
  std::vector<Letter> letters;
  // Peers to which there is no connection.
  std::set<NodeId> refused;
  bool keeps_letters = true;
};

struct Seat {
  NodeId id;
  kit::MapStore store;
  ManualExecutor executor;
  Post network;
  std::unique_ptr<Log> log = make_null_log();
  Recorder recorder;
  std::vector<Error> fatal;
  std::uint64_t seed = 0;
  cp::Tuning cp;           // used from the next start on
  bool hold_disk = false;  // syncs do not finish
  std::vector<Response> replies;
  std::function<void()> at_delivery;  // called before each delivery
  // The number of replies in each call of ReplySink::deliver.
  std::vector<std::size_t> deliveries;
  // Last, because it uses the members above.
  std::unique_ptr<Node> node;
};

class NodeWorld {
 public:
  static constexpr SinkId sink{1};

  // Starts n1..n<nodes>, each in its own seat.
  explicit NodeWorld(std::uint32_t nodes = 1);
  ~NodeWorld();
  NodeWorld(const NodeWorld&) = delete;
  NodeWorld& operator=(const NodeWorld&) = delete;

  Seat& seat(std::uint32_t n = 1) { return *seats_.at(NodeId(n)); }
  Node& node(std::uint32_t n = 1) { return *seat(n).node; }

  // Starts and stops.
  Result<void> start(std::uint32_t n = 1);
  void kill(std::uint32_t n = 1);  // keeps what was applied
  void lose_power(std::uint32_t n = 1);
  // Stops the node and waits until it reports the end. Returns false if it never does.
  bool stop(std::uint32_t n = 1);

  // Time. settle() runs everything that is due now; pass() advances in steps of five milliseconds.
  void settle();
  void pass(Duration by);
  bool pass_until(const std::function<bool()>& done, Duration most = std::chrono::seconds(20));

  // Maps. A catalog with `members` nodes and `_system` on all of them. Nodes with a seat have the
  // identity of their real disk.
  topology::Catalog first_catalog(std::uint32_t members) const;
  static void add(topology::Catalog& catalog, const std::string& name, Mode mode,
                  std::vector<std::vector<NodeId>> owners);
  static PartitionId partition_of(const topology::Catalog& catalog, const std::string& name) {
    return catalog.find(name)->partitions.front().id;
  }
  // Founds the cluster on every seat, and waits until each node serves.
  void found(const topology::Catalog& catalog);
  Result<void> found_one(const topology::Catalog& catalog, std::uint32_t n = 1);
  // Waits for a leader in every group on this seat whose owners all have seats.
  void await_leaders(std::uint32_t n = 1);

  // Clients.
  RequestId submit(Request request, std::uint32_t n = 1);
  std::optional<Response> take_reply(RequestId id, std::uint32_t n = 1);
  // Submits a request and lets time pass until the reply.
  Response call(Request request, std::uint32_t n = 1);
  NodeStatus status(std::uint32_t n = 1);
  std::uint64_t counter(NodeCounter which, std::uint32_t n = 1) { return status(n)[which]; }

  // Peers without a seat.
  // The peer answers pings, and its clock is right.
  void play(NodeId peer) { played_.insert(peer); }
  void silence(NodeId peer) { played_.erase(peer); }
  bool say_hello(NodeId peer, const wire::Hello& hello, env::ConnectionId connection, std::uint32_t n = 1);
  // The hello that matches the founded catalog.
  wire::Hello hello_of(NodeId peer) const;
  // Sends a message from `peer`. The first one also opens the connection.
  void say(NodeId peer, PartitionId partition, Bytes message, std::uint32_t n = 1);
  void say(NodeId peer, PartitionId partition, const wire::NodeMessage& message, std::uint32_t n = 1) {
    say(peer, partition, wire::encode_message(message), n);
  }
  // The forwarded requests that this node has sent to `peer`, oldest first.
  std::vector<Request> forwards_to(NodeId peer, std::uint32_t n = 1);

  void cut(std::uint32_t a, std::uint32_t b);
  void heal() { cuts_.clear(); }

 private:
  bool are_led(const NodeStatus& status) const;
  bool deliver();
  void deliver(NodeId from, Post::Sent sent);
  void answer_pings(NodeId from, NodeId peer, const Bytes& frame);
  std::optional<env::ConnectionId> connection(NodeId from, NodeId to, env::Lane lane, const Bytes& hello);
  void drop_connections(NodeId node);

  std::map<NodeId, std::unique_ptr<Seat>> seats_;
  std::set<NodeId> played_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::map<std::tuple<NodeId, NodeId, env::Lane>, env::ConnectionId> connections_;
  std::optional<topology::Catalog> catalog_;
  std::uint64_t last_connection_ = 0;
  std::uint64_t last_request_ = 0;
};

// Changes the keyspace of a request; the builders in kit use "k".
inline Request in(const std::string& keyspace, Request request) {
  request.keyspace = keyspace;
  return request;
}

inline std::string describe(const Response& response) {
  return std::string(to_string(response.outcome)) + " " + std::string(to_string(response.code)) + " " + response.why;
}

inline bool has_partition_meta(Seat& seat, PartitionId partition, std::string_view name) {
  return MUST(seat.store.get(env::Table::meta, wire::partition_meta_key(partition, name))).has_value();
}

}  // namespace rift::node
