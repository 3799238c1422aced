// Reads the stored records leaf by leaf, a page at a time, and counts them again (sums.h). One
// mechanism has three uses, in this order of urgency:
//
// - It adds up the sums if they are not known.
// - It purges tombstones and expired values, in the leaves that have some below the horizon.
//   Long before that, it replaces large expired values by tombstones of the same version.
// - It scrubs: slowly, once in Tuning::scrub_every, it reads everything. It marks unreadable
//   records. A leaf whose records do not add up makes the copy recover from the other owners.
//
// Runs on owners. Part of ApReplica.
#pragma once

#include "ap/core.h"
#include "ap/purge/expiry_clock.h"

namespace rift::ap {

class Sweeper {
 public:
  explicit Sweeper(Core& core) : core_(core) {}

  Result<void> open(Turn& turn);
  Result<void> tick(Turn& turn);
  Time next(const Now& now) const;

 private:
  enum class Job : std::uint8_t { count, purge, scrub };
  bool has_dead(const Now& now) const;
  bool begin_job(Turn& turn);
  void begin_purge(causal::Hlc limit);
  void begin_scrub();
  Result<std::uint64_t> sweep_page(Turn& turn);
  std::uint64_t free_if_expired(Slot& slot, Turn& turn);
  void end_job(Turn& turn);

  Core& core_;
  ExpiryClock expiry_;
  Job job_ = Job::count;         // of the recount under way
  bool has_unreadable_ = false;  // the job has left a damaged record in place
  Time page_due_{};              // by the throttle
  std::size_t purge_leaf_ = 0;   // where the search for dead records goes on
  std::size_t scrub_leaf_ = 0;   // the scrub has read those before it
  std::size_t scrub_end_ = 0;    // of the job
  Time scrub_due_ = Time::max();
  Time scrub_began_{};
};

}  // namespace rift::ap
