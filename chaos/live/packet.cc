#include "chaos/live/packet.h"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <cstddef>
#include <cstring>

#include <fmt/core.h>

#include "chaos/fault/fault.h"

namespace rift::chaos::live {
namespace {

constexpr std::uint32_t network_prefix = 127U << 8 | 77U;
constexpr std::uint32_t client_host_offset = 100;
constexpr std::uint32_t first_instance_host = 201;
static_assert(first_instance_host + fault::instances_max <= harness_host);

template <class Header>
std::optional<Header> header_at(std::string_view packet, std::size_t offset) {
  if (packet.size() < offset + sizeof(Header)) return std::nullopt;
  Header header{};
  std::memcpy(&header, packet.data() + offset, sizeof header);
  return header;
}

// RFC 1071. `sum` and the result are in network byte order.
template <class Header>
std::uint16_t internet_checksum(const Header& header, std::uint64_t sum) {
  std::uint16_t words[sizeof header / 2];
  std::memcpy(words, &header, sizeof header);
  for (const std::uint16_t word : words) sum += word;
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<std::uint16_t>(~sum);
}

}  // namespace

Host node_host(NodeId node) {
  return static_cast<Host>(fault::is_instance(node) ? node.value() - fault::first_instance + first_instance_host
                                                    : node.value());
}
Host client_host(NodeId node) { return static_cast<Host>(node.value() + client_host_offset); }
NodeId node_of(Host host) {
  return NodeId(host >= first_instance_host ? host - first_instance_host + fault::first_instance
                                            : host % client_host_offset);
}

std::string address_of(Host host) { return fmt::format("127.77.0.{}", host); }
std::string alias_of(Host host) { return fmt::format("127.77.1.{}", host); }

std::optional<Destination> destination_of(std::string_view packet) {
  const auto ip = header_at<iphdr>(packet, 0);
  if (!ip || ip->version != IPVERSION) return std::nullopt;
  const std::uint32_t address = ntohl(ip->daddr);
  const std::uint32_t third = address >> 8 & 0xff;
  if (address >> 16 != network_prefix || third > 1) return std::nullopt;
  return Destination{.host = static_cast<Host>(address), .is_alias = third == 1};
}

void translate_alias(std::string& packet) {
  std::swap(packet.at(offsetof(iphdr, saddr) + 2), packet.at(offsetof(iphdr, daddr) + 2));
}

std::optional<TcpSegment> tcp_segment_of(std::string_view packet) {
  const auto ip = header_at<iphdr>(packet, 0);
  if (!ip || ip->protocol != IPPROTO_TCP || (ntohs(ip->frag_off) & IP_OFFMASK) != 0) return std::nullopt;
  const auto tcp = header_at<tcphdr>(packet, std::size_t{4} * ip->ihl);
  if (!tcp) return std::nullopt;
  TcpSegment segment{.from_address = ntohl(ip->saddr),
                     .to_address = ntohl(ip->daddr),
                     .from_port = ntohs(tcp->source),
                     .to_port = ntohs(tcp->dest),
                     .opens = tcp->syn != 0,
                     .finishes = tcp->fin != 0,
                     .resets = tcp->rst != 0};
  segment.data_bytes = packet.size() - std::min(packet.size(), std::size_t{4} * (ip->ihl + tcp->doff));
  if (tcp->ack != 0) segment.acknowledged = ntohl(tcp->ack_seq);
  return segment;
}

std::string reset_for(const TcpSegment& segment) {
  struct {
    iphdr ip;
    tcphdr tcp;
  } packet{};
  auto& [ip, tcp] = packet;
  ip.version = IPVERSION;
  ip.ihl = sizeof ip / 4;
  ip.tot_len = htons(sizeof packet);
  ip.ttl = IPDEFTTL;
  ip.protocol = IPPROTO_TCP;
  ip.saddr = htonl(segment.to_address);
  ip.daddr = htonl(segment.from_address);
  ip.check = internet_checksum(ip, 0);
  tcp.source = htons(segment.to_port);
  tcp.dest = htons(segment.from_port);
  tcp.seq = htonl(segment.acknowledged.value_or(0));
  tcp.doff = sizeof tcp / 4;
  tcp.rst = 1;
  tcp.check = internet_checksum(tcp, std::uint64_t{ip.saddr} + ip.daddr + htons(IPPROTO_TCP + sizeof tcp));
  return {reinterpret_cast<const char*>(&packet), sizeof packet};
}

}  // namespace rift::chaos::live
