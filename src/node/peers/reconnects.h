// Counts how often peers connect again without a restart. That shows a link which keeps breaking,
// even if each break is too short for the failure detector. Part of Peers.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace rift::node {

class Reconnects {
 public:
  // `start` identifies the peer's process.
  void connected(NodeId peer, std::uint64_t start, Time now) {
    History& history = peers_[peer];
    if (history.start != start) {
      history = {.start = start};
      return;
    }
    if (history.times.size() == times_max) history.times.erase(history.times.begin());
    history.times.push_back(now);
  }

  // The most of any one peer in the last minute.
  std::uint64_t recent(Time now) const {
    std::ptrdiff_t most = 0;
    for (const auto& [peer, history] : peers_)
      most = std::max(
          most, std::ranges::count_if(history.times, [&](Time at) { return now - at < std::chrono::minutes(1); }));
    return static_cast<std::uint64_t>(most);
  }

 private:
  static constexpr std::size_t times_max = 64;
  struct History {
    std::uint64_t start = 0;
    std::vector<Time> times{};
  };
  std::map<NodeId, History> peers_;
};

}  // namespace rift::node
