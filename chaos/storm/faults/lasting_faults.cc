#include "chaos/storm/faults/lasting_faults.h"

#include <fmt/format.h>

namespace rift::chaos::storm {
namespace {

// Few entries, which take 16 s on the slow link. The link carries the usual load with ease.
constexpr std::size_t large_values = 16;
constexpr std::size_t large_value_bytes = 100'000;
constexpr std::uint64_t slow_link_bytes_per_second = 100'000;
constexpr Duration disk_hang_time = std::chrono::seconds(20);
constexpr std::uint64_t large_values_client = 700'000;

}  // namespace

std::string LastingFaults::inject(bool is_healthy) {
  std::vector<NodeId> others = cluster_.ids();
  const NodeId id = others[random().below(others.size())];
  std::erase(others, id);
  const NodeId other = others[random().below(others.size())];
  switch (random().below(is_healthy ? 10 : 8)) {
    case 0:
      kill(id);
      return "kill";
    case 1:
      cluster_.node(id).disk().stall(disk_hang_time);
      return "disk_hangs";
    case 2:
      cluster_.split({{id}, others});
      return "isolated";
    case 3:
      cluster_.split({{id}, {other}});
      return "bridge";
    case 4:
      cluster_.network().cut(id, other);
      return "one_way_cut";
    case 5:
      cluster_.node(id).disk().press(env::Pressure::disk_full);
      return "disk_full";
    case 6:
    case 7:
      fall_behind(id, other);
      return "falls_behind";
    case 8:
      replace_disk(id);
      return "disk_replaced";
    default:
      throttle(id);
      administrator_.set_copies(cp_keyspace, 3 + static_cast<std::uint32_t>(random().below(others.size() - 1)), [] {});
      hooks_.run(std::chrono::seconds(1));
      return "copies_altered";
  }
}

void LastingFaults::kill(NodeId id) {
  if (!cluster_.node(id).is_up()) return;
  cluster_.node(id).crash(sim::SimDisk::Crash::kill);
  hooks_.down(id);
}

void LastingFaults::write_large_values(NodeId through) {
  load::Clients clients;
  clients.keyspace = random().chance(0.5) ? cp_keyspace : ap_keyspace;
  clients.timeout = std::chrono::seconds(2);
  for (std::size_t i = 0; i < large_values; ++i) {
    caller::Operation put = load::request_of(clients, Verb::put, fmt::format("large{}", i));
    put.value = Bytes(std::string(large_value_bytes, static_cast<char>('a' + random().below(26))));
    store_.submit({.client = large_values_client, .node = through, .request = put}, [](const Response&, Time) {});
  }
  hooks_.run(clients.timeout);
}

void LastingFaults::throttle(NodeId to) {
  for (const NodeId from : cluster_.ids()) {
    if (from != to) cluster_.network().set_quality(from, to, {.bytes_per_second = slow_link_bytes_per_second});
  }
}

void LastingFaults::fall_behind(NodeId id, NodeId other) {
  kill(id);
  hooks_.run(std::chrono::seconds(2));  // the others notice
  write_large_values(other);
  throttle(id);
  MUST(cluster_.restart(id));
}

void LastingFaults::replace_disk(NodeId id) {
  cluster_.node(id).wipe();
  hooks_.down(id);
  throttle(id);
  MUST(cluster_.restart(id));
  administrator_.replace(id, [] {});
}

void LastingFaults::heal() {
  cluster_.heal();
  cluster_.network().reset_qualities();
  for (const auto& [id, node] : cluster_.nodes()) {
    node->disk().stall(Duration(0));
    node->disk().press(env::Pressure::none);
    if (!node->is_up()) MUST(cluster_.restart(id));
  }
}

}  // namespace rift::chaos::storm
