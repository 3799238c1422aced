#include "chaos/live/packet_switch.h"

#include <algorithm>

namespace rift::chaos::live {
namespace {

// A client shares the links of its node, unless it talks to a service.
NodeId link_end(Host host, Host other) {
  if (host == harness_host) return {};
  const bool is_client = host != node_host(node_of(host));
  return is_client && other != harness_host && fault::is_instance(node_of(other)) ? NodeId() : node_of(host);
}

// Between a node and its own client, the link is that of the clients. Nothing: no fault applies.
std::optional<LinkId> link_between(Host from, Destination to) {
  const LinkId link{.from = link_end(from, to.host), .to = link_end(to.host, from)};
  if ((from == harness_host || to.host == harness_host) && !to.is_alias) return std::nullopt;
  if (link.from != link.to) return link;
  return from == node_host(link.from) ? LinkId{link.from, NodeId()} : LinkId{NodeId(), link.to};
}

void count_cut(LinkCounters& counters, std::string_view packet) {
  ++counters.packets_cut;
  counters.bytes_held += packet.size();
}

}  // namespace

void PacketSwitch::receive(Host from, std::string packet, Time now) {
  const auto to = destination_of(packet);
  if (!to) return;
  const auto link = link_between(from, *to);
  if (!link) return deliver_(to->host, packet);
  if (from == node_host(link->from) && to->host == node_host(link->to) && !fault::is_instance(link->to))
    senders_.insert(link->from);
  const auto segment = tcp_segment_of(packet);
  data_sent_[link->from] += segment ? segment->data_bytes : packet.size();
  Way& way = ways_[*link];
  if (way.condition.is_cut) return count_cut(way.counters, packet);
  if (segment && !track({from, segment->from_port, to->host, segment->to_port}, *link, *segment)) return;
  if (random_.chance(way.condition.loss)) {
    ++way.counters.packets_lost;
    return;
  }
  translate_alias(packet);
  enqueue(way, {.to = to->host, .sent = now, .jitter = 2 * random_.unit() - 1, .bytes = std::move(packet)});
}

void PacketSwitch::enqueue(Way& way, Packet packet) {
  if (way.transit.size() >= transit_packets_max) return;
  if (const std::uint64_t rate = way.condition.bytes_per_second; rate != 0) {
    const Time free_at = way.transit.empty() ? packet.sent : std::max(packet.sent, way.transit.back().sent);
    if (free_at - packet.sent > queue_time_max && way.transit.size() >= queue_packets_min) return;
    packet.sent = free_at + Duration(std::chrono::seconds(packet.bytes.size())) / static_cast<Duration::rep>(rate);
  }
  if (way.condition.delay + way.condition.jitter > way.condition.baseline) ++way.counters.pieces_slowed;
  way.transit.push_back(std::move(packet));
}

std::optional<Time> PacketSwitch::advance(Time now) {
  std::optional<Time> next;
  for (auto& [link, way] : ways_) {
    for (; !way.transit.empty(); way.transit.pop_front()) {
      const Packet& packet = way.transit.front();
      const auto jitter = std::chrono::duration_cast<Duration>(way.condition.jitter * packet.jitter);
      const Time due = packet.sent + std::max(way.condition.delay + jitter, way.condition.baseline);
      if (due > now) {
        next = std::min(due, next.value_or(due));
        break;
      }
      way.counters.bytes_forward += packet.bytes.size();
      deliver_(packet.to, packet.bytes);
    }
  }
  return next;
}

void PacketSwitch::set(LinkId link, const fault::LinkCondition& condition, Time now) {
  Way& way = ways_[link];
  for (Packet& packet : way.transit) {
    if (condition.is_cut) count_cut(way.counters, packet.bytes);
    if (condition.bytes_per_second != way.condition.bytes_per_second) packet.sent = std::min(packet.sent, now);
  }
  if (condition.is_cut) way.transit.clear();
  way.condition = condition;
}

// Returns whether the segment may pass. TCP ignores a reset whose number is out of date, so each
// later segment of a reset connection gets another one.
bool PacketSwitch::track(const FlowId& id, LinkId link, const TcpSegment& segment) {
  const auto& [from, from_port, to, to_port] = id;
  if (segment.opens && flows_.size() >= flows_max) flows_.erase(flows_.begin());
  if (segment.opens) flows_[id] = {.link = link, .last = segment};
  if (segment.resets) flows_.erase({to, to_port, from, from_port});
  const auto flow = flows_.find(id);
  if (flow == flows_.end()) return true;
  if (flow->second.is_reset && !segment.resets) {
    deliver_(from, reset_for(segment));
    return false;
  }
  flow->second.last = segment;
  if (segment.finishes || segment.resets) flows_.erase(flow);
  return true;
}

std::size_t PacketSwitch::reset(LinkId link) {
  std::size_t count = 0;
  for (auto& [id, flow] : flows_) {
    if (flow.link != link || !flow.last.acknowledged || std::exchange(flow.is_reset, true)) continue;
    deliver_(std::get<0>(id), reset_for(flow.last));
    ++count;
  }
  return count;
}

LinkCounters PacketSwitch::counters(LinkId link) const {
  const auto way = ways_.find(link);
  return way == ways_.end() ? LinkCounters() : way->second.counters;
}

}  // namespace rift::chaos::live
