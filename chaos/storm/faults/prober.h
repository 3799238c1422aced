// Sends single writes and reads beside the load, for faults of Storm that need a write through a
// certain node at a certain moment. The operations enter the same history. Nobody else uses their
// keys, so only replication can bring them to the other owners. There is one client per node.
#pragma once

#include <functional>
#include <map>

#include "chaos/load/recorder.h"
#include "chaos/load/workload.h"
#include "chaos/sim/world.h"

namespace rift::chaos::storm {

class Prober {
 public:
  using Done = std::function<void(bool acknowledged)>;
  // The times in the history count from `start`.
  Prober(sim::World& world, load::Recorder& recorder, load::Store& store, Time start)
      : world_(world), recorder_(recorder), store_(store), start_(start) {}

  void put(const std::string& keyspace, NodeId through, const std::string& key, Done done) {
    put(keyspace, through, key, Level::one, std::move(done));
  }
  void put(const std::string& keyspace, NodeId through, const std::string& key, Level level, Done done);
  // The client of `home` writes at level ONE through another node, with its token if it has one.
  void put_abroad(const std::string& keyspace, NodeId home, NodeId through, const std::string& key);
  // Reads at level ONE.
  void get(const std::string& keyspace, NodeId through, const std::string& key);

 private:
  static load::Clients clients(const std::string& keyspace, Level level);
  caller::Operation next_put(const load::Clients& shape, NodeId home, const std::string& key);
  void submit(const load::Clients& shape, NodeId home, NodeId through, caller::Operation request, Done done);

  sim::World& world_;
  load::Recorder& recorder_;
  load::Store& store_;
  Time start_;
  std::map<NodeId, std::uint64_t> sequences_;
};

}  // namespace rift::chaos::storm
