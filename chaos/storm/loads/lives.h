// The load of Extra::rebirths (extras.h): clients of a keyspace that is dropped and created again
// meanwhile. Each client talks to one node, but often fetches the newest cluster map that any node
// has, like the administrator who created the keyspace. So it may know of a new incarnation of the
// keyspace before its node does. Its answers must belong to the incarnation that its map names.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::storm {

class RecreatedKeyspaceLoad {
 public:
  struct Options {
    std::string keyspace = "reborn";
    Duration period = std::chrono::milliseconds(25);  // of each client
    Duration timeout = std::chrono::seconds(1);
  };
  RecreatedKeyspaceLoad(sim::Cluster& cluster, Options options) : cluster_(cluster), options_(std::move(options)) {}
  RecreatedKeyspaceLoad(const RecreatedKeyspaceLoad&) = delete;
  RecreatedKeyspaceLoad& operator=(const RecreatedKeyspaceLoad&) = delete;

  void start(Time end);
  void node_down(NodeId node);  // call this before the node restarts
  std::size_t open_count() const { return open_; }
  // Call this when every operation has ended and the owners agree. Each owner must hold all
  // acknowledged writes of the last incarnation, unless the keyspace is gone.
  void judge(std::vector<std::string>& failures);

 private:
  struct Client {
    NodeId node;
    std::unique_ptr<sim::SimClient> client;
    std::uint64_t writes = 0;
  };
  // An acknowledged write of a client whose map named the same incarnation from start to end.
  struct Written {
    std::string key;
    PartitionId incarnation;
    Version version;
    NodeId through;
  };

  void act_again(Client& client);
  void act(Client& client);
  void put(Client& client);
  void read_older(Client& client);
  // Returns the incarnation that the client's map names (the id of its first partition), or 0.
  PartitionId known_to(const Client& client) const;
  caller::Operation operation(Verb verb, const std::string& key) const;
  void judge_copy(const topology::Partition& partition, NodeId owner, std::vector<std::string>& failures);
  void judge_revisions(std::vector<std::string>& failures) const;

  sim::Cluster& cluster_;
  Options options_;
  Time end_{};
  Mode mode_ = Mode::cp;  // the same in every incarnation
  std::vector<std::unique_ptr<Client>> clients_;
  std::size_t open_ = 0;
  std::vector<Written> written_;
  // Reads that returned a write of another incarnation than the one that the client's map names.
  std::vector<std::string> ghosts_;
};

}  // namespace rift::chaos::storm
