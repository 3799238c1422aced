// What every part of a storm knows: the cluster, the options, and whether the storm is over. It
// also counts the faults.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "chaos/sim/cluster.h"
#include "chaos/storm/extras.h"

namespace rift::chaos::storm {

struct StormOptions {
  Duration gap_min = std::chrono::milliseconds(100);  // between two faults
  Duration gap_max = std::chrono::milliseconds(700);
  Duration fault_min = std::chrono::milliseconds(200);  // how long most faults last
  Duration fault_max = std::chrono::seconds(2);
  std::string cp_keyspace = "bank";
  std::string ap_keyspace = "carts";
  std::string reborn_keyspace = "reborn";  // exists only with Extra::rebirths
  std::optional<Extra> extra{};
  bool loses_configurations = false;  // whether lose_a_configuration() strikes
  std::uint32_t cp_copies = 0;        // of the cp keyspace; 0: one on each initial node
};

class StormContext {
 public:
  StormContext(sim::Cluster& target, StormOptions given) : cluster(target), options(std::move(given)) {}
  StormContext(const StormContext&) = delete;  // timers refer to it
  StormContext& operator=(const StormContext&) = delete;

  Rng& random() { return cluster.world().random(); }
  void after(Duration delay, Task task) { cluster.world().after(delay, std::move(task)); }
  // Runs `task` after a random time, as long as most faults last.
  void after_fault(Task task) { after(random().between(options.fault_min, options.fault_max), std::move(task)); }

  // A timer that would begin a fault must check this first.
  bool is_over() const { return is_over_; }
  void end() { is_over_ = true; }  // for Storm::calm()

  void note(const std::string& what) {
    ++counts_[what];
    cluster.world().tell("storm: " + what);
  }
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

  sim::Cluster& cluster;
  const StormOptions options;

 private:
  bool is_over_ = false;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace rift::chaos::storm
