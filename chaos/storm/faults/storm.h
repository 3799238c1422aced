// Injects random faults into a simulated cluster, drawn from its seed. calm() then heals and
// restarts everything: the storm tests safety, the calm after it liveness. A scenario drives it.
//
// This class only decides which fault strikes, and when. The faults are beside it:
// - network_faults.h, node_faults.h, clock_faults.h: they strike whatever the state of the cluster
// - cp_ambushes.h, ap_ambushes.h, txn_ambushes.h: each aims at one protocol mistake
// - member_changes.h, keyspace_changes.h: what administrators do meanwhile
// - disasters.h: losses of ap replicas, which only some storms have (extras.h)
//
// All draw from the world's one generator. So one more draw, or another order of draws or timers,
// gives every seed another storm. Some planted mistakes name seeds.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "chaos/storm/faults/cp_ambushes.h"
#include "chaos/storm/faults/keyspace_changes.h"
#include "chaos/storm/faults/member_changes.h"
#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

class Storm {
 public:
  using Options = StormOptions;
  // `down` is called for every node that goes down, and must tell the clients.
  Storm(sim::Cluster& cluster, Prober& prober, const Options& options, std::function<void(NodeId)> down);

  void start(Time end);
  // Ends the storm: heals all links, ends all faults, and restarts the nodes that are down. Only a
  // paused node stays so until its time is over.
  void calm();
  // By name: how often each fault was drawn, even if some then found nothing to do, and how often
  // each change was completed. tests/sim/seeds_test.cc demands most of these names.
  const std::map<std::string, std::uint64_t>& counts() const { return tools_.counts(); }
  // Whether all administrative requests of the storm are complete.
  bool is_administered() const;
  const std::string& last_refusal() const { return tools_.membership.administrator().last_refusal(); }

 private:
  struct Fault {
    std::uint64_t share;  // of the draws
    std::function<void()> strike;
  };
  std::vector<Fault> everyday_faults();
  void next();
  void strike();
  void open_with_extra(int tries);
  // Returns false if the state of the cluster does not allow the extra.
  bool strike_extra();

  Toolbox tools_;
  ElectionDuel duel_;
  MemberChanges member_changes_;
  KeyspaceChanges keyspace_changes_;
  std::vector<Fault> faults_;
  Time end_{};
};

}  // namespace rift::chaos::storm
