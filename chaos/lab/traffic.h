// The lab's load: one client for each node and keyspace, which runs its workloads in turn.
// Keyspaces with the same workloads get the same operations at the same time. Unlike load::Load, it
// has no end, keeps no history, and changes its rate and levels while it runs. Single-threaded; the
// caller has the clock.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "chaos/lab/judge.h"
#include "chaos/lab/settings.h"
#include "chaos/load/workload.h"

namespace rift::chaos::lab {

// An operation that has ended, with its last request and the answer to it.
struct Ended {
  const history::Operation& op;
  const caller::Operation& request;
  const Response& response;
  const history::Operation* missed = nullptr;  // set for a stale read: the newer write
};

class Traffic {
 public:
  struct Options {
    std::vector<NodeId> nodes;
    std::vector<topology::KeyspaceSpec> keyspaces;
    std::string key_prefix;  // no earlier run may have used keys with it
    std::function<void(const Ended&)> on_end;
  };
  // This object must outlive all answers of `store`.
  Traffic(Options options, load::Store& store, Judge& judge);

  // Starts the operations that are due. Returns when the next one is.
  Time run_due(const Settings& settings, Time now);

 private:
  struct Open;
  void start(std::size_t keyspace, const Levels& levels, Time now);
  void send(const std::shared_ptr<Open>& open);

  Options options_;
  load::Store& store_;
  Judge& judge_;
  std::vector<std::vector<load::Client>> clients_;  // by keyspace and node
  std::uint64_t count_ = 0;                         // operations so far in each keyspace
  Time last_due_{};
};

}  // namespace rift::chaos::lab
