// Threads that ask the nodes what clients cannot see: one for each node asks for its status, and
// one for all, after start_sampling(), compares the versions of a few keys at every owner. Calls go
// to each node's own address, so cuts do not affect them. A node that does not answer delays only
// its own thread.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "chaos/check/convergence.h"
#include "chaos/live/live_store.h"
#include "client/admin.h"

namespace rift::chaos::live {

class NodeWatch {
 public:
  using Endpoints = std::map<NodeId, std::string>;
  // The keys to compare, by keyspace.
  using Samples = std::map<std::string, std::vector<std::string>>;
  explicit NodeWatch(const Endpoints& endpoints);
  ~NodeWatch();
  NodeWatch(const NodeWatch&) = delete;
  NodeWatch& operator=(const NodeWatch&) = delete;

  // The nodes that have answered a moment ago.
  std::map<NodeId, NodeStatus> statuses() const;
  void start_sampling(const RunClock& clock, Samples keys);  // at most once
  std::vector<check::VersionSample> samples(const std::string& keyspace) const;

 private:
  struct Heard {
    NodeStatus status;
    std::chrono::steady_clock::time_point at;
  };
  void ask(const std::stop_token& stop, NodeId node, const std::string& endpoint);
  void sample(const std::stop_token& stop, const RunClock& clock);

  Endpoints endpoints_;
  Samples keys_;
  mutable Mutex mutex_;  // the threads write, the driver reads
  std::map<NodeId, Heard> heard_ GUARDED_BY(mutex_);
  std::map<std::string, std::vector<check::VersionSample>> samples_ GUARDED_BY(mutex_);
  std::vector<std::jthread> threads_;  // declared last, because they use all other members
};

}  // namespace rift::chaos::live
