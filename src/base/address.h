// Network addresses as text: host:port, with brackets around an IPv6 host. All parsing and
// formatting of addresses is here. Does no name lookups; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace rift {

struct Address {
  std::string host;  // without brackets; "fe80::1%eth0" keeps its scope
  std::uint16_t port = 0;
  friend bool operator==(const Address&, const Address&) = default;
};

// Also accepts "::1:7001" for "[::1]:7001", and "127.1:7001" for "127.0.0.1:7001". Errors: invalid,
// with a detail that says what to write instead.
Result<Address> parse_address(std::string_view text);
std::string to_string(const Address& address);
// Checks the form of an address for clients to dial: host:port, or a name in gRPC's syntax, such as
// dns:///kv-1:7001. Refuses http://127.0.0.1:7001 and a host without a port with Code::invalid,
// because gRPC would try to connect somewhere else.
Result<void> check_endpoint(const std::string& text);
// Adds missing brackets to an IPv6 address. Any other text stays as it is, because gRPC knows other
// kinds of names.
std::string with_brackets(const std::string& text);
// Replaces port 0, which lets the system choose, by the chosen `port`. Text that is not an address
// stays as it is.
std::string with_port(const std::string& text, std::uint16_t port);

// True if a server with this host listens on every address of the machine. Clients cannot dial such
// a host.
bool is_wildcard(const std::string& host);
bool is_ip_address(const std::string& host);
// True if only this machine can reach the address: its host is in 127.0.0.0/8, ::1 or localhost.
bool is_loopback(const std::string& address);

}  // namespace rift
