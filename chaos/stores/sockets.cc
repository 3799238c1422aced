#include "chaos/stores/sockets.h"

#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include <array>
#include <cstring>

#include "base/result.h"
#include "cluster/descriptor.h"
#include "cluster/io_error.h"

namespace rift::chaos::stores {
namespace {

constexpr std::size_t diag_reply_bytes_max = std::size_t{32} * 1024;  // the kernel's limit

// With NLM_F_DUMP, returns all sockets in the wanted states; otherwise the one with the wanted id.
Result<std::vector<SocketInfo>> ask_kernel(const inet_diag_req_v2& wanted, std::uint16_t flags) {
  const auto failed = [] { return cluster::io_error("cannot list TCP sockets with sock_diag"); };
  const struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{{.nlmsg_len = sizeof request,
             .nlmsg_type = SOCK_DIAG_BY_FAMILY,
             .nlmsg_flags = flags,
             .nlmsg_seq = 0,
             .nlmsg_pid = 0},
            wanted};
  const cluster::Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (kernel.get() < 0 || ::send(kernel.get(), &request, sizeof request, 0) < 0) return failed();
  std::vector<SocketInfo> sockets;
  std::array<char, diag_reply_bytes_max> reply{};
  do {
    const ssize_t size = ::recv(kernel.get(), reply.data(), reply.size(), 0);
    if (size <= 0) return failed();
    nlmsghdr header{};
    for (ssize_t at = 0; at < size; at += NLMSG_ALIGN(header.nlmsg_len)) {
      std::memcpy(&header, reply.data() + at, sizeof header);
      const char* body = reply.data() + at + sizeof header;
      if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY) {  // the end, or an error
        int status = 0;
        std::memcpy(&status, body, sizeof status);
        if (status == 0) return sockets;
        errno = -status;
        return failed();
      }
      inet_diag_msg one{};
      std::memcpy(&one, body, sizeof one);
      const std::size_t word = one.idiag_family == AF_INET ? 0 : 3;
      sockets.push_back({.inode = one.idiag_inode,
                         .local = {one.id.idiag_src[word], ntohs(one.id.idiag_sport)},
                         .peer = {one.id.idiag_dst[word], ntohs(one.id.idiag_dport)}});
    }
  } while ((flags & NLM_F_DUMP) != 0);
  return sockets;
}

template <class Visit>
void for_each_entry(const std::string& path, Visit visit) {
  DIR* dir = ::opendir(path.c_str());
  if (dir == nullptr) return;  // the process has ended
  while (const dirent* entry = ::readdir(dir)) visit(::dirfd(dir), entry->d_name);
  ::closedir(dir);
}

}  // namespace

Result<std::vector<SocketInfo>> tcp_sockets() {
  inet_diag_req_v2 wanted{};
  wanted.sdiag_family = AF_INET;
  wanted.sdiag_protocol = IPPROTO_TCP;
  wanted.idiag_states = 1U << TCP_ESTABLISHED;
  std::vector<SocketInfo> sockets = TRY(ask_kernel(wanted, NLM_F_REQUEST | NLM_F_DUMP));
  wanted.sdiag_family = AF_INET6;  // the kernel may lack it
  if (const auto more = ask_kernel(wanted, NLM_F_REQUEST | NLM_F_DUMP))
    sockets.insert(sockets.end(), more->begin(), more->end());
  return sockets;
}

// This also finds an IPv6 socket with a mapped address, as Java uses them.
Inode calling_socket(const live::IncomingCall& call) {
  inet_diag_req_v2 wanted{};
  wanted.sdiag_family = AF_INET;
  wanted.sdiag_protocol = IPPROTO_TCP;
  wanted.id.idiag_src[0] = htonl(call.from_address);
  wanted.id.idiag_sport = htons(call.from_port);
  wanted.id.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  wanted.id.idiag_dport = htons(call.to_port);
  wanted.id.idiag_cookie[0] = wanted.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  const auto found = ask_kernel(wanted, NLM_F_REQUEST);
  return found && !found->empty() ? found->front().inode : 0;
}

std::vector<Inode> sockets_of(int pid) {
  std::vector<Inode> inodes;
  for_each_entry(fmt::format("/proc/{}/fd", pid), [&](int dir, const char* name) {
    constexpr std::string_view prefix = "socket:[";
    std::array<char, 32> target{};
    if (::readlinkat(dir, name, target.data(), target.size() - 1) > 0 &&
        std::string_view(target.data()).starts_with(prefix))
      inodes.push_back(std::strtoull(target.data() + prefix.size(), nullptr, 10));
  });
  return inodes;
}

}  // namespace rift::chaos::stores
