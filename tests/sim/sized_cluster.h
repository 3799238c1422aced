// A simulated cluster of any size, with the same two keyspaces, and what its nodes send to each
// other. benchmarks/cluster_size.cc prints these costs, and tests/sim/size_test.cc bounds them.
#pragma once

#include <functional>
#include <string>

#include "admin/rebalance.h"
#include "chaos/storm/availability/sim_calls.h"

namespace rift::chaos::sim {

struct Traffic {
  double frames = 0;
  double bytes = 0;
};

class SizedCluster {
 public:
  static constexpr std::uint32_t partitions = 64;
  static constexpr std::size_t value_bytes = 100;
  static constexpr ap::Tuning no_repair{.compare_every = {}, .scrub_every = {}};

  // The keyspaces are named "cp" and "ap". Each has three replicas, and uses MAJORITY.
  explicit SizedCluster(std::uint32_t nodes, const ap::Tuning& repair = {})
      : cluster(world, options_for(nodes, repair)) {
    MUST(cluster.found());
    for (const Mode mode : {Mode::cp, Mode::ap}) {
      MUST(cluster.create_keyspace({.name = std::string(to_string(mode)),
                                    .mode = mode,
                                    .copies = 3,
                                    .partitions = partitions,
                                    .read = Level::majority,
                                    .write = Level::majority}));
    }
    world.run_for(std::chrono::seconds(3));
    client_.observe(std::make_shared<const topology::Catalog>(*cluster.catalog()));
  }

  // Per node and second, without requests. It covers two rounds of anti-entropy, after the first.
  Traffic idle() {
    constexpr Duration round = ap::Tuning().compare_every;
    world.run_for(round);
    const Traffic sent = sent_while([&] { world.run_for(2 * round); });
    const double node_seconds = to_seconds(2 * round) * static_cast<double>(cluster.nodes().size());
    return {.frames = sent.frames / node_seconds, .bytes = sent.bytes / node_seconds};
  }

  // What a request adds to the idle traffic, at 1,000 requests per second. It needs no_repair,
  // because anti-entropy is not the same in any two windows.
  Traffic per_request(Mode mode, Verb verb) {
    constexpr auto count = window / std::chrono::milliseconds(1);
    const Traffic without = sent_while([&] { world.run_for(window); });
    const Traffic with = sent_while([&] {
      for (int i = 0; i < count; ++i) {
        send(mode, verb, std::to_string(i), value_bytes);
        world.run_for(window / count);
      }
    });
    await_responses();
    return {.frames = (with.frames - without.frames) / count, .bytes = (with.bytes - without.bytes) / count};
  }

  // From the crash of a leader until a put to its partition is acknowledged. Restarts the node.
  Duration failover(SimDisk::Crash crash, const std::string& key) {
    const PartitionId partition = topology::place(*cluster.keyspace("cp"), key).id;
    const health::Survey seen = survey();
    const NodeId leader = std::ranges::find(seen.groups, partition, &health::Group::partition)->leader;
    const Time begin = world.now();
    cluster.node(leader).crash(crash);
    client_.node_down(leader);
    send(Mode::cp, Verb::put, key, value_bytes);
    await_responses();
    const Duration outage = last_response_ - begin;
    MUST(cluster.restart(leader));
    world.run_for(std::chrono::seconds(3));
    return outage;
  }

  // Fills "ap", adds a node, and rebalances. Returns the share of all stored bytes that was sent.
  double moved_by_join() {
    constexpr std::size_t keys = std::size_t{10} * partitions;
    constexpr std::size_t large_bytes = 40'000;  // so that frames without a value can be left out
    for (std::size_t i = 0; i < keys; ++i) {
      send(Mode::ap, Verb::put, std::to_string(i), large_bytes);
      world.run_for(std::chrono::milliseconds(1));
    }
    await_responses();
    world.run_for(std::chrono::seconds(1));
    const NodeId id(static_cast<std::uint32_t>(cluster.nodes().size() + 1));
    const SimNode& node = cluster.add_node(id);
    ASSERT(cluster.wait([&] { return node.is_ready(); }, std::chrono::seconds(1)));
    MUST(members().add(SimNetwork::address_of(id)));
    const auto rebalance = [&] {
      const admin::Rebalancing begun = MUST(admin::rebalance(members(), {}));
      MUST(members().await_moves(begun.map, {"cp", "ap"}, [](const std::string&) {}));
    };
    return sent_while(rebalance, large_bytes).bytes / static_cast<double>(3 * keys * large_bytes);
  }

  health::Survey survey() { return MUST(members().survey()); }

  World world{1};
  Cluster cluster;

 private:
  static constexpr Duration window = std::chrono::milliseconds(1200);  // four rounds of pings

  static Cluster::Options options_for(std::uint32_t nodes, const ap::Tuning& repair) {
    Cluster::Options options{.nodes = nodes, .network = {}, .disk = {}, .ap = repair};
    options.disk.keeps_lineage = options.disk.keeps_tombstones = options.check_invariants = false;
    options.cp.spread_after = std::chrono::seconds(1);
    options.tests_disks = true;
    return options;
  }

  admin::Members members() {
    return admin::Members({SimNetwork::address_of(NodeId(1))}, std::chrono::seconds(10),
                          std::make_shared<storm::SimCalls>(cluster));
  }

  Traffic sent_while(const std::function<void()>& action, std::size_t frame_bytes_min = 0) {
    Traffic sent;
    cluster.network().tap([&](NodeId, NodeId, const Bytes& frame, std::optional<Duration>) {
      if (frame.size() < frame_bytes_min) return;
      sent.frames += 1;
      sent.bytes += static_cast<double>(frame.size());
    });
    action();
    cluster.network().tap({});
    return sent;
  }

  void send(Mode mode, Verb verb, const std::string& key, std::size_t bytes) {
    caller::Operation operation{.keyspace = std::string(to_string(mode)), .verb = verb, .key = Bytes(key)};
    if (verb == Verb::put) operation.value = Bytes(std::string(bytes, 'v'));
    client_.submit(std::move(operation), [this](const caller::Completion& end) {
      ASSERT(end.response.outcome == Outcome::done);
      last_response_ = world.now();
    });
  }
  void await_responses() {
    ASSERT(cluster.wait([&] { return client_.open_count() == 0; }, std::chrono::seconds(10)));
  }

  SimClient client_{world, cluster.nodes(), {.sink = SinkId(1), .pinned = {}, .caller = {}}};
  Time last_response_{};
};

}  // namespace rift::chaos::sim
