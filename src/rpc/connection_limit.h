// Limits the open connections from each IP address, so that one machine cannot take all
// descriptors of a node. Nobody has to report that a connection has ended: gRPC does not tell. Used
// by the thread that accepts the connections.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"

namespace rift::rpc {

// The IP address at the other end of a connection; empty if it has ended.
std::string peer_host(int descriptor);
// The last byte of that address; 0 if the connection has ended.
std::uint8_t peer_last_byte(int descriptor);
// A number that no other socket ever has; 0 if the descriptor is not a socket.
std::uint64_t cookie_of(int descriptor);

class ConnectionLimit {
 public:
  // 0: no limit.
  explicit ConnectionLimit(std::size_t per_address_max) : per_address_max_(per_address_max) {}

  // Counts a new connection. Returns false if its address has too many.
  bool admit(int descriptor, Time now);

 private:
  // A descriptor is used again after its connection has ended. The socket's cookie never is.
  struct Counted {
    std::string host;  // empty: nothing is counted for this descriptor
    std::uint64_t cookie = 0;
  };
  void forget(Counted& counted);
  void forget_ended();

  const std::size_t per_address_max_;
  std::vector<Counted> by_descriptor_;
  std::map<std::string, std::size_t> by_host_;
  Time next_search_{};
};

}  // namespace rift::rpc
