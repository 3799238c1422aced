// The jobs that share one Snapshot and one txn of a CpQueue, and the results of their last run.
#pragma once

#include "redis/run_pace.h"
#include "redis/waiters.h"

namespace rift::redis {

struct GroupRun {
  std::vector<JobRun> results{};  // of the first jobs; the others must go into the next group
  Waiters::Served served{};
  std::vector<Bytes> awaited{};  // the keys of the snapshot that have waiters
};

struct Group;

// A run of a group that is suspended at each miss, so a chain of n dependent reads costs one run
// instead of n. It only fills the snapshot. Replies, changes and errors all come from an ordinary
// run afterwards. The group, and the job that is running, must stay in place.
class Prefetcher {
 public:
  // `count` is the number of prefetchers that exist.
  Prefetcher(Group& group, Waiters& waiters, std::size_t& count);
  ~Prefetcher();

  // Runs up to the next miss, or returns false at the end. The snapshot must have no misses.
  bool find_misses();
  std::size_t jobs_done() const { return run_.results.size(); }
  Draft& draft() { return draft_; }

 private:
  std::size_t& count_;
  Fiber fiber_;
  Draft draft_;
  GroupRun run_;
};

struct Group {
  std::vector<Job> jobs{};
  Snapshot snapshot{};
  // Every run gets the same random numbers and time, so that it asks for the same rows.
  std::uint64_t seed = 0;
  WallTime now{};
  std::size_t served_max = SIZE_MAX;
  bool is_bulk = false;        // see kv/bulk.h
  std::size_t runs = 0;        // ordinary ones so far
  std::uint64_t sequence = 0;  // of its txn
  bool has_stalled = false;    // a read has taken long
  bool has_read = false;       // without locks
  std::size_t open_reads = 0;
  std::vector<std::pair<PartitionId, Response>> answers{};  // until the last of those has ended

  GroupRun last{};
  RunPace pace{};
  std::unique_ptr<Prefetcher> prefetcher{};  // destroyed first

  // Returns false if a job was stopped. The draft is useless then.
  bool run(Draft& draft, Waiters& waiters, GroupRun& into);
};

}  // namespace rift::redis
