// Tells when a link gives up: because its attempt to connect takes too long, or because the peer
// has gone silent. Link asks at a fixed interval. A plain value, used only by Link.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

#include "base/time.h"

namespace rift::transport {

class Patience {
 public:
  static constexpr Duration check_interval = std::chrono::milliseconds(150);  // while dialling
  static constexpr Duration echo_interval = std::chrono::milliseconds(300);   // while connected

  void dialled(Time now) { dialled_ = now; }
  // Call heard() for every message of the peer, and before connected() for the first one: the
  // peer's silence is counted from there.
  void connected() { attempt_ = 0; }
  void heard(Time now) { heard_ = now; }

  // Link waits this long for the next check.
  void pause(Time now, Duration wait = check_interval) { resumes_ = now + wait; }
  // The wait is over. If this process was stopped meanwhile, that time does not count.
  void resume(Time now) {
    const Duration overslept = std::max(Duration::zero(), now - resumes_);
    heard_ = std::min(now, heard_ + overslept);
    dialled_ = std::min(now, dialled_ + overslept);
  }

  // Returns true if the attempt to connect must end. The next one has a time limit of its own.
  bool end_attempt(Time now) {
    if (now - dialled_ < attempt_times[attempt_ % attempt_times.size()]) return false;
    ++attempt_;
    return true;
  }
  bool is_peer_silent(Time now) const { return now - heard_ >= silence_max; }

 private:
  static constexpr Duration silence_max = std::chrono::milliseconds(1700);  // between two echoes
  // The time limits of successive attempts to connect, each of which needs three round trips. Most
  // are short, because an attempt that began while the network was down may hang forever.
  static constexpr std::array<Duration, 3> attempt_times = {
      std::chrono::milliseconds(1500), std::chrono::milliseconds(1500), std::chrono::milliseconds(8000)};

  Time dialled_{};
  Time heard_{};
  Time resumes_{};
  std::size_t attempt_ = 0;  // attempts since the link was last up
};

}  // namespace rift::transport
