// Checks two session guarantees in an ap keyspace, per client and key: read your writes, and
// monotonic reads. A read must not return an older version than the client wrote or read before the
// read began. This holds only for clients that stay with one node or pass on versions (tokens).
// Pure functions, called by row.cc and chaos/run after a run.
//
// With versions by the bare wall clock, a larger version need not be newer. Then pass
// NewerBy::time, which compares no versions: only read your writes is checked, and a read must not
// return a value whose write had ended before the client's own last write began.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/check/staleness.h"

namespace rift::chaos::check {

struct BrokenSession {
  std::uint64_t before = 0;  // operation index of the client's earlier write or read
  std::uint64_t read = 0;    // operation index of the read with the older answer
};

struct SessionReport {
  std::uint64_t judged = 0;         // reads with an earlier operation to compare with
  std::uint64_t unread_writes = 0;  // reads older than a write of the same client
  std::uint64_t reads_back = 0;     // reads older than an earlier read of the same client
  // The first ones, at most session_offenders_max.
  std::vector<BrokenSession> offenders{};
  std::uint64_t broken() const { return unread_writes + reads_back; }
};

constexpr std::size_t session_offenders_max = 3;

// `by_tokens`: clients pass on the version of every answer, so later reads must respect degraded
// answers too, which reached a lower level than was asked for. Without it, a degraded answer does
// not bind later reads.
SessionReport find_broken_sessions(std::span<const Operation> operations, std::string_view keyspace,
                                   NewerBy newer_by = NewerBy::time_and_version, bool by_tokens = false);

// Which revisions can be compared. Each partition counts its own, and a history does not tell the
// partition of a key.
enum class Revisions : std::uint8_t { of_keyspace, of_key };

// Finds reads of one client that go back in time, in a cp keyspace. Each read must fit a revision
// that is not below that of the client's earlier reads. If none goes back, then the reads and the
// ordered writes are sequentially consistent, even where reads are stale. Ignores reads without a
// revision of keys that were deleted, because compaction removes tombstones. Returns at most six
// operation indexes.
std::vector<std::uint64_t> find_reads_that_go_back(std::span<const Operation> operations, std::string_view keyspace,
                                                   Revisions revisions = Revisions::of_keyspace);

}  // namespace rift::chaos::check
