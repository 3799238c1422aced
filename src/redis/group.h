// The jobs that share one Snapshot and one txn of a CpQueue, and the results of their last run.
#pragma once

#include "redis/waiters.h"

namespace rift::redis {

struct Group {
  std::vector<Job> jobs{};
  Snapshot snapshot{};
  // Every run gets the same random numbers and time, so that it asks for the same rows.
  std::uint64_t seed = 0;
  WallTime now{};
  std::size_t served_max = SIZE_MAX;
  bool is_bulk = false;        // see kv/bulk.h
  std::size_t runs = 0;        // so far
  std::uint64_t sequence = 0;  // of its txn
  bool has_stalled = false;    // a read has taken long
  bool has_read = false;       // without locks
  std::size_t open_reads = 0;
  std::vector<std::pair<PartitionId, Response>> answers{};  // until the last of those has ended

  std::vector<JobRun> results{};  // of the first jobs; the others must go into the next group
  Waiters::Served served{};
  std::vector<Bytes> awaited{};  // the keys of the snapshot that have waiters

  // Returns false if a job was stopped. The draft is useless then.
  bool run(Draft& draft, Waiters& waiters);
};

}  // namespace rift::redis
