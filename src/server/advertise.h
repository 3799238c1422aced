// Chooses the address that a node advertises for one of its ports. The address is stored in the
// cluster map, where a wildcard would lead every machine to itself.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace rift::server {

// An address of this machine that others may reach.
struct HostAddress {
  std::string host;
  std::string interface;
  // The metric of the interface's default route for this address family. The system prefers the
  // lowest.
  std::optional<unsigned> metric{};
  bool passes = false;  // temporary, like IPv6 privacy addresses, which change daily
};
// Without addresses that are loopback or link-local, or whose interface is down.
std::vector<HostAddress> host_addresses();

// Returns the address to advertise for a port that listens on `listen`, if the user has set none.
// That is `listen` itself. For a wildcard, it is an address of the interface with the best
// default route, else of the only interface, else loopback. Code::invalid: there are several
// interfaces without a default route. `setting` is the name of the configuration key, for the
// error message.
Result<std::string> choose_advertised(const std::string& setting, const std::string& listen,
                                      const std::vector<HostAddress>& hosts);

// The advertised address of one port. If the port listens on a wildcard, the address follows the
// machine: its network may come up after the node, and its address may change.
class Advertised {
 public:
  struct Port {
    std::string setting;  // "node.listen"
    std::string listen;
    std::string advertise;  // set by the user, may be empty; a wildcard sets only the port
  };
  // Returns the errors of choose_advertised().
  static Result<Advertised> choose(Port port, const std::vector<HostAddress>& hosts);

  // Chooses again if the machine has lost the address. Returns true if the address has changed.
  bool follow(const std::vector<HostAddress>& hosts);
  // Why follow() could not choose: the error of choose_advertised(). The old address stays, and
  // others may not reach it. Empty: no trouble.
  const std::string& trouble() const { return trouble_; }
  // Port 0 stands for the port that the system chooses.
  const std::string& address() const { return address_; }
  // False if the address is loopback because there is no network. Other machines cannot use it.
  bool has_network() const { return has_network_; }

 private:
  std::string setting_;
  std::string listen_;     // with the port that the user has set
  bool is_fixed_ = false;  // set by the user, so it never changes
  std::string address_;
  bool has_network_ = true;
  std::string trouble_;
};

// The host to bind: "::" in place of "0.0.0.0", if such a socket serves both IP versions here.
std::string dual_stack_host(const std::string& host);

}  // namespace rift::server
