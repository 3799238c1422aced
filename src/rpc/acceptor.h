// Accepts the connections of one port and passes them to a gRPC server. The listener of gRPC 1.51
// stops for good when it fails to accept a connection, for example because no descriptor is free;
// this one continues. It also refuses connections while the process has few descriptors left.
// Runs a thread of its own. Used by api for clients and by transport for peers.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <thread>
#include <vector>

#include "rpc/connection_limit.h"
#include "rpc/handshake_pace.h"
#include "rpc/node_tls.h"
#include "rpc/socket.h"

namespace grpc {
class ServerBuilder;
}

namespace rift::rpc {

class Acceptor {
 public:
  // Takes ownership of the descriptor. Called on the acceptor's thread.
  using Take = std::function<void(int descriptor)>;

  struct Options {
    std::string address;  // port 0 picks a free one
    // Accept only descriptors below this; 0: refuse all connections.
    int descriptors_end = 0;
    std::size_t per_address_max = 0;  // open connections from one IP address; 0: no limit
    bool has_tls = false;             // then HandshakePace may hold a connection back
  };
  // Listens at once, on every address of a name. Connections wait until start(). Returns
  // `invalid` if there is no such address, and `io` if the port is busy or not permitted, with
  // the system's message.
  static Result<std::unique_ptr<Acceptor>> create(const Options& options);
  ~Acceptor();  // calls stop()
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  void start(Take take);
  // Closes the port and joins the thread. The server that takes the connections must still exist.
  void stop();

  std::uint16_t port() const { return port_; }
  // Connections refused since the start.
  std::uint64_t refused() const { return refused_; }
  std::uint64_t refused_by_address() const { return refused_by_address_; }  // not part of refused()

 private:
  explicit Acceptor(const Options& options)
      : descriptors_end_(options.descriptors_end), has_tls_(options.has_tls), limit_(options.per_address_max) {}
  Result<void> listen(const Address& address);
  void run();
  void accept(int listener);
  // Passes on the held connections that are due. Returns the milliseconds until the next; -1: none.
  int pass_on_held();

  const int descriptors_end_;
  const bool has_tls_;
  ConnectionLimit limit_;
  HandshakePace pace_;
  std::multimap<Time, Socket> held_;
  std::vector<Socket> listeners_;
  std::uint16_t port_ = 0;
  Socket stop_;  // an eventfd that ends the thread
  Take take_;
  std::atomic<std::uint64_t> refused_{0};
  std::atomic<std::uint64_t> refused_by_address_{0};
  std::thread thread_;
};

// Call this before builder.BuildAndStart(). Once the server runs, pass the result to start().
Acceptor::Take connections_for(grpc::ServerBuilder& builder, const NodeTls* tls = nullptr,
                               ClientCertificate wanted = ClientCertificate::optional);

}  // namespace rift::rpc
