// Inspector reads what this node's own disk holds, for people, checks and backups: pages of keys,
// all that is known of one key, the lost-write log, and dumps. It asks no other node, and writes
// nothing. Used on the shard's thread.
//
// Invariants: those of the Dumps that it owns.
#pragma once

#include <cstdint>
#include <string>

#include "kv/admin.h"
#include "node/admin/dumps.h"
#include "node/context.h"
#include "node/map/replica_host.h"
#include "node/txn/transactions.h"

namespace rift::node {

class Inspector {
 public:
  struct Parts {
    ReplicaHost& replicas;
    Transactions& transactions;
  };
  Inspector(const Context& context, const Parts& parts, std::uint64_t incarnation);

  // As in Admin.
  Result<InspectPage> inspect(const std::string& keyspace, const std::string& cursor, std::uint32_t keys_max);
  Result<KeyView> inspect_key(const std::string& keyspace, const Bytes& key);
  Result<LossPage> conflicts(const std::string& keyspace, const std::string& cursor, std::uint32_t losses_max);
  Result<DumpPage> dump(const DumpRequest& request);

  void check_invariants() const { dumps_.check_invariants(); }

 private:
  Result<const topology::Keyspace*> find_keyspace(const std::string& name) const;
  Result<InspectPage> inspect_page(const topology::Keyspace& keyspace, const std::string& cursor, std::size_t keys_max);
  Result<LossPage> loss_page(const topology::Keyspace& keyspace, const std::string& cursor, std::size_t losses_max);

  ShardLoop& loop_;
  const MapFollower& map_;
  ReplicaHost& replicas_;
  Transactions& transactions_;
  Dumps dumps_;
};

}  // namespace rift::node
