// The ambushes of Raft. Each creates the one situation in which a certain protocol mistake would
// show, or does nothing if the state of the cluster does not allow it. Other faults reach these
// situations once in thousands of seeds. tests/sim/README.md lists the mistakes.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "chaos/storm/faults/tools/toolbox.h"

namespace rift::chaos::storm {

// Stages an election in which two candidates compete in one term. While it runs, it watches the
// network. The network has one watcher, so no other ambush may watch it then.
class ElectionDuel {
 public:
  explicit ElectionDuel(Toolbox& tools) : tools_(tools), cluster_(tools.cluster) {}

  void begin();
  void end();
  bool is_running() const { return duel_.has_value(); }

 private:
  struct Duel {
    PartitionId partition;
    std::string name;  // of its keyspace
    std::set<NodeId> candidates;
    NodeId winner{};  // the first to receive a vote; 0: none yet
    std::set<NodeId> granted_by{};
  };
  void set_apart(NodeId one, NodeId other);
  void on_frame(NodeId from, NodeId to, const Bytes& frame);

  Toolbox& tools_;
  sim::Cluster& cluster_;
  std::optional<Duel> duel_;
};

void lose_appends(Toolbox& tools);
void sleep_through_an_election(Toolbox& tools);
// Call it before a change of the cp keyspace's replicas.
void lose_a_configuration(Toolbox& tools, const ElectionDuel& duel);

}  // namespace rift::chaos::storm
