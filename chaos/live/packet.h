// The addresses of a packet network, and what its switch reads and writes of IPv4 and TCP. Pure.
//
// The harness reaches a node at its address, free of faults. Pinned clients in the harness's
// namespace dial the node's alias instead, and so meet the faults of the clients' link.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace rift::chaos::live {

using Host = std::uint8_t;  // the last byte of its address
constexpr Host harness_host = 254;
Host node_host(NodeId node);    // also of an instance of a service
Host client_host(NodeId node);  // for the clients of another store, beside this node
NodeId node_of(Host host);      // of either kind

std::string address_of(Host host);  // "127.77.0.3"
std::string alias_of(Host host);    // "127.77.1.3"

struct Destination {
  Host host = 0;
  bool is_alias = false;
};
// Nothing unless it is an IPv4 packet for this network.
std::optional<Destination> destination_of(std::string_view packet);
// A packet to an alias becomes one from the sender's alias to the real address, so that the reply
// takes the same way. Two bytes change places, which keeps all checksums. The packet must have a
// destination.
void translate_alias(std::string& packet);

struct TcpSegment {
  std::uint32_t from_address = 0;
  std::uint32_t to_address = 0;
  std::uint16_t from_port = 0;
  std::uint16_t to_port = 0;
  std::optional<std::uint32_t> acknowledged{};
  bool opens = false;     // SYN
  bool finishes = false;  // FIN
  bool resets = false;    // RST
  std::size_t data_bytes = 0;
};
std::optional<TcpSegment> tcp_segment_of(std::string_view packet);
// The packet that resets the sender of `segment`, which must acknowledge something (RFC 9293).
std::string reset_for(const TcpSegment& segment);

}  // namespace rift::chaos::live
