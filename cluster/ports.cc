#include "cluster/ports.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <random>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/address.h"
#include "cluster/processes.h"

namespace rift::cluster {
namespace {

// Below Linux's default range for outgoing connections (32768-60999).
constexpr unsigned port_first = 20000;
constexpr unsigned port_last = 31999;

int new_tcp_socket() { return ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0); }

// With this option, bind() accepts a port in TIME_WAIT, but not one with a listener.
bool allow_reuse(int fd) {
  const int on = 1;
  return ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0;
}

// `call` is bind() or connect().
bool at_loopback(int (*call)(int, const sockaddr*, socklen_t), int fd, unsigned port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  return call(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

bool is_free(unsigned port) {
  const int fd = new_tcp_socket();
  const bool bound = allow_reuse(fd) && at_loopback(::bind, fd, port);
  ::close(fd);
  return bound;
}

// Takes a port that has no connection in TIME_WAIT, and leaves one there. So for a minute no other
// cluster takes the port, while a node can listen on it.
bool reserve_port(unsigned port) {
  const int listener = new_tcp_socket();
  const int client = new_tcp_socket();
  const bool is_ours = at_loopback(::bind, listener, port) && allow_reuse(listener) && ::listen(listener, 1) == 0;
  // The side that closes first stays in TIME_WAIT.
  if (is_ours && at_loopback(::connect, client, port)) ::close(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
  ::close(client);
  ::close(listener);
  return is_ours;
}

struct Use {
  std::string NodePlan::*address;
  const char* what;
};
constexpr Use uses[] = {{&NodePlan::listen, "clients"},
                        {&NodePlan::peer_listen, "other nodes"},
                        {&NodePlan::http, "http"},
                        {&NodePlan::redis, "Redis clients"}};

// Describes the program that listens at this address; nothing if none does. A port that is taken
// without a listener counts as free: another cluster that searches for ports binds it for a moment.
std::optional<std::string> holder_of(const std::string& text) {
  const auto address = parse_address(text);
  if (!address || is_free(address->port)) return std::nullopt;
  return listener_on(address->port);
}

// Returns a free address that the plan does not contain. The ports of its other nodes may be free
// too while they are down.
std::string other_address(const Plan& plan) {
  std::set<std::string> named;
  for (const NodePlan& node : plan.nodes) {
    for (const Use& use : uses) named.insert(node.*use.address);
  }
  for (const unsigned port : free_ports(named.size() + 1)) {
    std::string address = fmt::format("127.0.0.1:{}", port);
    if (!named.contains(address)) return address;
  }
  return {};
}

}  // namespace

std::vector<unsigned> free_ports(std::size_t count) {
  std::vector<unsigned> ports;
  constexpr unsigned range = port_last - port_first + 1;
  // Starts at a random port, so that clusters that start together do not compete for the same
  // ports.
  const unsigned start = std::random_device{}() % range;
  for (unsigned i = 0; i < range && ports.size() < count; ++i) {
    const unsigned port = port_first + (start + i) % range;
    if (reserve_port(port)) ports.push_back(port);
  }
  return ports;
}

std::vector<Descriptor> hold_ports(const NodePlan& node) {
  std::vector<Descriptor> held;
  for (const Use& use : uses) {
    const auto address = parse_address(node.*use.address);
    if (!address || address->host != "127.0.0.1") continue;  // the node has a network of its own
    Descriptor socket(new_tcp_socket());
    if (allow_reuse(socket.get()) && at_loopback(::bind, socket.get(), address->port))
      held.push_back(std::move(socket));
  }
  return held;
}

std::vector<std::string> taken_ports(const NodePlan& node) {
  std::vector<std::string> taken;
  for (const Use& use : uses) {
    if (const auto holder = holder_of(node.*use.address))
      taken.push_back(fmt::format("{}, its address for {}, is in use by {}", node.*use.address, use.what, *holder));
  }
  return taken;
}

Result<std::vector<std::string>> replace_taken_ports(Plan& plan, ClientPorts clients) {
  std::vector<std::string> moved;
  std::vector<std::string> in_the_way;
  for (NodePlan& node : plan.nodes) {
    // The plan of an earlier release has no Redis ports.
    if (node.redis.empty()) node.redis = other_address(plan);
    for (const Use& use : uses) {
      std::string& address = node.*use.address;
      const auto holder = holder_of(address);
      if (!holder) continue;
      if (use.address == &NodePlan::listen && clients == ClientPorts::stay) {
        in_the_way.push_back(fmt::format("{} needs its client address {}, which is in use by {}", to_string(node.node),
                                         address, *holder));
        continue;
      }
      const std::string other = other_address(plan);
      if (other.empty()) return rift::fail(Code::io, "too few free ports on 127.0.0.1");
      moved.push_back(fmt::format("{} now serves {} at {}, because {} is using {}", to_string(node.node), use.what,
                                  other, *holder, address));
      address = other;
    }
  }
  if (in_the_way.empty()) return moved;
  return rift::fail(Code::not_ready,
                    fmt::format("{}. Stop that program, or pass --new-ports and give your clients the new address",
                                fmt::join(in_the_way, "; ")));
}

}  // namespace rift::cluster
