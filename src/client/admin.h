// Administration of one node: founding a cluster, keyspaces, members, status, inspection. Every
// call blocks until the node has answered or the deadline has passed, and may come from any thread.
// A call that reads keys asks an overloaded node again. outcome_of() tells what an error's code
// says about the outcome. This header needs neither gRPC nor protobuf.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client/credentials.h"
#include "kv/admin.h"
#include "topology/catalog.h"

namespace rift {

struct IdentityReply {
  NodeIdentity identity;
  std::string client_address;  // the address that the node advertises to clients
  std::string peer_address;
};

class AdminClient {
 public:
  // Does not connect yet. `deadline` applies to each call.
  explicit AdminClient(const std::string& endpoint, Duration deadline = std::chrono::seconds(5),
                       const Credentials& credentials = {});
  ~AdminClient();
  AdminClient(AdminClient&&) noexcept;
  AdminClient& operator=(AdminClient&&) noexcept;

  // Waits at most `limit` until the node accepts connections. Errors: unreachable.
  Result<void> wait_until_reachable(Duration limit);
  // The gRPC health check: true if the node is ready.
  Result<bool> healthy();

  Result<IdentityReply> identity();
  // Founds the cluster on this node only. Call it on each of `members` with the same arguments, as
  // admin/bootstrap.h does. `allow_teaching` permits keyspaces that give up a guarantee on purpose,
  // to show what gets lost.
  Result<void> found(const ClusterId& cluster, const std::vector<topology::Member>& members,
                     bool allow_teaching = false);
  Result<topology::Catalog> catalog();
  Result<topology::Catalog> create_keyspace(const topology::KeyspaceSpec& spec);
  Result<topology::Catalog> drop_keyspace(const std::string& name, bool only_if_restoring = false);
  Result<topology::Catalog> alter_keyspace(const topology::KeyspaceAlteration& change);
  Result<topology::Catalog> change_members(const topology::MemberChange& change);
  Result<topology::Catalog> change_users(const topology::UserChange& change);
  // Call this on the node that is to become a member of the cluster described by `catalog`.
  Result<void> join(const topology::Catalog& catalog);
  // Transfers the leadership of `partition` to node `to`. Call this on the current leader; any
  // other node refuses with not_leader and names the leader.
  Result<void> transfer(PartitionId partition, NodeId to);
  // Accepts the loss of the named nodes, and recovers their partitions from the named survivors. If
  // `_system` is among these partitions, call this on its survivor, otherwise on any node.
  Result<topology::Catalog> recover(const topology::AcceptedLoss& loss);
  Result<StatusReply> status();
  // These three read this node's own disk. conflicts() lists acknowledged writes that were lost to
  // concurrent ones. `cursor` is empty for the first page, then `next` of the page before. With a
  // maximum of 0, the node chooses the size of the page.
  Result<InspectPage> inspect(const std::string& keyspace, const std::string& cursor, std::uint32_t keys_max);
  Result<KeyView> inspect_key(const std::string& keyspace, const std::string& key);
  Result<LossPage> conflicts(const std::string& keyspace, const std::string& cursor, std::uint32_t losses_max);
  Result<DumpPage> dump(const DumpRequest& asked);
  // Reports how far this node has freed the space of deleted data. `starts` begins a new run.
  Result<env::Reclaiming> reclaim(bool starts);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rift
