// The construction options of one ap replica, with its bounds and timers. Plain values.
#pragma once

#include <set>
#include <string>

#include "ap/hints/handoff_throttle.h"
#include "ap/hints/hint_targets.h"
#include "ap/read/hedging.h"
#include "ap/tuning.h"
#include "ap/write/ledger.h"
#include "base/limits.h"
#include "causal/clock.h"
#include "kv/answer_room.h"
#include "replica/guarded.h"

namespace rift::ap {

// Bounds of one replica. A node has many replicas, so these are shares of the node's bounds in
// base/limits.h.
struct Bounds {
  // Beyond these two, owners that have not acknowledged get a hint at once. In an atomic keyspace,
  // they also bound the writes that still ask what the owners hold; beyond, a write is refused.
  std::size_t pending_writes_max = limits::pending_writes_max / 8;
  std::size_t pending_bytes_max = limits::pending_bytes_max / 8;
  std::size_t pending_reads_max = 64 * limits::kibi;  // keys; beyond: a multi_get is refused
  // For each owner that lacks writes. Beyond one of these three, a bulk hint replaces single hints.
  std::uint64_t hints_max = 64 * limits::kibi;
  std::uint64_t hint_bytes_max = 16 * limits::mebi;  // of those rows
  Duration hint_age_max = std::chrono::hours(3);     // of the oldest row of an unreachable owner
};

struct Timers {
  // A silent owner gets a hint after this time, or at the request's deadline if that is earlier.
  Duration hint_after = limits::hint_after_max;
  // Spreads the deliveries to an owner that comes back.
  Duration delivery_jitter = std::chrono::milliseconds(100);
  // Before hints go to an owner that seems to be reachable.
  Duration delivery_delay = std::chrono::milliseconds(100);
  // An owner that does not reply to a delivery or a resync request is asked again, with growing
  // pauses.
  Duration delivery_stall = std::chrono::milliseconds(500);
  Duration delivery_backoff_max = std::chrono::seconds(2);
  // Owners that have not answered a read are asked again. Overdue writes look for lost copies.
  Duration read_retry = std::chrono::milliseconds(200);
  // How long a read looks for a version that the client has seen and no reachable owner holds.
  // Longer than read_retry, because one request may be lost.
  Duration token_wait = std::chrono::milliseconds(300);
  // Between two writes of the low-water stamp (Writes::low_water()) to disk.
  Duration low_water_interval = std::chrono::seconds(1);
};

struct Options {
  PartitionId partition;
  std::string name;          // "carts/0", for status, refusals and logs
  Generation generation{1};  // part of the keys on disk; always 1 in an ap keyspace
  // Shared by all ap replicas of the node, and never null. They outlive the replica.
  Guarded<causal::Stamper> stamper{};
  Guarded<HandoffThrottle> handoff{};
  Guarded<HandoffThrottle> repair{};  // for comparisons, moves and purges
  Guarded<HandoffThrottle> scrub{};
  Ledger* ledger = nullptr;             // only within Turn::serially()
  HintTargets* hint_targets = nullptr;  // only while the replica is created
  Guarded<Hedging> hedging{};
  AnswerRoom* waiting_reads = nullptr;  // bounds the values that waiting reads hold
  // The members whose release knows nothing of ap_repair_messages.h; null: none.
  const std::set<NodeId>* older_members = nullptr;
  // The members that are known to understand wire::Stores; null: none.
  const std::set<NodeId>* batching_members = nullptr;
  bool check_invariants = false;  // after every verb
  // The node was not stopped cleanly: writes that were still in the pending table have left no
  // hints. Also set it with `recovering`: that disk may have lost hints, too.
  bool unclean_start = false;
  // This disk lacks writes that it has acknowledged: it replaces another disk, or has lost durable
  // records. Its copy proves nothing until every other owner has delivered what it holds.
  bool recovering = false;
  Bounds bounds;
  Timers timers;
  Tuning tuning{};
};

}  // namespace rift::ap
