#include "server/own_addresses.h"

#include <string>
#include <vector>

namespace rift::server {
namespace {

Result<Advertised> choose_address(Advertised::Port port, Log& log) {
  auto chosen = TRY(Advertised::choose(port, host_addresses()));
  if (port.advertise.empty() && chosen.address() != port.listen)
    LOG_INFO(log, "server.advertise", "{} is {}: advertising {}", port.setting, port.listen, chosen.address());
  return chosen;
}

// Returns true if the port has another address. If none can be chosen, logs this once.
bool follow_address(Advertised& port, const std::vector<HostAddress>& hosts, Log& log) {
  const std::string known_trouble = port.trouble();
  const bool is_other = port.follow(hosts);
  if (!port.trouble().empty() && port.trouble() != known_trouble)
    LOG_WARN(log, "server.advertise", "{}; meanwhile the node keeps advertising {}", port.trouble(), port.address());
  return is_other;
}

}  // namespace

Result<OwnAddresses> OwnAddresses::choose(const Config& config, Log& log) {
  OwnAddresses addresses;
  addresses.clients_ =
      TRY(choose_address({.setting = "node.listen", .listen = config.listen, .advertise = config.advertise}, log));
  addresses.peers_ = TRY(choose_address(
      {.setting = "node.peer_listen", .listen = config.peer_listen, .advertise = config.peer_advertise}, log));
  return addresses;
}

bool OwnAddresses::follow(Log& log) {
  const auto hosts = host_addresses();
  const bool is_other_for_clients = follow_address(clients_, hosts, log);
  const bool is_other_for_peers = follow_address(peers_, hosts, log);
  if (!is_other_for_clients && !is_other_for_peers) return false;
  LOG_INFO(log, "server.advertise", "this machine's address has changed: advertising {} to clients and {} to peers",
           for_clients(), for_peers());
  return true;
}

}  // namespace rift::server
