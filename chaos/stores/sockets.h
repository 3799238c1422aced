// Asks the kernel about TCP sockets (sock_diag) and the processes that hold them (/proc). Needs no
// privileges. Blocking system calls; any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "chaos/live/link_net.h"

namespace rift::chaos::stores {

using Inode = std::uint64_t;

struct SocketEnd {
  std::uint32_t address = 0;  // of IPv6, the last four bytes
  std::uint16_t port = 0;
  friend auto operator<=>(const SocketEnd&, const SocketEnd&) = default;
};

struct SocketInfo {
  Inode inode = 0;
  SocketEnd local;
  SocketEnd peer;
};

// The connected sockets of IPv4 and IPv6.
Result<std::vector<SocketInfo>> tcp_sockets();
// The caller's end of a connection; 0 if the caller has closed it.
Inode calling_socket(const live::IncomingCall& call);

std::vector<Inode> sockets_of(int pid);

}  // namespace rift::chaos::stores
