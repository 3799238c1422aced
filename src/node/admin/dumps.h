// The dumps that this node is serving (kv/dump.h). Each reads a snapshot of the store, so it
// neither delays writes nor sees them. Used by Node on the shard's thread.
#pragma once

#include <map>
#include <memory>

#include "kv/dump.h"
#include "node/loop/shard_loop.h"
#include "node/map/replica_factory.h"

namespace rift::node {

// Code::corruption: a list of the replica's records would leave out keys that the store has lost.
Result<void> check_no_gaps(const Replica& replica);

class Dumps {
 public:
  // `first_id` must differ at each start: a cursor means nothing in another snapshot.
  Dumps(ShardLoop& loop, env::Engine& store, std::uint64_t first_id) : loop_(loop), store_(store), last_id_(first_id) {}

  Result<DumpPage> read(const topology::Keyspace& keyspace, const DumpRequest& request);

 private:
  struct Dump {
    KeyspaceId keyspace;
    PartitionId partition;
    std::unique_ptr<env::Snapshot> snapshot;
    StateView view;
    Time end;  // unless another page is read
  };
  Result<std::uint64_t> begin(const topology::Keyspace& keyspace, PartitionId partition);
  void end_when_idle(std::uint64_t id);

  ShardLoop& loop_;
  env::Engine& store_;
  std::uint64_t last_id_;
  std::map<std::uint64_t, Dump> open_;
};

}  // namespace rift::node
