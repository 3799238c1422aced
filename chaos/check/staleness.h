// Finds stale reads. A read is stale if an acknowledged write of the key began after the write that
// the read returned had ended, and ended before the read began. Its age is the time from the end of
// the earliest such write to the start of the read: how long the answer had been out of date. Takes
// O(n log n). Also finds phantoms, which are values that no write can have produced; no mode allows
// them. Pure function, called after a run.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

struct StaleRead {
  std::uint64_t read = 0;  // operation index of the stale read
  // Index of the write or delete whose result the read returned. 0 is a valid index, and also means
  // that the read found the key as it was before any write.
  std::uint64_t overwritten = 0;
  std::uint64_t newer = 0;  // index of the earliest write that the read missed
  Duration age{};
};

struct StalenessReport {
  std::uint64_t reads = 0;  // reads that were judged
  std::uint64_t stale = 0;
  Duration worst{};
  std::vector<StaleRead> offenders;    // ordered by age, the oldest first, at most offenders_max
  std::vector<std::uint64_t> indexes;  // all stale reads, ascending
  std::vector<StaleRead> all;          // in the same order
  // Reads of values that nobody wrote, whose write was reported as not done, or whose write had not
  // begun.
  std::vector<std::uint64_t> phantoms;
  // Reads that could show several writes of one value, or several deletes.
  std::uint64_t unjudged = 0;
};

constexpr std::size_t offenders_max = 20;

// What makes a write newer than the one that a read returned. Under last-writer-wins a write may
// lose to an earlier one. Its absence is then a loss and not a stale answer, so its version must be
// larger as well.
enum class NewerBy : std::uint8_t { time, time_and_version };

StalenessReport find_stale_reads(std::span<const Operation> operations, std::string_view keyspace,
                                 NewerBy newer_by = NewerBy::time);

}  // namespace rift::chaos::check
