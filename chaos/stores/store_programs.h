// Runs the programs of loads with `on_stores` as further clients of another store, and reads the
// histories that they print. Only the driver's thread uses it.
#pragma once

#include "chaos/stores/store_cluster.h"
#include "history/history.h"

namespace rift::chaos::stores {

class StorePrograms {
 public:
  // Starts the command once for each node. Its output goes into `folder`.
  Result<void> start(const std::string& command, const std::string& folder, StoreCluster& cluster);
  // Whether each one has printed something. Fails if that takes too long.
  Result<bool> have_begun() const;
  std::uint64_t count_operations();  // completed so far
  // The programs run on, until the cluster ends.
  Result<std::vector<history::History>> read(const std::string& keyspace) const;

 private:
  std::vector<std::pair<NodeId, std::string>> outputs_;
  std::map<std::string, std::streamoff> counted_to_;  // by output
  std::uint64_t operations_ = 0;
  std::chrono::steady_clock::time_point started_{};
};

}  // namespace rift::chaos::stores
