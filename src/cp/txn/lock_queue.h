// LockQueue: on a leader, the writes that wait for keys which transactions have locked, in order of
// arrival. A prepare also waits behind earlier requests that want its keys, so that a stream of
// transactions starves nobody. Safety does not depend on this queue: the state machine refuses a
// write that meets a lock. Writes owns it, on the shard's thread.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "cp/core.h"

namespace rift::cp {

constexpr std::size_t lock_waiters_max = 1024;
constexpr std::size_t lock_waiter_bytes_max = 32 * limits::mebi;

class LockQueue {
 public:
  explicit LockQueue(Core& core) : core_(core) {}

  // Returns the waiting writes, and those of `writes`, that may be proposed now. Keeps or refuses
  // the others. Call note_proposed() once they are in the log, or have been refused.
  std::vector<Request> pass(std::vector<Request> writes, Turn& turn);
  void note_proposed();
  // True if pass() may return a waiting write.
  bool is_due();
  void refuse_expired(Turn& turn);
  std::vector<RequestId> take_all();

  std::size_t size() const { return waiters_.size(); }
  Time next_deadline() const { return next_deadline_; }

 private:
  struct Waiter {
    Request request{};
    Access access{};
    Time deadline{};
    std::optional<wire::TxnId> prepares{};
    bool may_wait = true;
  };
  // A prepare that is in the log, but has not locked its keys yet.
  struct Proposed {
    wire::TxnId id{};
    Access access{};
    std::optional<LogIndex> index{};
  };

  void examine(Waiter waiter, std::vector<Request>& free, Turn& turn);
  void keep_or_refuse(Waiter waiter, Turn& turn);
  std::vector<Waiter> take_waiters();

  Core& core_;
  std::vector<Waiter> waiters_;
  KeyLocks wanted_;  // by the waiters
  std::size_t bytes_ = 0;
  Time next_deadline_ = Time::max();
  std::deque<Proposed> proposed_;
  KeyLocks proposed_locks_;
  std::pair<std::uint64_t, std::size_t> seen_{};  // TxnTable::releases(), size of Core::read_claims
  bool has_changed_ = false;
};

}  // namespace rift::cp
