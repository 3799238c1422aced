#include "base/address.h"

#include <arpa/inet.h>

#include <charconv>

#include <fmt/core.h>

namespace rift {
namespace {

// Refuses an empty scope, as in "fe80::1%".
bool is_ipv6(const std::string& host) {
  in6_addr ignored{};
  const auto scope = host.find('%');
  return scope + 1 != host.size() && ::inet_pton(AF_INET6, host.substr(0, scope).c_str(), &ignored) == 1;
}

}  // namespace

Result<Address> parse_address(std::string_view text) {
  constexpr const char* example = "use host:port, such as 127.0.0.1:7001 or [::1]:7001";
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return fail(Code::invalid, example);
  Address address{.host = std::string(text.substr(0, colon))};
  const bool has_brackets = address.host.front() == '[' && address.host.back() == ']';
  if (has_brackets) address.host = address.host.substr(1, address.host.size() - 2);
  const bool is_name = address.host.find_first_of(":[] \t\r\n") == std::string::npos;
  if ((has_brackets || !is_name) && !is_ipv6(address.host)) return fail(Code::invalid, example);
  // The system accepts "127.1", but gRPC cannot dial it.
  in_addr four{};
  if (is_name && ::inet_aton(address.host.c_str(), &four) != 0) address.host = ::inet_ntoa(four);
  const auto [end, error] = std::from_chars(text.data() + colon + 1, text.data() + text.size(), address.port);
  if (error != std::errc() || end != text.data() + text.size()) return fail(Code::invalid, example);
  return address;
}

Result<void> check_endpoint(const std::string& text) {
  for (const char* scheme : {"dns:", "ipv4:", "ipv6:", "unix:", "unix-abstract:", "vsock:", "xds:"}) {
    if (text.starts_with(scheme)) return {};
  }
  const auto address = parse_address(text);
  if (address) return {};
  return fail(Code::invalid, fmt::format("'{}' is not a valid node address: {}", text, address.error().detail));
}

std::string to_string(const Address& address) {
  const bool is_name = address.host.find(':') == std::string::npos;
  return is_name ? fmt::format("{}:{}", address.host, address.port)
                 : fmt::format("[{}]:{}", address.host, address.port);
}

std::string with_brackets(const std::string& text) {
  const auto address = parse_address(text);
  return address ? to_string(*address) : text;
}

std::string with_port(const std::string& text, std::uint16_t port) {
  auto address = parse_address(text);
  if (!address) return text;
  if (address->port == 0) address->port = port;
  return to_string(*address);
}

bool is_wildcard(const std::string& host) {
  if (host == "0.0.0.0") return true;
  in6_addr six{};
  if (::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &six) != 1) return false;
  return IN6_IS_ADDR_UNSPECIFIED(&six) || (IN6_IS_ADDR_V4MAPPED(&six) && six.s6_addr32[3] == INADDR_ANY);
}

bool is_ip_address(const std::string& host) {
  in_addr ignored{};
  return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 || is_ipv6(host);
}

bool is_loopback(const std::string& address) {
  const auto parsed = parse_address(address);
  if (!parsed) return false;
  const std::string& host = parsed->host;
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && is_ip_address(host));
}

}  // namespace rift
