// Finds the socket behind a gRPC call. gRPC cannot close a single connection of a server, and keeps
// the messages of cancelled calls for as long as their socket is full. Callable from any thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "base/mutex.h"
#include "base/time.h"
#include "rpc/socket.h"

namespace rift::rpc {

class AcceptedSockets {
 public:
  // Call it before gRPC gets the descriptor.
  void add(int descriptor);
  // Ends the connection, if it is still open. `peer` is what grpc::ServerContext::peer() returns.
  void shut_down(const std::string& peer);
  // How many bytes the peer's kernel has received. 0: the connection is closed.
  std::uint64_t delivered_bytes(const std::string& peer);
  // Sets the time from which shut_down_expired() ends the connection. An earlier time stays.
  void expire_at(const std::string& peer, WallTime end);
  // Returns when the next connection expires.
  WallTime shut_down_expired(WallTime now);

 private:
  // Returns a copy of the descriptor, or -1.
  Socket find(const std::string& peer);

  struct Accepted {
    std::string peer;  // host and port
    std::uint64_t cookie = 0;
    WallTime end = WallTime::max();
  };
  Mutex mutex_;  // the accepting thread adds, the polling threads search
  std::map<int, Accepted> by_descriptor_ GUARDED_BY(mutex_);
  std::set<std::pair<std::string, int>> by_peer_ GUARDED_BY(mutex_);  // with the descriptor
};

}  // namespace rift::rpc
