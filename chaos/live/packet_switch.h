// PacketSwitch: decides which packets of a packet network pass, and when. It has no clock, thread
// or I/O; packet_net.h supplies them. The packets of one directed link keep their order.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <tuple>

#include "base/rng.h"
#include "chaos/fault/active_faults.h"
#include "chaos/live/link_layer.h"
#include "chaos/live/packet.h"

namespace rift::chaos::live {

class PacketSwitch {
 public:
  // A limited link queues this much, or this many packets, and then drops, as a router does.
  static constexpr Duration queue_time_max = std::chrono::milliseconds(250);
  static constexpr std::size_t queue_packets_min = 16;
  static constexpr std::size_t transit_packets_max = 20'000;  // on one link
  static constexpr std::size_t flows_max = 100'000;           // that a reset can find

  using Deliver = std::function<void(Host to, std::string_view packet)>;
  // `seed` decides the jitter and the losses.
  PacketSwitch(Deliver deliver, std::uint64_t seed) : deliver_(std::move(deliver)), random_(seed) {}

  // `from` is the host whose device has sent the packet, whatever its header says.
  void receive(Host from, std::string packet, Time now);
  // Delivers the packets that are due, and returns when the next one will be.
  std::optional<Time> advance(Time now);

  // The condition also applies to the packets in transit.
  void set(LinkId link, const fault::LinkCondition& condition, Time now);
  // Resets the ends of TCP connections that send on this link, and returns their number.
  std::size_t reset(LinkId link);
  LinkCounters counters(LinkId link) const;  // of one direction
  std::uint64_t data_sent_by(NodeId end) const { return data_sent_.contains(end) ? data_sent_.at(end) : 0; }
  // Whether the node has sent a packet to another node. Their clients do not count.
  bool has_reached_peer(NodeId node) const { return senders_.contains(node); }

 private:
  struct Packet {
    Host to;
    Time sent;      // when the line has carried it
    double jitter;  // from -1 to 1, as a share of the link's
    std::string bytes;
  };
  struct Way {
    fault::LinkCondition condition;
    LinkCounters counters;
    std::deque<Packet> transit;
  };
  // One end of a TCP connection.
  struct Flow {
    LinkId link;
    TcpSegment last;
    bool is_reset = false;
  };
  using FlowId = std::tuple<Host, std::uint16_t, Host, std::uint16_t>;  // from, then to
  bool track(const FlowId& id, LinkId link, const TcpSegment& segment);
  void enqueue(Way& way, Packet packet);

  Deliver deliver_;
  Rng random_;
  std::map<LinkId, Way> ways_;
  std::map<FlowId, Flow> flows_;
  std::set<NodeId> senders_;
  std::map<NodeId, std::uint64_t> data_sent_;  // see LinkLayer
};

}  // namespace rift::chaos::live
