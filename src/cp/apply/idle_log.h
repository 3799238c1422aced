// IdleLog: decides when a group with hardly any writes drops its log, which may hold the last
// copies of deleted values. A busy group leaves that to its LogMeter. CpReplica owns it.
#pragma once

#include "cp/core.h"

namespace rift::cp {

class IdleLog {
 public:
  void applied(std::size_t bytes) { recent_bytes_ += bytes; }
  // Returns the last entry to drop now; 0: none. Call it within a heartbeat after period_end().
  LogIndex take_excess(const Core& core, Time now);
  Time period_end() const { return period_end_; }

 private:
  Time period_end_ = Time::min();
  LogIndex before_period_{};        // the last entry that was applied before this period
  std::uint64_t recent_bytes_ = 0;  // applied in this period
  std::uint64_t older_bytes_ = 0;   // applied earlier, since the log was last dropped
};

}  // namespace rift::cp
