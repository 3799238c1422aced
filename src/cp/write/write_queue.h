// WriteQueue: holds writes that arrive while earlier entries wait for a majority. What arrives
// during one commit forms the next, larger entry. This is batching without a timer: a lone client
// never waits here. Nothing in the queue was proposed, so it can always be refused as not done.
// Owned by Writes, on the shard's thread.
#pragma once

#include <vector>

#include "cp/write/proposals.h"

namespace rift::cp {

class WriteQueue {
 public:
  void hold(std::vector<Request> writes, Time now);
  // Removes and returns the writes in order of arrival, each with what is left of its budget.
  // Expired ones stay for take_expired().
  std::vector<Request> take(Time now);
  std::vector<RequestId> take_expired(Time now);
  std::vector<RequestId> take_all();
  std::size_t size() const { return writes_.size(); }
  std::size_t bytes() const { return bytes_; }

  Time next_deadline() const { return deadline_; }
  void check_invariants() const;

 private:
  struct Held {
    Request request;
    Time deadline;
  };
  std::vector<Held> writes_;
  std::size_t bytes_ = 0;
  Time deadline_ = Time::max();
};

}  // namespace rift::cp
