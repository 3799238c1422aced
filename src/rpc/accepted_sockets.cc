#include "rpc/accepted_sockets.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <array>

#include "rpc/connection_limit.h"

namespace rift::rpc {
namespace {

// Without the brackets of IPv6, which gRPC may escape, its zone, and the prefix of mapped IPv4.
std::string bare_host(std::string_view host) {
  for (const std::string_view prefix : {"ipv4:", "ipv6:", "[", "%5B", "::ffff:"}) {
    if (host.starts_with(prefix)) host.remove_prefix(prefix.size());
  }
  return std::string(host.substr(0, host.find_first_of("%]")));
}

std::uint16_t peer_port(int descriptor) {
  sockaddr_in6 address{};  // IPv4 has its port at the same place
  socklen_t size = sizeof address;
  ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

std::string bare_peer(std::string_view peer) {
  const std::size_t colon = peer.rfind(':');
  return colon == peer.npos ? "" : bare_host(peer.substr(0, colon)).append(peer.substr(colon));
}

// gRPC may close the descriptor at any time, and another socket may get it. A copy is stable.
Socket copy_if_open(int descriptor, std::uint64_t cookie) {
  if (cookie == 0 || cookie_of(descriptor) != cookie) return Socket(-1);
  Socket copy(::fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
  return cookie_of(copy.get()) == cookie ? std::move(copy) : Socket(-1);
}

}  // namespace

void AcceptedSockets::add(int descriptor) {
  Accepted accepted{.peer = bare_host(peer_host(descriptor)) + ":" + std::to_string(peer_port(descriptor)),
                    .cookie = cookie_of(descriptor)};
  const Lock lock(mutex_);
  by_peer_.erase({by_descriptor_[descriptor].peer, descriptor});
  by_peer_.emplace(accepted.peer, descriptor);
  by_descriptor_[descriptor] = std::move(accepted);
}

Socket AcceptedSockets::find(const std::string& peer) {
  const std::string wanted = bare_peer(peer);
  const Lock lock(mutex_);
  for (auto it = by_peer_.lower_bound({wanted, 0}); it != by_peer_.end() && it->first == wanted; ++it) {
    if (Socket copy = copy_if_open(it->second, by_descriptor_[it->second].cookie); copy.get() >= 0) return copy;
  }
  return Socket(-1);
}

// One peer may have a connection to each address of this machine.
void AcceptedSockets::expire_at(const std::string& peer, WallTime end) {
  const std::string wanted = bare_peer(peer);
  const Lock lock(mutex_);
  for (auto it = by_peer_.lower_bound({wanted, 0}); it != by_peer_.end() && it->first == wanted; ++it) {
    Accepted& accepted = by_descriptor_[it->second];
    accepted.end = std::min(accepted.end, end);
  }
}

WallTime AcceptedSockets::shut_down_expired(WallTime now) {
  WallTime next = WallTime::max();
  const Lock lock(mutex_);
  for (const auto& [descriptor, accepted] : by_descriptor_) {
    if (accepted.end > now) {
      next = std::min(next, accepted.end);
    } else if (const Socket copy = copy_if_open(descriptor, accepted.cookie); copy.get() >= 0) {
      ::shutdown(copy.get(), SHUT_RDWR);
    } else if (cookie_of(descriptor) == accepted.cookie) {  // no descriptor was free for the copy
      next = std::min(next, now + std::chrono::milliseconds(100));
    }
  }
  return next;
}

void AcceptedSockets::shut_down(const std::string& peer) { ::shutdown(find(peer).get(), SHUT_RDWR); }

// glibc's tcp_info ends before tcpi_bytes_acked, and <linux/tcp.h> conflicts with glibc's header.
std::uint64_t AcceptedSockets::delivered_bytes(const std::string& peer) {
  constexpr std::size_t bytes_acked_offset = 120;
  std::array<std::uint64_t, bytes_acked_offset / sizeof(std::uint64_t) + 1> info{};
  socklen_t size = sizeof info;
  ::getsockopt(find(peer).get(), IPPROTO_TCP, TCP_INFO, info.data(), &size);
  return info.back();
}

}  // namespace rift::rpc
