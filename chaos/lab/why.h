// Explains one answer to somebody who does not know the store. Pure functions.
#pragma once

#include "caller/operation.h"
#include "chaos/lab/judge.h"
#include "chaos/lab/situation.h"

namespace rift::chaos::lab {

// An operation that has ended, with its last request and the answer to it.
struct Ended {
  const history::Operation& op;
  const caller::Operation& request;
  const Response& response;
  const history::Operation* missed = nullptr;  // set for a stale read: the newer write
  bool met_election = false;                   // its node could reach a quorum, which had no leader
};

// What became of a request, from the best to the worst. down: its node did not run. waited: it was
// answered slowly. election: it failed while the majority was replacing its leader.
enum class Mark : std::uint8_t { answered, down, waited, stale, election, unknown, refused, lost };
constexpr std::size_t mark_count = 8;
constexpr Duration slow_answer = std::chrono::milliseconds(250);
// What distance alone may add to an operation. Filling a cart takes two requests, and each may
// travel to a leader and on to its nearest quorum.
inline Duration travel_allowance(const Situation& situation) { return 3 * situation.geography.longest_round_trip(); }
inline Duration slow_after(const Situation& situation) { return slow_answer + travel_allowance(situation); }
Mark mark_of(const Ended& ended, const Situation& situation);

struct Why {
  std::string sentence;
  // The drawing: the owners of the key, those that could answer or did, and what the level needed.
  fault::Nodes owners{};
  fault::Nodes answering{};
  std::string arithmetic{};
  std::string reason{};  // in the node's own words; may be empty
  std::string moral{};
  std::string keyspace{};
  std::string key{};
};

struct Circumstances {
  Mode mode = Mode::cp;
  fault::Nodes owners;  // of the key
  const Situation& situation;
};
Why explain(const Ended& ended, const Circumstances& around);
Why explain(const LostWrite& lost);

}  // namespace rift::chaos::lab
