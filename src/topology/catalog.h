// The cluster map as plain values: members, keyspaces, partitions and their ordered owners. It is
// stored under one key of the cp keyspace `_system`. A node decodes it when its own `_system`
// replica applies a change, and publishes it in an immutable View. For cp groups the map is only
// the spec: which nodes are voters is recorded in the group's own log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/outcome.h"
#include "base/result.h"

namespace rift::topology {

constexpr KeyspaceId system_keyspace{0};
constexpr PartitionId system_partition{1};
constexpr std::string_view system_keyspace_name = "_system";
constexpr std::string_view catalog_key = "catalog";
constexpr std::uint32_t redis_db_max = 1023;

// What an acknowledged write has reached. fsync: the disk. wal: the operating system. none: only
// the memory of some node (a teaching variant).
enum class Durability : std::uint8_t { fsync = 1, wal = 2, none = 3 };

// What an ap keyspace does with writes of one key that have not seen each other. lww: the newest
// wins. siblings: all stay until a write replaces them. set: an add wins over a remove that had not
// seen it. counter: all increments count.
enum class Merge : std::uint8_t { lww = 0, siblings = 1, set = 2, counter = 3 };

// Fencing numbers and versions of a dropped keyspace must mean nothing in the next keyspace of
// the same name. So the revisions of later groups begin in a later era. An era lasts twelve days
// at a million revisions per second, longer than any group needs.
constexpr std::uint64_t revisions_per_era = std::uint64_t{1} << 40;

// An owner of an ap partition that was given up (loss.h).
struct LostOwner {
  NodeId node;
  std::string region{};  // empty: it had none, or the map does not tell
  friend bool operator==(const LostOwner&, const LostOwner&) = default;
};

// For a cp partition, `owners` is the spec: the first `copies` owners are to vote and the others to
// learn, and the first of all leads when it can. So their order decides who votes, in `_system`
// too. Which nodes vote is recorded in the group's own log. All owners of an ap partition are
// equal; clients ask the first one that answers.
struct Partition {
  PartitionId id;
  std::vector<NodeId> owners;      // ordered: the preference list
  std::vector<NodeId> founders{};  // voters of the group's first configuration; never changes
  // Nodes that were forgotten or whose disk was replaced. Their old replica must leave the group
  // before a new one enters.
  std::vector<NodeId> evicted{};
  // The number of quorum recoveries, each with a possible loss.
  std::uint32_t refounded = 0;
  NodeId survivor{};  // from which the last quorum recovery started
  // cp: revisions begin at era * revisions_per_era, and one era later after each quorum recovery.
  std::uint32_t era = 0;
  // ap: the owners to which the partition is moving (moves.h); empty: it is not moving.
  std::vector<NodeId> next_owners{};
  // ap: counts the moves that began, ended or were aborted. A coordinator does not count the answer
  // of a node that knows a higher number.
  std::uint32_t placement = 0;
  // ap: the number of owners without those that were lost since; 0: Keyspace::copies.
  std::uint32_t full_copies = 0;
  // ap: the move waits for others to end. Until then, replicas disregard `next_owners`.
  bool is_move_queued = false;
  // ap: the owners whose loss the others have yet to make up for, the earliest first. An earlier
  // release has not listed them, so use lost_owners_of().
  std::vector<LostOwner> lost{};
  // ap: the number of owners when all had resynced after a loss; 0: none since the last move.
  std::uint32_t resynced_copies = 0;
  friend bool operator==(const Partition&, const Partition&) = default;
};

// The number of replicas that each partition of a keyspace has in one region (region_copies.h).
struct RegionShare {
  std::string region;
  std::uint32_t copies = 0;
  friend bool operator==(const RegionShare&, const RegionShare&) = default;
};
using RegionCopies = std::vector<RegionShare>;

struct Keyspace {
  KeyspaceId id;
  std::string name;
  Mode mode = Mode::cp;
  // A partition has fewer owners after an accepted loss, and in ap another number while it moves.
  std::uint32_t copies = 3;
  Level read = Level::majority;
  Level write = Level::majority;
  Durability durability = Durability::fsync;
  // ap: reads and writes of a key are linearizable. Both need a majority, and durability is fsync.
  bool atomic = false;
  // Teaching variants lose data on purpose, so that users can watch it. They need a catalog
  // with allow_teaching.
  bool sloppy = false;  // ap: a level also counts fallback replicas
  // ap: versions are stamped by the wall clock alone, even if the key holds a later stamp.
  bool wall_clock = false;
  std::vector<Partition> partitions;
  Merge merge = Merge::lww;  // ap
  // ap, a teaching variant: tombstones are purged after a fixed time, whoever has missed them.
  bool grace = false;
  // The number by which Redis clients select the keyspace. No two keyspaces have the same.
  std::optional<std::uint32_t> redis_db{};
  // A backup is being written into it. Until that is complete, it refuses all other requests.
  bool is_restoring = false;
  std::string leader_region{};  // cp: the region of the preferred leaders; empty: any
  // Unless empty, these add up to `copies`, and a region that is not listed has none.
  RegionCopies region_copies{};
  friend bool operator==(const Keyspace&, const Keyspace&) = default;
};

// leaving: owns nothing, and stays a member until its groups have removed it. lost: the same, but
// its disk was given up (loss.h), so the other nodes ignore it if it comes back.
enum class MemberState : std::uint8_t { active = 0, leaving = 1, lost = 2 };

struct Member {
  NodeId node;
  std::string client_address;  // advertised, "host:port"
  std::string peer_address;
  DiskId disk;  // a random id, made with the data directory
  MemberState state = MemberState::active;
  // Partitions with a lower id are older than this disk, so the member cannot bootstrap their
  // groups.
  PartitionId first_partition{};
  std::string region{};  // see regions.h; empty: none
  friend bool operator==(const Member&, const Member&) = default;
};

// Each role includes those before it.
enum class Role : std::uint8_t { read = 1, write = 2, admin = 3 };

struct Grant {
  std::string keyspace;  // "*": every keyspace; with Role::admin, the cluster too
  Role role = Role::read;
  friend bool operator==(const Grant&, const Grant&) = default;
};

struct User {
  std::string name;
  std::string token_hash{};     // SHA-256; empty: only a certificate identifies this user
  std::vector<Grant> grants{};  // at most one for each keyspace
  friend bool operator==(const User&, const User&) = default;
};

struct Catalog {
  ClusterId cluster;
  MapEpoch epoch;
  std::map<NodeId, Member> members;
  std::map<std::string, Keyspace> keyspaces;  // `_system` included
  KeyspaceId next_keyspace{1};
  PartitionId next_partition{2};
  bool allow_teaching = false;  // chosen when the cluster was created
  // Above the eras of all dropped groups. It stays 0 while that would be 1: gaps in the
  // partition ids already show that a group was dropped, and members of an earlier release
  // refuse a map that contains eras.
  std::uint32_t next_era = 0;
  std::map<std::string, User> users{};

  const Keyspace* find(std::string_view name) const;
  const Member* member(NodeId node) const;
  const Partition* partition(PartitionId id) const;
  friend bool operator==(const Catalog&, const Catalog&) = default;
};

// The properties of a new keyspace. Zero and unspecified fields take the defaults of the mode.
struct KeyspaceSpec {
  std::string name;
  Mode mode = Mode::cp;
  std::uint32_t copies = 0;
  std::uint32_t partitions = 0;
  Level read = Level::unspecified;
  Level write = Level::unspecified;
  Durability durability = Durability::fsync;
  bool atomic = false;
  bool sloppy = false;
  bool wall_clock = false;
  // A member runs an earlier release, which refuses a map that contains eras. So the revisions of
  // the new keyspace begin at 1, unless the map contains eras already.
  bool has_older_members = false;
  Merge merge = Merge::lww;
  bool grace = false;
  std::optional<std::uint32_t> redis_db{};
  bool is_restoring = false;
  // cp: the first era that the revisions may have. With it, the fences of a restored keyspace lie
  // above those of the original.
  std::uint32_t era_min = 0;
  std::string leader_region{};
  RegionCopies region_copies{};  // instead of `copies`
};
using KeyspaceWish = KeyspaceSpec;  // an earlier name, for programs that use it

// Checks the levels and variants of a keyspace. An atomic keyspace must be ap and lww, with
// durability fsync and level majority, and without teaching variants. Only an ap keyspace may have
// these, and only in a cluster that allows them. No keyspace has level any, which only a single
// request can ask for. Returns Code::invalid with the reason.
Result<void> check_promises(const Catalog& catalog, const Keyspace& keyspace);
// Whether `node` may be a fallback replica for the keyspace, whether or not it owns anything
// there. Every member may that is not lost. An atomic keyspace has no fallback replicas, because
// its majorities consist of owners.
bool may_be_fallback(const Catalog& catalog, const Keyspace& keyspace, NodeId node);
// Whether the keyspace has a teaching variant.
bool is_teaching(const Keyspace& keyspace);

constexpr std::uint32_t system_voters_max = 5;

// Creates the first catalog: the initial members, and `_system` with a copy on each of them and
// up to five voters. Errors: no members or too many, a zero or duplicate node id, an address that
// is missing or too long, a region for only some members. A single member needs no addresses.
Result<Catalog> found(ClusterId cluster, std::vector<Member> members, bool allow_teaching = false);
// Both return the next catalog, with the epoch raised by one. Pure. Preferred leaders and copies go
// to the active members that have the fewest, round robin among equals. Errors: an invalid name,
// already_exists, more copies than members, too many partitions, unknown_keyspace, or `_system`.
Result<Catalog> create_keyspace(const Catalog& catalog, const KeyspaceSpec& spec);
Result<Catalog> drop_keyspace(const Catalog& catalog, std::string_view name);

// Whether the map contains eras. Members of earlier releases refuse such a map.
bool names_eras(const Catalog& catalog);
// Whether the map contains a merge policy, a grace period, a move of an ap partition or a Redis
// database. Members of earlier releases refuse such a map too.
bool names_merges_or_moves(const Catalog& catalog);
// The same for users, and for keyspaces that are being restored.
bool names_users_or_restores(const Catalog& catalog);
// Whether the text may be the name of a keyspace.
bool is_name(std::string_view name);

// The partition of a key: its XXH3-64 hash modulo the number of partitions. If the key has a
// non-empty `{tag}`, only the tag is hashed.
const Partition& place(const Keyspace& keyspace, ByteView key);

// Whether `node` may bootstrap the group as one of its initial voters. The caller must also check
// that this disk has never hosted the group.
bool is_founder(const Catalog& catalog, const Partition& partition, NodeId node);

// The members that the catalog wants in a cp group, in order of preference. An evicted node is
// only in `gone` until the group has removed it.
struct GroupSpec {
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  std::vector<NodeId> gone{};  // evicted nodes: their old disks will never answer again
  friend bool operator==(const GroupSpec&, const GroupSpec&) = default;
};
GroupSpec group_spec(const Keyspace& keyspace, const Partition& partition);

// For example "bank/0".
std::string partition_name(const Keyspace& keyspace, const Partition& partition);

constexpr std::uint32_t majority(std::uint32_t copies) { return copies / 2 + 1; }

}  // namespace rift::topology
