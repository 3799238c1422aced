// Network namespaces for a packet network (packet_net.h), made by system calls alone. Each host is
// a namespace with one veth device, whose other end only this program reads and writes.
//
// The addresses are from the loopback range, and the devices route them (route_localnet). So an
// address that outlives its run, in a log or a kept cluster, never leads to another machine.
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "chaos/live/packet.h"
#include "cluster/descriptor.h"

namespace rift::chaos::live {

// A user namespace has one account. So root cannot run a store as another user inside it.
enum class Accounts : std::uint8_t { own, all };

// Tries it in a child process. The error says what this machine forbids.
Result<void> check_namespaces(Accounts needed);
// Moves this process, for good, into a network namespace without a route to the outside. Unless it
// is privileged, that is inside a new user namespace. Call it before starting any thread.
Result<void> enter_private_network(Accounts needed);

class Namespaces {
 public:
  // `harness_host` is the namespace of this process. Needs enter_private_network(). Only one such
  // object can exist at a time.
  static Result<Namespaces> create(const std::vector<Host>& hosts);
  Namespaces(Namespaces&&) = default;
  Namespaces& operator=(Namespaces&&) = delete;
  ~Namespaces();

  struct Port {
    cluster::Descriptor space;   // the host's namespace
    cluster::Descriptor socket;  // receives the IPv4 packets that the host sends
  };
  const std::map<Host, Port>& ports() const { return ports_; }
  void deliver(Host to, std::string_view packet) const;  // drops it if there is no such host

 private:
  Namespaces() = default;
  Result<void> build(const std::vector<Host>& hosts);

  std::map<Host, Port> ports_;
};

}  // namespace rift::chaos::live
