// The vocabulary of every reply: what happened (Outcome), the requested level (Level), and the
// reason (Code). The codes are grouped by what the caller may conclude: nothing happened and a
// retry is safe, the outcome is unknown, or the replica stops.
//
// Nodes store the numbers of these enumerations and send them to each other, so a number must never
// change. wire/enums.h must accept a new one, and older nodes refuse messages that hold it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rift {

enum class Outcome : std::uint8_t {
  done,      // took effect, at least at the level in the receipt
  not_done,  // certainly had no effect, and never will
  unknown,   // may or may not have taken effect, now or later
};

// How many copies must confirm a read or write. unspecified: the keyspace's default. any: only for
// put and del in ap keyspaces; one durable copy is enough, even on a node that does not own the
// key. local_majority, each_majority: only for ap keyspaces; a majority of the copies in the
// coordinator's region, or in every region.
enum class Level : std::uint8_t {
  unspecified = 0,
  one = 1,
  majority = 2,
  all = 3,
  any = 4,
  local_majority = 5,
  each_majority = 6
};

constexpr bool is_regional(Level level) { return level == Level::local_majority || level == Level::each_majority; }

// Orders levels for receipts: unspecified (nothing), any, one, local_majority, majority,
// each_majority, all. Each implies those before it, except that a majority need not include a local
// majority. So a request at local_majority is never said to have reached majority.
constexpr bool is_weaker(Level a, Level b) {
  const auto rank = [](Level level) {
    int position = 0;
    for (const Level each :
         {Level::unspecified, Level::any, Level::one, Level::local_majority, Level::majority, Level::each_majority}) {
      if (each == level) break;
      ++position;
    }
    return position;
  };
  return rank(a) < rank(b);
}

enum class Mode : std::uint8_t { cp = 1, ap = 2 };

enum class Code : std::uint8_t {
  ok = 0,
  // Definite: nothing happened.
  invalid = 1,    // malformed request: an empty key, an unknown level
  too_large = 2,  // beyond one of base/limits.h
  unknown_keyspace = 3,
  unsupported = 4,        // the keyspace's mode does not have this verb (cas in ap)
  condition_failed = 5,   // the condition did not hold; the reply has the current value
  not_leader = 6,         // this replica does not lead; receipt.leader may name the leader
  no_leader = 7,          // no leader is known, or the leader has lost its quorum
  level_unreachable = 8,  // the level cannot be reached now; nothing was changed
  overloaded = 9,         // a bounded queue is full
  disk_full = 10,
  wrong_node = 11,  // not an owner, or the node's map is older than the request's
  not_ready = 12,   // not in a cluster yet, starting, or stopping
  already_exists = 13,
  refused = 14,  // a resolve request found no outcome and ruled that the operation never executes
  // An entry of another term was committed in place of the proposal, which proves that it did not
  // take effect.
  superseded_entry = 15,
  compacted = 16,  // watch: the history up to Results::compacted is deleted
  // ap: the node's clock differs too much from those of the majority, so it accepts no writes.
  // Another owner may accept them.
  clock_skewed = 17,
  token_not_met = 18,  // ap: no reachable node has the version in the request's token
  denied = 19,         // the caller is unknown, or lacks the role
  // Definite or unknown: the outcome in the reply tells. It is unknown if an earlier copy was sent.
  dedup_expired = 20,
  // Unknown: may have taken effect.
  timeout = 30,
  leadership_lost = 31,
  level_missed = 32,  // ap: reached a replica, but not enough for the level
  disconnected = 33,
  // Fatal for the replica.
  corruption = 40,
  io = 41,
  unreachable = 50,  // reported by the client: no connection, so nothing was sent (definite)
};

std::string_view to_string(Outcome outcome);
std::string_view to_string(Level level);
std::string_view to_string(Mode mode);
std::string_view to_string(Code code);
// As to_string(Level) writes it. Takes "quorum" for "majority", as Cassandra does, and '-' for '_'.
std::optional<Level> parse_level(std::string_view text);
std::optional<Mode> parse_mode(std::string_view text);  // "cp", "ap"
std::optional<Code> parse_code(std::string_view text);  // as to_string(Code) writes it

// True if a request that ended with `code` certainly had no effect. Used for retries, for the gRPC
// status, and for :fail and :info in histories.
bool took_no_effect(Code code);

// The outcome implied by `code`, for replies that do not carry one.
Outcome outcome_of(Code code);

}  // namespace rift
