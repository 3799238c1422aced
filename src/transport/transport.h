// Implements env::Network on gRPC. Each lane of each peer has one stream on its own TCP
// connection, and one thread polls them all. It only moves bytes; NetworkEvents decides which
// peers may connect. The server creates and stops it. The functions of env::Network are called
// from the shard's thread, stats() from any thread. Events arrive as tasks on the shard's
// executor, so `events` must live until that executor has stopped.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "env/executor.h"
#include "env/network.h"

namespace rift::rpc {
class NodeTls;
}

namespace rift::transport {

struct Options {
  NodeId self{};       // a peer that expects another node is refused; 0: no check
  std::string listen;  // "host:port" for other nodes; port 0 picks a free one
  env::Executor& executor;
  Log& log;
  // The time limit for a new connection to send its first message and be accepted.
  Duration hello_patience = std::chrono::seconds(5);
  // With TLS, the certificate of a peer must name the node that `sender_of` finds in its hello.
  std::shared_ptr<rpc::NodeTls> tls{};
  std::function<NodeId(ByteView hello)> sender_of{};
  std::size_t per_address_max = 0;  // connections from one IP address; 0: no limit
};

// Counters since the start. Those of a link restart when dial() gives the peer another address.
struct LinkStats {  // the connection of this node to one lane of a peer
  NodeId peer;
  env::Lane lane = env::Lane::control;
  bool up = false;
  std::uint64_t connects = 0;  // how often the peer has accepted a connection
  std::uint64_t frames_sent = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t dropped = 0;  // queued, then replaced by newer frames or lost with the connection
  std::uint64_t refused = 0;  // send() returned false
  std::uint64_t queued_bytes = 0;
};
struct ReceiveStats {             // of one lane, for all peers
  std::uint64_t connections = 0;  // accepted and still open
  std::uint64_t frames = 0;
  std::uint64_t bytes = 0;
  std::uint64_t malformed = 0;    // closed because of invalid messages
  std::uint64_t turned_away = 0;  // refused by this node
};
struct Stats {
  std::vector<LinkStats> links;
  std::array<ReceiveStats, env::lane_count> received;
};

class Transport final : public env::Network {
 public:
  // Listens at once, but accepts connections only after start(). Code::io: the port is in use, or
  // the address is not of this machine.
  static Result<std::unique_ptr<Transport>> create(const Options& options);
  // Calls stop().
  ~Transport() override;

  void start(env::NetworkEvents& events) override;
  void set_hello(Bytes hello) override;
  void dial(NodeId peer, const std::string& address) override;
  void forget(NodeId peer) override;
  bool send(NodeId peer, env::Lane lane, Bytes frame) override;
  void close(env::ConnectionId connection) override;

  // Closes all connections and joins the polling thread. Blocks, so do not call it on the shard's
  // thread. No new event begins afterwards, but one may still be running. The shard may go on
  // calling send(), whose frames are lost; so destroy this object after the executor has stopped.
  void stop();
  std::uint16_t port() const;
  Stats stats() const;

 private:
  class Impl;
  explicit Transport(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift::transport
