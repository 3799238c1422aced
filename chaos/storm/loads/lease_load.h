// The load of Extra::expiries (extras.h): writes thousands of short-lived keys into one partition
// of a cp keyspace, so that expiry has a long history to step over. Nobody reads these keys.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::storm {

class LeaseLoad {
 public:
  LeaseLoad(sim::Cluster& cluster, std::string keyspace) : cluster_(cluster), keyspace_(std::move(keyspace)) {}
  LeaseLoad(const LeaseLoad&) = delete;
  LeaseLoad& operator=(const LeaseLoad&) = delete;

  void start(Time end);
  void node_down(NodeId node);  // call this before the node restarts
  std::size_t open_count() const { return open_; }
  // Runs the world until every key has expired, and reports those that stay. All nodes must be up:
  // the copy of a node that is down counts as empty.
  void judge(std::vector<std::string>& failures);

 private:
  void write_again();
  void write();
  std::size_t count_left();

  sim::Cluster& cluster_;
  std::string keyspace_;
  Time end_{};
  std::vector<std::unique_ptr<sim::SimClient>> clients_;  // one per node
  std::size_t open_ = 0;
  std::uint64_t keys_ = 0;
};

}  // namespace rift::chaos::storm
