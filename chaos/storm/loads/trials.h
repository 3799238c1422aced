// Trials: tests that run on the healed cluster after the storm. Each belongs to one extra
// (extras.h), an optional part of a run that only some seeds have. A trial creates its own
// conditions and reports each violation as a sentence. The object must exist for as long as the
// world runs, because the timers of its clients refer to it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::storm {

class Trials {
 public:
  // A trial calls `down` for each node that it takes down; `down` must tell the clients.
  Trials(sim::Cluster& cluster, std::function<void(NodeId)> down) : cluster_(cluster), on_down_(std::move(down)) {}
  Trials(const Trials&) = delete;
  Trials& operator=(const Trials&) = delete;

  // Every disk takes one or two seconds to sync, and the leader goes down. The group must elect a
  // new leader in time and keep it, because the disks are slow but do work.
  void slow_syncs(const std::string& keyspace, std::vector<std::string>& failures);

  // A client gives up on a write, never asks for its outcome, and goes on writing. The state that
  // the servers keep for this client must not grow with every write.
  void forgotten_outcome(const std::string& keyspace, std::vector<std::string>& failures);

  // Overwrites keys that a node wrote while its clock was a day ahead, with a short time to live.
  // They must expire by the real time, not by the time in their versions. These writes are not in
  // the history, so call this after all other checks.
  void short_lived_writes(const std::string& keyspace, std::vector<std::string>& failures);

 private:
  sim::SimClient& client_of(NodeId node);  // a new client, pinned to the node
  std::optional<Response> ask(NodeId node, caller::Operation operation);
  Term term_of(const std::string& keyspace);
  bool leads(NodeId node, const std::string& keyspace);
  std::map<ClientId, std::size_t> dedup_row_sizes(PartitionId partition);  // the largest copies

  sim::Cluster& cluster_;
  std::function<void(NodeId)> on_down_;
  std::vector<std::unique_ptr<sim::SimClient>> clients_;
};

}  // namespace rift::chaos::storm
