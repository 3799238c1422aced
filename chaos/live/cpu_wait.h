// How long the threads of processes have waited for a free core, from /proc. A cluster that had to
// wait is not to blame for being slow.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"

namespace rift::chaos::live {

class CpuWait {
 public:
  // Call this every second or so: the waiting of a process that has ended is lost.
  void observe(const std::vector<int>& pids);
  // The worst thread: the share of the time since the first call in which it waited.
  double worst_share() const;
  std::string why_inconclusive() const;  // for System::why_inconclusive()

 private:
  struct Thread {
    std::uint64_t first = 0;  // waited until the first look, in nanoseconds
    std::uint64_t last = 0;
    std::chrono::steady_clock::time_point since;
    std::chrono::steady_clock::time_point until;
  };
  std::map<int, Thread> threads_;
};

}  // namespace rift::chaos::live
