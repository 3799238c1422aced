// WatchFeed: serves the watches of one cp replica from its applied state, on any node, and ends
// them when the replica learns nothing new any more. CpReplica owns it, on the shard's thread.
#pragma once

#include "cp/core.h"
#include "cp/watch/watches.h"

namespace rift::cp {

class WatchFeed {
 public:
  explicit WatchFeed(Core& core) : core_(core), watches_(core.options.watch) {}

  void open(const Request& request, Round& round);
  void cancel(std::span<const RequestId> requests);
  // Delivers new events. Call this after entries were applied.
  Result<void> serve(Round& round);
  void end_all(Code code, const std::string& why, Turn& turn);
  Time next_wake() const;
  std::size_t size() const { return watches_.size(); }
  void check_invariants() const { watches_.check_invariants(); }

 private:
  Time given_up_at() const;  // when watches end, unless a leader is heard before
  void answer(Turn& turn);   // sends the answers that Watches has collected

  Core& core_;
  Watches watches_;
};

}  // namespace rift::cp
