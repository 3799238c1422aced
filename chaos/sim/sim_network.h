// The network between simulated nodes, which each node sees through a Port. Each (dialling node,
// peer, lane) has at most one connection, on which only the dialling node sends. Delays are random.
// Each directed link can be cut or slow; the network as a whole can drop, repeat and reorder
// frames. A cut link holds what is sent, and the heal resets the connection, like the TCP proxies
// of chaos/live. Frames are never corrupted. Without faults the network passes the same contract
// suite as gRPC (env/network.h, tests/contract).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "chaos/fault/geography.h"
#include "chaos/sim/fuse.h"
#include "chaos/sim/world.h"
#include "env/executor.h"
#include "env/network.h"

namespace rift::chaos::sim {

class SimNetwork {
 public:
  struct Options {
    Duration delay_min = std::chrono::microseconds(50);
    Duration delay_max = std::chrono::milliseconds(2);
    double drop = 0;     // probability that a frame is lost
    double repeat = 0;   // probability that a frame is delivered twice
    double reorder = 0;  // probability that a frame arrives out of order
    // The delay of the second copy.
    Duration repeat_delay_max = std::chrono::milliseconds(6);
    Duration reconnect_min = std::chrono::milliseconds(20);
    Duration reconnect_max = std::chrono::milliseconds(300);
    fault::Geography geography{};  // its delays add to those above; the nodes get its regions
  };
  // The part of the options that set_faults() replaces during a run.
  struct Faults {
    double drop = 0;
    double repeat = 0;
    double reorder = 0;
    Duration repeat_delay_max = std::chrono::milliseconds(6);
  };
  // The quality of one directed link. TCP sends lost packets again, so a loss delays the frame and
  // those behind it.
  struct LinkQuality {
    Duration delay{};  // added to the delay of the network
    Duration jitter{};
    double packet_loss = 0;
    std::uint64_t bytes_per_second = 0;  // 0: unlimited
  };
  class Port;

  SimNetwork(World& world, const Options& options) : world_(world), options_(options) {}

  static std::string address_of(NodeId node);
  const fault::Geography& geography() const { return options_.geography; }

  // Opens the port of a node that starts. Its earlier port, if any, must be destroyed already.
  // `fuse`, if given, can end the node before any send().
  std::unique_ptr<Port> open(NodeId node, env::Executor& executor, Fuse* fuse = nullptr);
  void set_faults(const Faults& faults);

  // cut() cuts one directed link, which then holds frames and connection attempts. heal() ends all
  // cuts and resets every connection that was open or held on a cut link.
  void cut(NodeId from, NodeId to);
  void heal();
  // Heals only these links.
  void restore(const std::set<std::pair<NodeId, NodeId>>& links);
  // Makes a living `node` look dead to `observer`, as a firewall does that rejects their packets
  // for a moment.
  void feign_death(NodeId node, NodeId observer);
  void set_quality(NodeId from, NodeId to, const LinkQuality& quality);
  void reset_qualities();
  // The watcher sees every frame just before the receiver does. Pass an empty one to stop.
  using Watcher = std::function<void(NodeId from, NodeId to, const Bytes& frame)>;
  void watch(Watcher watcher) { watcher_ = std::move(watcher); }
  // The tap sees every frame when it is sent, with the time that it will take; nothing at a cut,
  // or without a connection.
  using Tap = std::function<void(NodeId from, NodeId to, const Bytes& frame, std::optional<Duration> takes)>;
  void tap(Tap tap) { tap_ = std::move(tap); }
  bool is_cut(NodeId from, NodeId to) const { return cuts_.contains({from, to}); }
  // How often a cut link held a frame or a connection attempt: proof that the cut had an effect.
  std::uint64_t held(NodeId from, NodeId to) const;
  // Frames that were late because of the link's quality, and frames that were delivered twice or
  // out of order: proof that these faults had an effect.
  std::uint64_t slowed(NodeId from, NodeId to) const;
  std::uint64_t repeated_or_reordered() const { return garbled_; }

 private:
  friend class Port;
  // The dialling node, the peer that it wants to reach, and the lane. The address that was dialled
  // decides which node answers.
  using Key = std::tuple<NodeId, NodeId, env::Lane>;
  struct Travelling {
    Time arrival{};
    Bytes frame;
  };
  struct Connection {
    Key key;
    NodeId to;                      // the node that answered
    std::uint64_t incarnation = 0;  // incarnation of `to`
    bool accepted = false;          // the receiver has accepted it
    bool up = false;                // the sender knows that it was accepted
    Time last_arrival{};            // of frames that are not reordered
    Time last_event{};              // time at which everything sent has arrived
    std::size_t queued_bytes = 0;
    std::map<std::uint64_t, Travelling> travelling{};  // by number of the frame
  };

  void dial(NodeId from, NodeId peer);
  void try_connect(const Key& key, std::uint64_t dial_number);
  void try_again(const Key& key, std::uint64_t dial_number);
  void offer(env::ConnectionId id);
  void answer(env::ConnectionId id, env::Admission admission);
  bool send(NodeId from, NodeId peer, env::Lane lane, const Bytes& frame);
  bool make_room(Connection& connection, env::Lane lane, std::size_t bytes);
  Time arrival_of_next(Connection& connection, std::size_t bytes);
  Duration slowness(const Connection& connection, std::size_t bytes);
  void send_copy(Connection& connection, env::ConnectionId id, Time arrival, const Bytes& frame);
  void release_queued(NodeId from, NodeId to, Duration delay);
  void deliver(env::ConnectionId id, std::uint64_t number);
  enum class Redial : std::uint8_t { yes, no };
  void close(env::ConnectionId id, Redial redial);
  void sender_gone(env::ConnectionId id);
  void node_gone(NodeId node);
  void refuse_redial(const Connection& lost);
  void report_refusal(NodeId from, NodeId peer);
  Connection* find(env::ConnectionId id);
  Port* receiver(const Connection& connection) const;
  Port* port(NodeId node) const;
  Duration delay() { return world_.random().between(options_.delay_min, options_.delay_max); }

  World& world_;
  Options options_;
  std::map<NodeId, Port*> ports_;
  std::map<NodeId, std::uint64_t> incarnations_;
  std::map<env::ConnectionId, Connection> connections_;
  std::map<Key, env::ConnectionId> current_;  // only those whose sender lives
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::map<std::pair<NodeId, NodeId>, std::uint64_t> held_;
  std::map<std::pair<NodeId, NodeId>, LinkQuality> qualities_;
  // Time at which a link with a bandwidth limit is free.
  std::map<std::pair<NodeId, NodeId>, Time> link_free_;
  std::map<std::pair<NodeId, NodeId>, std::uint64_t> slowed_;
  std::uint64_t garbled_ = 0;
  Watcher watcher_;
  Tap tap_;
  std::uint64_t next_connection_ = 1;
  std::uint64_t next_dial_ = 1;
  std::uint64_t next_frame_ = 1;
};

class SimNetwork::Port final : public env::Network {
 public:
  Port(SimNetwork& network, NodeId node, env::Executor& executor, Fuse* fuse)
      : network_(network), node_(node), executor_(executor), fuse_(fuse) {}
  ~Port() override { network_.node_gone(node_); }

  void start(env::NetworkEvents& events) override { events_ = &events; }
  void set_hello(Bytes hello) override { hello_ = std::move(hello); }
  void dial(NodeId peer, const std::string& address) override;
  void forget(NodeId peer) override;
  bool send(NodeId peer, env::Lane lane, Bytes frame) override;
  void close(env::ConnectionId connection) override { network_.close(connection, Redial::yes); }
  // The machine goes down with the process, so nothing will refuse the peers' new connections.
  void lose_machine() { has_machine_ = false; }

 private:
  friend class SimNetwork;
  struct Dialled {
    std::string address;
    std::optional<NodeId> target;  // nothing: no node will ever answer there
    std::uint64_t number = 0;      // attempts of a dial with another number stop
  };
  SimNetwork& network_;
  NodeId node_;
  env::Executor& executor_;
  Fuse* fuse_;
  env::NetworkEvents* events_ = nullptr;
  Bytes hello_;
  bool has_machine_ = true;
  std::map<NodeId, Dialled> dialled_;
};

}  // namespace rift::chaos::sim
