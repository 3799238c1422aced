// One simulated node: the real node::Node over simulated ports, and a disk that survives it. Tests
// start and crash it at any time.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "ap/tuning.h"
#include "base/log.h"
#include "chaos/sim/fuse.h"
#include "chaos/sim/sim_disk.h"
#include "chaos/sim/sim_executor.h"
#include "chaos/sim/sim_network.h"
#include "chaos/sim/sim_shards.h"
#include "cp/tuning.h"
#include "kv/admin.h"
#include "kv/request_handler.h"
#include "wire/protocol.h"

namespace rift {
class Replica;
}
namespace rift::node {
class Node;
}

namespace rift::chaos::sim {

class SimNode {
 public:
  struct Options {
    NodeId id;
    SimExecutor::Options executor;
    SimDisk::Options disk;
    cp::Tuning cp{};
    ap::Tuning ap{};
    std::size_t shards = 1;
    bool check_invariants = true;
    bool tests_disk = false;
    std::uint32_t protocol = wire::protocol_newest;
  };
  SimNode(World& world, SimNetwork& network, const Options& options);
  ~SimNode();

  // Call this on a node that is down. After an error, call crash() before the next start().
  Result<void> start();
  // Like start(), but the wall clock has lost its battery and counts from 1970.
  Result<void> start_in_1970();
  void crash(SimDisk::Crash kind);  // not from a callback of the node, which it destroys
  // Lets the next `steps` outside effects of the node happen, then crashes it, usually in the
  // middle of a round, and calls `down`. Nothing happens if the node goes down before that.
  void crash_soon(std::uint32_t steps, SimDisk::Crash kind, std::function<void()> down);
  // Replaces the disk of a node by an empty one. Takes the node down if it runs.
  void wipe();
  void pause(Duration duration);
  // Sets the wall clock to its offset in Options::executor, also after start_in_1970().
  void set_clock_right();
  // Call this in a task of the node's executor. Calls `stopped` when the node is down, unless it
  // crashes first.
  void stop_cleanly(std::function<void()> stopped);

  // From its next start on, the node speaks no later version than this.
  void set_protocol(std::uint32_t protocol) { options_.protocol = protocol; }
  std::uint32_t protocol() const { return started_protocol_; }

  bool is_up() const { return node_ != nullptr && !fuse_.is_burnt(); }
  NodeId id() const { return options_.id; }
  std::uint64_t life() const { return life_; }  // number of the latest incarnation
  Time wiped_at() const { return wiped_at_; }   // zero: it has its first disk
  // From here to executor(), call only between start() and crash().
  bool is_ready() const;
  Admin& admin();
  RequestHandler& requests();
  void visit(const std::function<void(const Replica&)>& look) const;
  SimExecutor& executor() { return *executor_; }
  SimDisk& disk() { return disk_; }
  Fuse& fuse() { return fuse_; }
  // The most erased rows that the scans of one task have stepped over, in any incarnation, with the
  // table and the time.
  struct Steps {
    std::size_t rows = 0;
    env::Table table = env::Table::meta;
    Time at{};
  };
  const Steps& worst_tombstone_scan() const { return worst_steps_; }

 private:
  void charge_for_tombstones(env::Table table, std::size_t rows);

  World& world_;
  SimNetwork& network_;
  Options options_;
  Fuse fuse_;
  SimDisk disk_;
  std::unique_ptr<Log> log_;
  std::uint64_t life_ = 0;
  std::uint32_t started_protocol_ = wire::protocol_newest;
  Time wiped_at_{};
  std::uint64_t counted_task_ = 0;  // the task that task_rows_ counts for
  std::size_t task_rows_ = 0;
  Steps worst_steps_;
  // Destroyed in reverse order: the node first.
  std::unique_ptr<SimExecutor> executor_;
  std::unique_ptr<SimNetwork::Port> port_;
  std::unique_ptr<SimShards> shards_;
  std::unique_ptr<node::Node> node_;
};

}  // namespace rift::chaos::sim
