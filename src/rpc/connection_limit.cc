#include "rpc/connection_limit.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

namespace rift::rpc {
namespace {

// A search costs a system call for each connection, so a flood must not cause one each time.
constexpr Duration search_interval = std::chrono::milliseconds(100);

}  // namespace

std::uint64_t cookie_of(int descriptor) {
  std::uint64_t cookie = 0;  // no socket has this one
  socklen_t size = sizeof cookie;
  ::getsockopt(descriptor, SOL_SOCKET, SO_COOKIE, &cookie, &size);
  return cookie;
}

std::string peer_host(int descriptor) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  std::array<char, NI_MAXHOST> host{};
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  if (::getpeername(descriptor, any, &size) == 0)
    ::getnameinfo(any, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return host.data();
}

std::uint8_t peer_last_byte(int descriptor) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (::getpeername(descriptor, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  if (address.ss_family == AF_INET6) return reinterpret_cast<const sockaddr_in6&>(address).sin6_addr.s6_addr[15];
  return static_cast<std::uint8_t>(ntohl(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr));
}

bool ConnectionLimit::admit(int descriptor, Time now) {
  const std::string host = per_address_max_ == 0 ? "" : peer_host(descriptor);
  if (host.empty()) return true;
  const auto index = static_cast<std::size_t>(descriptor);
  if (index >= by_descriptor_.size()) by_descriptor_.resize(index + 1);
  forget(by_descriptor_[index]);
  if (by_host_[host] >= per_address_max_ && now >= next_search_) {
    next_search_ = now + search_interval;
    forget_ended();
  }
  if (by_host_[host] >= per_address_max_) return false;
  ++by_host_[host];
  by_descriptor_[index] = {.host = host, .cookie = cookie_of(descriptor)};
  return true;
}

void ConnectionLimit::forget(Counted& counted) {
  if (counted.host.empty()) return;
  if (--by_host_[counted.host] == 0) by_host_.erase(counted.host);
  counted = {};
}

void ConnectionLimit::forget_ended() {
  for (std::size_t index = 0; index < by_descriptor_.size(); ++index) {
    Counted& counted = by_descriptor_[index];
    if (!counted.host.empty() && (counted.cookie == 0 || cookie_of(static_cast<int>(index)) != counted.cookie))
      forget(counted);
  }
}

}  // namespace rift::rpc
