// All changes of the cluster map except creating and dropping keyspaces. Each takes the catalog and
// returns the next one, with the epoch raised by one, or an error. If there is nothing to change,
// it may return the same catalog. Pure; node writes the result into `_system` by compare-and-set.
#pragma once

#include <optional>

#include "topology/catalog.h"

namespace rift::topology {

// The settings to change; the others stay.
struct KeyspaceAlteration {
  std::string name;
  std::optional<Level> read;
  std::optional<Level> write;
  std::uint32_t copies = 0;  // 0: unchanged
  // rebalance: spread the copies evenly over the regions and members, and replace lost ones.
  // abort: ap partitions that are moving stay with their owners. A member that was leaving stays
  // too, if it is one of these.
  enum class Moves : std::uint8_t { none = 0, rebalance = 1, abort = 2 };
  Moves moves = Moves::none;
  std::optional<std::uint32_t> redis_db{};  // absent: unchanged
  bool drops_redis_db = false;
  bool ends_restore = false;  // opens the keyspace to clients
  // If set, the change is refused if the keyspace was dropped and created again.
  PartitionId first_partition{};
  bool may_change_members = true;  // false: the caller administers only the keyspace
  // Absent: unchanged. Empty: none. A change also rebalances the keyspace.
  std::optional<std::string> leader_region{};
  RegionCopies region_copies{};  // instead of `copies`; empty: unchanged
  // From now on, the replicas may be in any region. Without this, a keyspace with replicas per
  // region refuses another plain number of copies.
  bool drops_region_copies = false;
};
Result<Catalog> alter_keyspace(const Catalog& catalog, const KeyspaceAlteration& change);

// Adds a member. It becomes a voter of `_system` while that has fewer than five, else a learner,
// and owns nothing else. A member that is known with this disk only gets its new addresses, or
// already_exists if they are the same. In a cluster with regions, it must have one.
Result<Catalog> add_member(const Catalog& catalog, Member member);

// Gives the member's partitions to other owners and marks it as `leaving` until forget_member().
// Refused if too few other members remain for the copies of a keyspace.
Result<Catalog> remove_member(const Catalog& catalog, NodeId node);
// Deletes a member that is leaving or lost. `rift members remove` first waits until no group's
// configuration names it, but other callers need not. So each cp partition marks the node as
// evicted until its group reports that it does not name the node: a new node with the same id
// enters no earlier.
Result<Catalog> forget_member(const Catalog& catalog, NodeId node);

// Makes a learner of `_system` a voter, in place of the voter `instead_of` if that is not 0. That
// is required if there are five voters.
Result<Catalog> promote_member(const Catalog& catalog, NodeId node, NodeId instead_of);

// Sets the member's region; empty: none. Only the voters of `_system` follow at once. Other
// replicas move when their keyspace is rebalanced.
Result<Catalog> label_member(const Catalog& catalog, NodeId node, const std::string& region);

// One of the member changes in this file, as an administrator requests it.
struct MemberChange {
  enum class Kind : std::uint8_t { add = 1, remove = 2, forget = 3, promote = 4, replace = 5, label = 6 };
  Kind kind = Kind::add;
  Member member{};       // add, replace
  NodeId node{};         // remove, forget, promote, label
  NodeId instead_of{};   // promote
  std::string region{};  // label
  friend bool operator==(const MemberChange&, const MemberChange&) = default;
};
Result<Catalog> change_members(const Catalog& catalog, const MemberChange& change);

// Records that the node has another disk, and perhaps other addresses. The votes and
// acknowledgements of its old disk are forgotten, so its old replica leaves each group before
// the new one may enter. Refused if the map names no other owner of a cp partition. Ask the nodes
// first who has the data (`rift members replace` does): other owners may have nothing yet.
Result<Catalog> replace_member(const Catalog& catalog, const Member& member);
// Reports that the group of `partition` names no replica of `node`. `disk` is the node's disk in
// the map, or zero if it is no member.
struct Departure {
  PartitionId partition{};
  NodeId node{};
  DiskId disk{};
  friend bool operator==(const Departure&, const Departure&) = default;
};
// Removes the `evicted` marks of the nodes that have left. Nothing else removes them, except a
// quorum recovery (loss.h), which begins a group without any. A mark stays if the map has another
// disk for the node by now, because the group has not reported about that one.
Result<Catalog> readmit(const Catalog& catalog, const std::vector<Departure>& departures);

}  // namespace rift::topology
