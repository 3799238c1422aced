// Checks the state of every node against the rules of Raft while a simulated cluster runs: at most
// one leader in a term, a commit index that never decreases while a node runs, equal state at an
// equal applied index, and equal logs up to the commit index. It reports violations as sentences, a
// few per rule. It does not judge the answers that clients receive.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "chaos/sim/cluster.h"

namespace rift::chaos::run {

class Observer {
 public:
  struct Options {
    // Short enough that a leader that leads for one round only is rarely missed.
    Duration every = std::chrono::milliseconds(5);
    // Longer, because reading the logs is expensive.
    Duration logs_every = std::chrono::milliseconds(250);
  };
  Observer(sim::World& world, sim::Cluster& cluster, const Options& options)
      : world_(world), cluster_(cluster), options_(options) {}
  Observer(const Observer&) = delete;
  Observer& operator=(const Observer&) = delete;

  // Repeats the checks for as long as the world runs. The observer must outlive that.
  void start();
  void look();
  void compare_logs();

  const std::vector<std::string>& broken() const { return broken_; }
  Term highest_term(PartitionId partition) const;

 private:
  // The last known commit index of one replica, in one incarnation of its node.
  struct Seen {
    std::uint64_t life = 0;
    LogIndex commit{};
  };
  struct Committed {
    Term term;
    std::uint64_t hash = 0;
  };
  void look_again();
  void compare_logs_again();
  void look_at(NodeId id, const Replica& any);
  void compare_log(NodeId id, const ReplicaStatus& replica);
  void say(const std::string& rule, std::string sentence);

  sim::World& world_;
  sim::Cluster& cluster_;
  Options options_;
  // For each node: its incarnation and the number of tasks that it had begun, at the last check.
  std::map<NodeId, std::pair<std::uint64_t, std::uint64_t>> looked_;
  std::map<std::pair<PartitionId, Term>, NodeId> leaders_;
  std::map<PartitionId, Term> terms_;  // the highest seen
  std::map<std::pair<PartitionId, NodeId>, Seen> seen_;
  // For each applied entry: the hash of the state after it, and the node that first had it.
  std::map<std::pair<PartitionId, LogIndex>, std::pair<std::uint64_t, NodeId>> states_;
  std::map<std::pair<PartitionId, LogIndex>, Committed> committed_;
  // The last entry that compare_log() has read, for each incarnation of a node.
  std::map<std::tuple<PartitionId, NodeId, std::uint64_t>, LogIndex> compared_;
  std::map<std::string, std::uint64_t> said_;
  std::vector<std::string> broken_;
};

}  // namespace rift::chaos::run
