// The server side of the transport: the port for peers, and the connections that they have
// opened. Lives on the polling thread, except create(), shut_down() and the getters.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/result.h"
#include "transport/connection.h"
#include "transport/transport.h"

namespace grpc {
class Server;
}

namespace rift::rpc {
class Acceptor;
}

namespace rift::transport {

class Listener {
 public:
  // Binds `options.listen`.
  static Result<std::unique_ptr<Listener>> create(const Options& options, std::shared_ptr<Delivery> delivery);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  // The polling thread. The owner starts it before start(), and stops it after `on_idle`.
  rpc::Loop& loop() { return *loop_; }
  std::uint16_t port() const;
  const LaneCounters& counters() const { return counters_; }

  void start();  // accepts connections
  void close(env::ConnectionId id);
  // Ends all connections, then calls on_idle. That also needs shut_down(): it ends the connection
  // that waits for the next peer.
  void stop(std::function<void()> on_idle);
  // Closes the port. Blocks until every call has ended, so do not call it on the polling thread,
  // which must keep running.
  void shut_down();

 private:
  Listener();
  void await_next();
  bool opened();
  void closed(env::ConnectionId id);

  rpc::AcceptedSockets sockets_;
  std::unique_ptr<rpc::ExpiryWatch> expiry_;  // null without TLS
  std::unique_ptr<grpc::AsyncGenericService> service_;
  std::unique_ptr<rpc::Loop> loop_;
  grpc::ServerCompletionQueue* queue_ = nullptr;  // the queue of `loop_`
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<rpc::Acceptor> acceptor_;
  std::shared_ptr<Delivery> delivery_;
  Duration hello_patience_{};
  NodeId self_;
  std::function<NodeId(ByteView)> sender_of_;  // set only with TLS
  LaneCounters counters_;

  std::map<env::ConnectionId, std::unique_ptr<Connection>> connections_;
  std::uint64_t last_id_ = 0;
  bool stopping_ = false;
  std::function<void()> on_idle_;
};

}  // namespace rift::transport
