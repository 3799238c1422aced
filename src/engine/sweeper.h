// Frees the space of deleted data while the disk is not full. A sweep has three steps. The
// reclaimer's thread finds that enough garbage has gathered (garbage.h), or an operator asks. The
// shard's thread then drains the journal, because deletes that wait there free nothing. At last the
// reclaimer's thread flushes, compacts and collects blobs.
//
// The file `garbage` carries the list over a restart. It is not synced, and may be missing.
#pragma once

#include <atomic>
#include <deque>
#include <functional>

#include "base/mutex.h"
#include "engine/compactor.h"

namespace rift::engine {

class Sweeper {
 public:
  Sweeper(Database& database, Compactor& compactor, Log& log);
  ~Sweeper();
  Sweeper(const Sweeper&) = delete;
  Sweeper& operator=(const Sweeper&) = delete;

  // For the shard's thread.
  void note(const env::WriteBatch& batch);  // before it is applied
  void force();                             // a sweep of all tables, whatever it costs
  env::Reclaiming forced();
  bool awaits_drain() const { return phase_ == Phase::draining; }
  void drained();

  // For the reclaimer's thread. step() does one compaction, or looks for garbage if that is due.
  bool has_steps() const { return phase_ == Phase::compacting; }
  void step();

 private:
  enum class Phase : std::uint8_t { idle, draining, compacting };
  using Clock = std::chrono::steady_clock;
  using Step = std::function<Result<void>()>;
  struct Sweep {
    std::vector<GarbageSpan> spans{};
    bool is_forced = false;
    bool is_held_up = false;  // by a snapshot, which keeps what it can read
    Clock::time_point began{};
    std::deque<Step> steps{};
    std::optional<Error> failure{};
  };
  void look();
  Result<void> flush_and_plan();
  Result<void> collect_blobs(env::Table table, std::uint64_t files_left);
  void finish();
  void save(const Garbage& garbage) const;

  Database& database_;
  Compactor& compactor_;
  Log& log_;
  std::atomic<Phase> phase_{Phase::idle};
  std::atomic<std::uint64_t> written_bytes_{0};  // since the last look
  Sweep sweep_;                                  // belongs to the thread whose phase it is
  Clock::time_point last_look_ = Clock::now();
  Clock::time_point next_look_{};
  bool is_postponed_ = false;  // the last look found enough garbage, but no good moment
  Mutex mutex_;                // the shard's thread adds garbage, the reclaimer's thread reads it
  Garbage garbage_ GUARDED_BY(mutex_);
  bool has_new_garbage_ GUARDED_BY(mutex_) = false;
  std::vector<std::string> chosen_ GUARDED_BY(mutex_);
  bool is_force_asked_ GUARDED_BY(mutex_) = false;
  env::Reclaiming forced_ GUARDED_BY(mutex_);
};

}  // namespace rift::engine
