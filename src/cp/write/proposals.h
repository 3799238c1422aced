// Proposals: the writes that this replica has proposed as a leader and not answered yet. One table
// row stands for one log entry, which may hold many requests. It stays, even if leadership is lost,
// until the outcome is known: done when the entry is applied in the term in which it was proposed,
// not done when an entry of another term is committed in its place, unknown when time runs out.
//
// pack() turns requests into entry payloads. Owned by Writes, on the shard's thread.
#pragma once

#include <deque>
#include <span>
#include <vector>

#include "base/limits.h"
#include "kv/request.h"

namespace rift::cp {

// A request of an entry, at the same position as its command. Its id is zero after it has expired.
struct Waiter {
  RequestId id{};
  Verb verb = Verb::put;
  Level asked = Level::unspecified;
  Time deadline{};
};

// Deadlines are rounded up to this grid, so that many requests expire in one scan.
constexpr Duration deadline_grid = std::chrono::milliseconds(10);
Time deadline_of(const Request& request, Time now);

struct PackedEntry {
  Bytes payload{};
  std::vector<Waiter> waiters{};
};
// Packs writes in order into entries of up to limits::entry_bytes_soft. A larger command gets an
// entry of its own.
std::vector<PackedEntry> pack(std::span<Request> writes, Time now);

class Proposals {
 public:
  // Precondition: (term, index) is greater than that of every earlier proposal.
  void add(Term term, LogIndex index, std::vector<Waiter> waiters);

  // Removes and returns the waiters of exactly this entry; empty if there are none.
  std::vector<Waiter> take(Term term, LogIndex index);
  // Removes and returns the waiters of the entries of `term` in [first, last].
  std::vector<Waiter> take_range(Term term, LogIndex first, LogIndex last);

  struct Expired {
    Term term{};
    Waiter waiter{};
  };
  // Returns the waiters whose deadline has passed, once each. Others of the same entry stay.
  std::vector<Expired> take_expired(Time now);

  // The open requests in the entries of `term` up to `last`.
  std::vector<RequestId> up_to(Term term, LogIndex last) const;

  Time next_deadline() const { return next_deadline_; }
  std::size_t waiting() const { return waiting_; }  // number of requests
  void check_invariants() const;

 private:
  struct Proposal {
    Term term{};
    LogIndex index{};
    std::vector<Waiter> waiters{};
  };
  void drop_settled();
  std::size_t count_open(const std::vector<Waiter>& waiters) const;

  // By (term, index). A settled one has no waiters, and stays until it is the first.
  std::deque<Proposal> table_;
  std::size_t waiting_ = 0;
  Time next_deadline_ = Time::max();
};

}  // namespace rift::cp
