// Closes each connection of a gRPC port when its client's certificate expires, because TLS checks
// dates only in the handshake. That ends all its streams, and makes a client with renewed files
// connect with those. Runs a thread of its own; admit() may be called from any other.
#pragma once

#include <thread>

#include "rpc/accepted_sockets.h"
#include "rpc/node_tls.h"

namespace rift::rpc {

class ExpiryWatch {
 public:
  // `sockets` must outlive it.
  ExpiryWatch(std::shared_ptr<NodeTls> tls, AcceptedSockets& sockets);
  ~ExpiryWatch();

  // Call it when a call arrives. If the certificate has expired, it closes the connection and
  // returns false.
  bool admit(const grpc::ServerContext& call);

 private:
  void run();

  const std::shared_ptr<NodeTls> tls_;
  AcceptedSockets& sockets_;
  Mutex mutex_;  // the polling threads wake the watch's
  CondVar changed_;
  WallTime next_end_ GUARDED_BY(mutex_) = WallTime::max();
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace rift::rpc
