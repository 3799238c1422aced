// Moves of partitions as an operator sees them: which copies go where, how far they are, and
// whether waiting for them is still worthwhile. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/members.h"

namespace rift::admin {

struct Move {
  std::string keyspace;
  std::string partition;  // "carts/3"
  std::vector<NodeId> from;
  std::vector<NodeId> to;
  // The next three are set by moves_in() only.
  std::optional<std::uint64_t> filled_percent{};  // ap: of the new owner that has the least
  std::vector<NodeId> silent{};                   // old and new owners that do not answer
  std::vector<NodeId> full{};                     // new owners that have a full disk
};

// Returns "from n2 to n6", "to n4, n5 too" or "away from n2".
std::string route_of(const Move& move);
std::vector<std::string> partitions_of(const std::vector<Move>& moves);
// Returns "3 partitions are moving, 40 % copied; n3 is unreachable". `moves` is not empty.
std::string describe(const std::vector<Move>& moves);

// The unfinished moves of a keyspace: ap partitions with next owners, and cp groups whose voters
// are not known to be their owners.
std::vector<Move> moves_in(const Survey& survey, const std::string& keyspace);
// The moves that a change of the map asks for, with those of ap that were under way before.
std::vector<Move> moves_between(const topology::Keyspace& before, const topology::Keyspace& after);
// Fails if `now` sends a partition of these keyspaces to other owners than `planned` did.
Result<void> check_same_destinations(const topology::Catalog& planned, const topology::Catalog& now,
                                     const std::set<std::string>& keyspaces);

// What still keeps a leaving member in the cluster.
struct Departure {
  std::vector<std::string> groups;  // groups_with(); empty: nothing
  std::string progress;             // one short line
  std::string why_stuck;            // with advice, in case the wait ends here
  std::vector<Move> moves{};        // of ap partitions
};
Departure departure_of(const Survey& survey, NodeId node);

// Estimates how long moves, resyncs or hints still take, from their pace since the first call.
class TimeLeft {
 public:
  // Returns ", about 12 min left", or nothing while the pace is unknown. `left` is the remaining
  // work, in the same unit for all calls.
  std::string describe(std::uint64_t left, Time now);
  std::string describe(const std::vector<Move>& moves, Time now);

 private:
  Time began_{};
  std::uint64_t first_left_ = 0;
};

// Ends a wait for partitions once they have made no progress for `limit`. Progress means that fewer
// of them are left, that a new owner fetches, or that a former owner hands over.
class Patience {
 public:
  Patience(Duration limit, Time now) : limit_(limit), progressed_(now) {}

  // `awaited` names partitions, such as "carts/3".
  void observe(const Survey& survey, const std::vector<std::string>& awaited, Time now);
  bool is_over(Time now) const { return now - progressed_ >= limit_; }

 private:
  // Whether `value` is the first under this name, or above all before it.
  bool is_record(const std::string& name, std::int64_t value);
  bool has_progressed(const std::string& name, const ReplicaStatus& replica);
  bool has_scanned_further(const std::string& name, const ReplicaStatus& replica, const std::vector<NodeId>& owners);

  Duration limit_;
  Time progressed_;
  std::map<std::string, std::int64_t> records_;
};

}  // namespace rift::admin
