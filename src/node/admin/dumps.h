// The dumps that this node is serving (kv/dump.h). Each reads a snapshot of the store, so it
// neither delays writes nor sees them. Owned by Inspector, on the shard's thread.
//
// Invariant, between rounds: a timer is set while a dump is open. An abandoned dump would otherwise
// keep its snapshot, and with it the disk space of deleted data.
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

  // Any action but `pause`.
  Result<DumpPage> serve(const topology::Keyspace& keyspace, const DumpRequest& request);
  void check_invariants() const { ASSERT(has_timer_ || open_.empty()); }

 private:
  struct Dump {
    KeyspaceId keyspace;
    PartitionId partition;
    std::uint64_t holder = 0;
    std::unique_ptr<env::Snapshot> snapshot;
    StateView view;
    Time end;  // unless another page is read
  };
  Result<Dump> take_snapshot(const topology::Keyspace& keyspace, const DumpRequest& request);
  bool has_room(KeyspaceId keyspace, std::uint64_t holder) const;
  Result<std::uint64_t> begin(const topology::Keyspace& keyspace, const DumpRequest& request);
  Result<void> read(const topology::Keyspace& keyspace, const DumpRequest& request, Dump& dump, DumpPage& page);
  void end_idle_dumps();

  ShardLoop& loop_;
  env::Engine& store_;
  std::uint64_t last_id_;
  std::map<std::uint64_t, Dump> open_;
  bool has_timer_ = false;
};

}  // namespace rift::node
