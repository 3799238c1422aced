// A limit on the CPU time of this thread. A busy or paused machine must not stop a short script.
#pragma once

#include <chrono>
#include <ctime>

#include "base/time.h"

namespace rift::redis {

inline Duration thread_cpu_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

class CpuBudget {
 public:
  // `excused` is a running total of the thread's time that does not count.
  explicit CpuBudget(Duration amount, const Duration* excused = nullptr)
      : excused_(excused), end_(used() + amount), not_before_(Clock::now() + amount) {}

  Duration left() const { return end_ - used(); }
  // Cheap: it makes the system call only once that much time has passed.
  bool is_spent() {
    const auto now = Clock::now();
    if (now >= not_before_) not_before_ = now + left();
    return now >= not_before_;
  }

 private:
  using Clock = std::chrono::steady_clock;
  Duration used() const { return thread_cpu_time() - (excused_ != nullptr ? *excused_ : Duration()); }

  const Duration* excused_;
  Duration end_;
  Clock::time_point not_before_;
};

}  // namespace rift::redis
