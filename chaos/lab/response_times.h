// How long the served requests of the last seconds took. Has no clock. Single-threaded.
#pragma once

#include <compare>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/percentile.h"

namespace rift::chaos::lab {

class ResponseTimes {
 public:
  struct Of {
    std::string keyspace;
    std::string region;
    bool is_write = false;
    friend auto operator<=>(const Of&, const Of&) = default;
  };

  void note(const Of& of, Time invoke, Time complete) {
    auto& samples = samples_[of];
    samples.emplace_back(complete, complete - invoke);
    while (samples.front().first < complete - window) samples.pop_front();
  }

  // Returns nothing if no such request was served lately.
  std::optional<Duration> median(const Of& of, Time now) const {
    const auto found = samples_.find(of);
    if (found == samples_.end()) return std::nullopt;
    std::vector<Duration> times;
    for (const auto& [complete, took] : found->second) {
      if (complete >= now - window) times.push_back(took);
    }
    return times.empty() ? std::nullopt : std::optional(percentile(times, 0.5));
  }

 private:
  static constexpr Duration window = std::chrono::seconds(3);
  std::map<Of, std::deque<std::pair<Time, Duration>>> samples_;  // in the order of their ends
};

}  // namespace rift::chaos::lab
