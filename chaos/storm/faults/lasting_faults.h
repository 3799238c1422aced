// The faults of a rolling run (scenarios/). Each leaves a node that answers, but that a quorum
// cannot rely on. They last until heal(), so that no lucky end hides a wrong verdict.
#pragma once

#include "chaos/run/sim_store.h"
#include "chaos/sim/administrator.h"

namespace rift::chaos::storm {

class LastingFaults {
 public:
  // They hold the large values that a node misses.
  static constexpr const char* cp_keyspace = "files";
  static constexpr const char* ap_keyspace = "blobs";

  struct Hooks {
    std::function<void(NodeId)> down;   // a node has gone down
    std::function<void(Duration)> run;  // runs the world under load
  };
  LastingFaults(sim::Cluster& cluster, run::SimStore& store, Hooks hooks)
      : cluster_(cluster), store_(store), hooks_(std::move(hooks)) {}

  // Injects a random fault and returns its name. Only a healthy cluster may lose a disk.
  std::string inject(bool is_healthy);
  void heal();
  bool is_administered() const { return administrator_.open_count() == 0; }

 private:
  void kill(NodeId id);
  void write_large_values(NodeId through);
  void throttle(NodeId to);
  void fall_behind(NodeId id, NodeId other);
  void replace_disk(NodeId id);
  Rng& random() { return cluster_.world().random(); }

  sim::Cluster& cluster_;
  run::SimStore& store_;
  Hooks hooks_;
  sim::Administrator administrator_{cluster_, [this] { return cluster_.ids(); }};
};

}  // namespace rift::chaos::storm
