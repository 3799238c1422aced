// Spaces the TLS handshakes of each IP address. gRPC runs them on the thread that also serves
// requests, so many at once would hold up other clients. One address never delays another. No clock
// and no I/O; used by Acceptor on its thread.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "base/time.h"

namespace rift::rpc {

class HandshakePace {
 public:
  static constexpr Duration gap = std::chrono::milliseconds(10);
  static constexpr int burst = 50;  // these many may begin at once, after a rest
  static constexpr Duration wait_max = std::chrono::seconds(20);

  // Returns when a new connection from `host` may begin, or nothing if it would wait too long.
  std::optional<Time> book(const std::string& host, Time now) {
    if (now >= next_cleaning_) {
      std::erase_if(paid_until_, [now](const auto& entry) { return entry.second <= now; });
      next_cleaning_ = now + burst * gap;
    }
    Time& paid_until = paid_until_[host];
    const Time booked = std::max(paid_until, now) + gap;
    const Time begin = std::max(booked - burst * gap, now);
    if (begin - now > wait_max) return std::nullopt;
    paid_until = booked;
    return begin;
  }

 private:
  std::map<std::string, Time> paid_until_;
  Time next_cleaning_{};
};

}  // namespace rift::rpc
