#include "server/advertise.h"

#include <ifaddrs.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/address.h"

namespace rift::server {
namespace {

// The lowest metric of each interface.
using Routes = std::map<std::string, unsigned>;
void add(Routes& routes, const std::string& interface, unsigned metric) {
  const auto [it, is_new] = routes.emplace(interface, metric);
  if (!is_new) it->second = std::min(it->second, metric);
}

// A line is "eth0 00000000 0102A8C0 0003 0 0 100 00000000 ...": interface, destination, four
// other fields, metric, mask.
Routes default_routes_v4() {
  Routes routes;
  std::string line;
  for (std::ifstream file("/proc/net/route"); std::getline(file, line);) {
    std::istringstream words(line);
    std::string name, destination, ignored, mask;
    unsigned metric = 0;
    words >> name >> destination >> ignored >> ignored >> ignored >> ignored >> metric >> mask;
    if (destination == "00000000" && mask == "00000000") add(routes, name, metric);
  }
  return routes;
}

// A line is "000...0 00 000...0 00 fe80...1 00000400 ... eth0": destination and its prefix
// length, source and its prefix length, gateway, metric in hex, other fields, interface.
Routes default_routes_v6() {
  Routes routes;
  std::string line;
  for (std::ifstream file("/proc/net/ipv6_route"); std::getline(file, line);) {
    if (!line.starts_with("00000000000000000000000000000000 00 ")) continue;
    std::istringstream words(line);
    std::string ignored;
    unsigned metric = 0;
    words >> ignored >> ignored >> ignored >> ignored >> ignored >> std::hex >> metric;
    add(routes, line.substr(line.rfind(' ') + 1), metric);
  }
  return routes;
}

std::string hex(const in6_addr& address) { return fmt::format("{:02x}", fmt::join(address.s6_addr, "")); }

// Returns temporary and deprecated IPv6 addresses, in hex. A line is
// "20010db8000000000000000000000001 02 40 00 01 eth0"; the fifth field holds the flags.
std::set<std::string> temporary_addresses() {
  std::set<std::string> addresses;
  std::string address, ignored;
  unsigned flags = 0;
  for (std::ifstream file("/proc/net/if_inet6");
       file >> address >> ignored >> ignored >> ignored >> std::hex >> flags >> ignored;) {
    if ((flags & (IFA_F_TEMPORARY | IFA_F_DEPRECATED)) != 0) addresses.insert(address);
  }
  return addresses;
}

bool is_v6(const std::string& host) { return host.find(':') != std::string::npos; }

bool is_link_local(const sockaddr& address) {
  if (address.sa_family == AF_INET6)
    return IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr);
  // 169.254.0.0/16
  return ntohl(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr) >> 16 == 0xa9fe;
}

}  // namespace

std::vector<HostAddress> host_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(first, &::freeifaddrs);
  const std::map<int, Routes> routes = {{AF_INET, default_routes_v4()}, {AF_INET6, default_routes_v6()}};
  const auto temporary = temporary_addresses();
  std::vector<HostAddress> hosts;
  for (const ifaddrs* at = first; at != nullptr; at = at->ifa_next) {
    const int family = at->ifa_addr == nullptr ? AF_UNSPEC : at->ifa_addr->sa_family;
    const bool is_up = (at->ifa_flags & IFF_UP) != 0 && (at->ifa_flags & IFF_RUNNING) != 0;
    if ((family != AF_INET && family != AF_INET6) || !is_up || (at->ifa_flags & IFF_LOOPBACK) != 0) continue;
    if (is_link_local(*at->ifa_addr)) continue;
    char host[NI_MAXHOST];
    const auto size = static_cast<socklen_t>(family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (::getnameinfo(at->ifa_addr, size, host, sizeof host, nullptr, 0, NI_NUMERICHOST) != 0) continue;
    const bool passes =
        family == AF_INET6 && temporary.contains(hex(reinterpret_cast<const sockaddr_in6&>(*at->ifa_addr).sin6_addr));
    hosts.push_back({.host = host, .interface = at->ifa_name, .metric = {}, .passes = passes});
    const auto route = routes.at(family).find(at->ifa_name);
    if (route != routes.at(family).end()) hosts.back().metric = route->second;
  }
  return hosts;
}

Result<std::string> choose_advertised(const std::string& setting, const std::string& listen,
                                      const std::vector<HostAddress>& hosts) {
  Address address = TRY(parse_address(listen));
  if (!is_wildcard(address.host)) return listen;
  // The family comes before the metric, because metrics compare only routes of one family.
  const auto rank = [](const HostAddress& it) {
    return std::tuple(!it.metric, is_v6(it.host), it.metric.value_or(0), it.passes);
  };
  const auto best = std::min_element(hosts.begin(), hosts.end(),
                                     [&](const HostAddress& a, const HostAddress& b) { return rank(a) < rank(b); });
  address.host = best == hosts.end() ? "127.0.0.1" : best->host;
  const bool is_unambiguous = std::all_of(hosts.begin(), hosts.end(), [&](const HostAddress& it) {
    return best->metric || it.interface == best->interface;
  });
  if (is_unambiguous) return to_string(address);
  std::vector<std::string> names;
  names.reserve(hosts.size());
  for (const HostAddress& host : hosts) names.push_back(host.host);
  const std::string missing_setting = setting == "node.listen" ? "node.advertise" : "node.peer_advertise";
  return fail(Code::invalid, fmt::format("{} is the wildcard address {}, and this machine has several addresses ({}); "
                                         "choose the one to advertise, such as {} = \"{}\"",
                                         setting, listen, fmt::join(names, ", "), missing_setting, to_string(address)));
}

Result<Advertised> Advertised::choose(Port port, const std::vector<HostAddress>& hosts) {
  const auto advertise = parse_address(port.advertise);
  const bool is_set = !port.advertise.empty() && !(advertise && is_wildcard(advertise->host));
  Address listen = TRY(parse_address(port.listen));
  if (advertise) listen.port = advertise->port;
  Advertised result;
  result.setting_ = std::move(port.setting);
  result.listen_ = to_string(listen);
  result.is_fixed_ = is_set || !is_wildcard(listen.host);
  result.has_network_ = result.is_fixed_ || !hosts.empty();
  result.address_ = is_set ? port.advertise : TRY(choose_advertised(result.setting_, result.listen_, hosts));
  return result;
}

bool Advertised::follow(const std::vector<HostAddress>& hosts) {
  if (is_fixed_ || hosts.empty()) return false;
  const auto current = parse_address(address_);
  const bool is_kept = std::any_of(hosts.begin(), hosts.end(),
                                   [&](const HostAddress& it) { return current && it.host == current->host; });
  trouble_.clear();
  if (is_kept) return false;
  auto next = choose_advertised(setting_, listen_, hosts);
  if (!next) {  // there are several interfaces, and the old address may come back
    trouble_ = std::move(next.error().detail);
    return false;
  }
  address_ = std::move(*next);
  has_network_ = true;
  return true;
}

std::string dual_stack_host(const std::string& host) {
  const int probe = host == "0.0.0.0" ? ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
  if (probe < 0) return host;
  int is_only_v6 = 1;
  socklen_t size = sizeof is_only_v6;
  ::getsockopt(probe, IPPROTO_IPV6, IPV6_V6ONLY, &is_only_v6, &size);
  ::close(probe);
  return is_only_v6 != 0 ? host : "::";
}

}  // namespace rift::server
