#include "chaos/live/packet_switch.h"

#include <algorithm>

#include <gtest/gtest.h>

namespace rift::chaos::live {
namespace {

using std::chrono::milliseconds;

constexpr LinkId one_to_two{NodeId(1), NodeId(2)};

// A TCP packet with these flags. `text` follows its 40 bytes of headers.
std::string packet_of(Host from, Destination to, const std::string& text, char flags = 0x10, std::uint16_t port = 1) {
  std::string packet = reset_for({.from_address = 0x7f4d0000U + (to.is_alias ? 256 : 0) + to.host,
                                  .to_address = 0x7f4d0000U + from,
                                  .to_port = port});
  packet[33] = flags;
  return packet + text;
}

struct Wire {
  std::vector<std::pair<Host, std::string>> arrived;
  PacketSwitch net{[this](Host to, std::string_view packet) { arrived.emplace_back(to, packet); }, 1};
};

TEST(PacketSwitch, TheDistanceBetweenRegionsDelaysAndProvesNoFault) {
  for (const unsigned added : {0U, 1U}) {
    Wire wire;
    wire.net.set(one_to_two, {.delay = milliseconds(45 + added), .baseline = milliseconds(45)}, Time());
    wire.net.receive(1, packet_of(1, {2}, "x"), Time());
    EXPECT_EQ(wire.net.advance(Time()), Time(milliseconds(45 + added)));
    EXPECT_EQ(wire.net.counters(one_to_two).pieces_slowed, added);
  }
}

TEST(PacketSwitch, CountsTheDataOfAServiceButNotItsAcknowledgements) {
  Wire wire;
  const NodeId shop(fault::first_instance);
  const Host host = node_host(shop), program = client_host(NodeId(2));
  wire.net.set({NodeId(), shop}, {.is_cut = true}, Time());
  wire.net.receive(program, packet_of(program, {host}, "request"), Time());
  wire.net.receive(host, packet_of(host, {program}, ""), Time());
  EXPECT_EQ(wire.net.counters({NodeId(), shop}).packets_cut, 1U);
  EXPECT_EQ(wire.net.data_sent_by(shop), 0U);
  wire.net.receive(host, packet_of(host, {1}, "query"), Time());
  EXPECT_EQ(wire.net.data_sent_by(shop), 5U);
}

TEST(PacketSwitch, AgreesWithAModelOfCutsAndDelays) {
  struct Route {
    Host from;
    Destination to;
    std::size_t link;  // the last one has no faults
  };
  const LinkId links[] = {one_to_two, reverse(one_to_two), {NodeId(), NodeId(1)}, {NodeId(1), NodeId()}};
  const Route routes[] = {{1, {2}, 0},         {101, {2}, 0}, {1, {102}, 0}, {2, {1}, 1},
                          {2, {101}, 1},       {101, {1}, 2}, {1, {101}, 3}, {254, {1, true}, 2},
                          {1, {254, true}, 3}, {254, {1}, 4}, {1, {254}, 4}};
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Rng rng(seed);
    Wire wire;
    fault::LinkCondition conditions[5];
    std::uint64_t dropped[5] = {};
    std::map<int, Route> in_transit;  // by the millisecond in which it was sent
    for (int tick = 0; tick < 500; ++tick) {
      const Time now{milliseconds(tick)};
      if (const std::size_t link = rng.below(40); link < 4) {
        conditions[link] = {.is_cut = rng.chance(0.3), .delay = milliseconds(rng.below(30))};
        wire.net.set(links[link], conditions[link], now);
      }
      const Route& route = in_transit[tick] = routes[rng.below(std::size(routes))];
      wire.net.receive(route.from, packet_of(route.from, route.to, std::to_string(tick)), now);
      wire.net.advance(now);
      std::set<std::pair<Host, int>> expected, seen;
      std::erase_if(in_transit, [&](const auto& one) {
        const fault::LinkCondition& condition = conditions[one.second.link];
        if (condition.is_cut) return ++dropped[one.second.link] > 0;
        return milliseconds(tick - one.first) >= condition.delay &&
               expected.emplace(one.second.to.host, one.first).second;
      });
      for (const auto& [to, packet] : std::exchange(wire.arrived, {})) {
        seen.emplace(to, std::stoi(packet.substr(40)));
        EXPECT_FALSE(destination_of(packet)->is_alias);
      }
      ASSERT_EQ(seen, expected) << "seed " << seed << ", tick " << tick;
    }
    for (std::size_t link = 0; link < 4; ++link) EXPECT_EQ(wire.net.counters(links[link]).packets_cut, dropped[link]);
  }
}

TEST(PacketSwitch, ALimitedLinkCarriesItsRateAndDropsWhatItsQueueCannotHold) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const std::uint64_t per_second = Rng(seed).between(5, 300);  // packets
    Wire wire;
    wire.net.set(one_to_two, {.bytes_per_second = per_second * 1000}, Time());
    for (int tick = 0; tick <= 2000; ++tick) {
      wire.net.advance(Time(milliseconds(tick)));
      wire.net.receive(1, packet_of(1, {2}, std::string(960, 'x')), Time(milliseconds(tick)));
    }
    EXPECT_EQ(std::exchange(wire.arrived, {}).size(), 2 * per_second);
    wire.net.set(one_to_two, {}, Time(milliseconds(2000)));
    EXPECT_FALSE(wire.net.advance(Time(milliseconds(2000))));
    EXPECT_NEAR(static_cast<double>(wire.arrived.size()), std::max(16.0, static_cast<double>(per_second) / 4), 2)
        << seed;
  }
}

TEST(PacketSwitch, LosesItsShareKeepsTheOrderUnderJitterAndBoundsItsMemory) {
  Wire wire;
  wire.net.set(one_to_two, {.delay = milliseconds(50), .jitter = milliseconds(20), .loss = 0.25}, Time());
  for (int i = 0; i < 40'000; ++i) wire.net.receive(1, packet_of(1, {2}, std::to_string(100'000 + i)), Time());
  EXPECT_GE(wire.net.advance(Time()), Time(milliseconds(30)));
  for (int tick = 30; tick <= 70; ++tick) wire.net.advance(Time(milliseconds(tick)));
  EXPECT_EQ(wire.arrived.size(), PacketSwitch::transit_packets_max);
  EXPECT_TRUE(std::ranges::is_sorted(wire.arrived));
  EXPECT_NEAR(static_cast<double>(wire.net.counters(one_to_two).packets_lost), 10'000, 400);
}

TEST(PacketSwitch, ResetsOnlyOpenConnectionsAndRepeatsThatUntilTheyOpenAgain) {
  constexpr char fin = 0x11, syn = 0x02, ack = 0x10;
  Wire wire;
  const auto receiver_of = [&](char flags, std::uint16_t port) {
    wire.net.receive(1, packet_of(1, {2}, "", flags, port), Time());
    wire.net.advance(Time());
    return wire.arrived.back().first;
  };
  for (const char flags : {syn, ack}) receiver_of(flags, 1);
  for (const char flags : {syn, ack, fin, ack}) receiver_of(flags, 2);
  EXPECT_EQ(wire.net.reset(one_to_two), 1U);
  EXPECT_EQ(wire.net.reset(one_to_two), 0U);
  EXPECT_EQ(receiver_of(ack, 1), 1);
  EXPECT_TRUE(tcp_segment_of(wire.arrived.back().second)->resets);
  EXPECT_EQ(receiver_of(syn, 1), 2);
}

}  // namespace
}  // namespace rift::chaos::live
