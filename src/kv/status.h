// The state of a replica as people, tests and its node see it. Nodes report it; `rift status` shows
// it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "kv/counter_set.h"
#include "kv/replica_role.h"
#include "kv/request.h"

namespace rift {

// One change of role, term or leader, as this node saw it.
struct RoleEvent {
  WallTime at{};
  ReplicaRole role = ReplicaRole::none;
  Term term;
  NodeId leader;  // 0: unknown
  std::string reason;
  friend bool operator==(const RoleEvent&, const RoleEvent&) = default;
};

// The committed log entries that a replica lacks.
struct Lag {
  Duration time{};  // since the oldest of them was committed
  std::uint64_t bytes = 0;
  bool is_more = false;  // it also lacks older entries, whose size and age the leader does not know
  friend bool operator==(const Lag&, const Lag&) = default;
};

// What a leader knows of another replica of its group.
struct PeerProgress {
  NodeId node;
  LogIndex match;            // the last entry known to be durable there
  bool lives = false;        // answers the pings of the leader
  std::optional<Lag> lag{};  // absent: the leader runs an earlier release
  friend bool operator==(const PeerProgress&, const PeerProgress&) = default;
};

// Writes that an owner of an ap partition has yet to deliver to another one.
struct PendingHints {
  NodeId target;
  std::uint64_t keys = 0;   // keys with a hint
  std::uint64_t bytes = 0;  // of the hints on disk
  WallTime oldest{};        // no hinted write is older; 0: no hints
  WallTime dirty_since{};   // the bulk hint: all later writes are pending too; 0: none
  friend bool operator==(const PendingHints&, const PendingHints&) = default;
};

// What a node that answers pings cannot do for a quorum. It tells its peers.
struct Shortcomings {
  bool disk_hangs = false;
  // The partitions where it counts toward no ap read above LOCAL_MAJORITY, or toward no cp quorum.
  std::vector<PartitionId> behind{};
  std::vector<PartitionId> behind_in_region{};  // of these: nor toward that level
  friend bool operator==(const Shortcomings&, const Shortcomings&) = default;
};

// The last finished comparison of an ap copy with another owner's.
struct Comparison {
  NodeId peer;
  WallTime at{};
  std::uint64_t keys_differed = 0;  // that this copy lacked, or held in an older version
  std::uint64_t bytes = 0;          // sent and received for it
  friend bool operator==(const Comparison&, const Comparison&) = default;
};

// A member because of which an owner of an ap partition cannot purge its tombstones yet.
struct Holdup {
  enum class Why : std::uint8_t {
    silent = 1,        // it is out of reach, or runs a release that makes no promises
    other_map = 2,     // it serves by another cluster map
    keeps_writes = 3,  // as a fallback replica or a former owner
    clock = 4,         // its clock is too far behind
    comparing = 5,     // an owner that has yet to fetch what the others hold
  };
  NodeId node;
  Why why = Why::silent;
  friend bool operator==(const Holdup&, const Holdup&) = default;
};

// Counters of an ap replica that say how stale its sampled reads at ONE were. A stale read counts
// under the first bound that its age does not exceed, and under the first for the versions that it
// had missed.
struct StaleAge {
  Duration most;
  Counter counter;
};
constexpr StaleAge stale_ages[] = {{std::chrono::milliseconds(1), Counter::stale_1ms},
                                   {std::chrono::milliseconds(10), Counter::stale_10ms},
                                   {std::chrono::milliseconds(100), Counter::stale_100ms},
                                   {std::chrono::seconds(1), Counter::stale_1s},
                                   {std::chrono::seconds(10), Counter::stale_10s},
                                   {std::chrono::minutes(1), Counter::stale_1m},
                                   {Duration::max(), Counter::stale_longer}};
struct StaleVersions {
  std::uint64_t most;
  Counter counter;
};
constexpr StaleVersions stale_versions[] = {
    {1, Counter::behind_1}, {2, Counter::behind_2}, {10, Counter::behind_10}, {~0ULL, Counter::behind_more}};

struct ReplicaStatus {
  PartitionId partition;
  std::string name;  // "bank/0"
  Mode mode = Mode::cp;
  ReplicaRole role = ReplicaRole::none;
  NodeId leader;  // 0: none is known, or this replica has stopped
  Term term;
  LogIndex commit;
  LogIndex applied;
  LogIndex last;
  std::uint64_t pending = 0;        // requests or writes in flight
  std::uint64_t hints = 0;          // keys with a hint, plus one for each bulk hint
  std::vector<PendingHints> debts;  // the same by target, without targets that miss nothing
  std::string last_change;          // the reason of the last role change
  // cp: the newest configuration in this replica's log, which is the one in force.
  std::vector<NodeId> voters;
  std::vector<NodeId> learners;
  bool settled = false;             // that configuration is committed, and no change is under way
  std::vector<PeerProgress> peers;  // leader only
  std::vector<RoleEvent> history;   // the latest role changes, oldest first
  ReplicaCounters counters;
  // ap owners.
  std::vector<Comparison> comparisons{};  // one for each other owner, once it has been compared
  std::vector<Holdup> holdups{};

  // 0 if the replica does not report the counter.
  std::uint64_t operator[](Counter counter) const { return counters[counter]; }
};

}  // namespace rift
