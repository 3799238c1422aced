#include "cp/txn/lock_queue.h"

#include <algorithm>
#include <utility>

#include "cp/write/proposals.h"

namespace rift::cp {
namespace {

// The coordinator may have died while its prepare was waiting. It gives up at the deadline anyway,
// so the intent needs only the time for a decision beyond that.
void shorten_patience(Request& prepare, Duration left) {
  auto message = wire::decode_txn_message(prepare.value);
  const Duration needed = left + std::chrono::seconds(1);
  if (!message || message->patience <= needed) return;
  message->patience = needed;
  prepare.value = wire::encode(*message);
}

}  // namespace

std::vector<Request> LockQueue::pass(std::vector<Request> writes, Turn& turn) {
  const bool wakes = is_due();
  has_changed_ = false;
  const bool has_locks = core_.applier.txns().has_locks() || !proposed_.empty() || !waiters_.empty();
  if (!has_locks && std::ranges::count(writes, Verb::two_phase, &Request::verb) == 0) return writes;
  const Time now = turn.now().steady;
  std::vector<Request> free;
  free.reserve(writes.size());
  for (Waiter& waiter : wakes ? take_waiters() : std::vector<Waiter>()) {
    waiter.request.budget = waiter.deadline - now;
    now < waiter.deadline ? examine(std::move(waiter), free, turn) : keep_or_refuse(std::move(waiter), turn);
  }
  for (Request& request : writes) {
    Waiter waiter{.access = access_of(request.verb, request.key, request.operands),
                  .deadline = deadline_of(request, now)};
    if (request.verb == Verb::two_phase && request.operands) {
      const auto message = wire::decode_txn_message(request.value).value_or(wire::TxnMessage());
      waiter.prepares = message.id;
      waiter.may_wait = message.waits;
    }
    waiter.request = std::move(request);
    examine(std::move(waiter), free, turn);
  }
  return free;
}

// Other writes hold no lock, so they delay nobody by passing the queue.
void LockQueue::examine(Waiter waiter, std::vector<Request>& free, Turn& turn) {
  const Access& access = waiter.access;
  if (core_.applier.txns().blocker(access) != nullptr || proposed_locks_.conflict(access) ||
      (waiter.prepares && (wanted_.conflict(access) || core_.read_claims.conflict(access))))
    return keep_or_refuse(std::move(waiter), turn);
  if (waiter.prepares && waiter.may_wait) shorten_patience(waiter.request, waiter.deadline - turn.now().steady);
  free.push_back(std::move(waiter.request));
  if (!waiter.prepares) return;
  proposed_locks_.add(access, {.id = *waiter.prepares});
  proposed_.push_back({.id = *waiter.prepares, .access = std::move(waiter.access)});
}

void LockQueue::keep_or_refuse(Waiter waiter, Turn& turn) {
  const Time now = turn.now().steady;
  const OpenTxn* blocker = core_.applier.txns().blocker(waiter.access);
  const Time until = std::min(waiter.deadline, blocker != nullptr ? blocker->stuck_at() : Time::max());
  if (!waiter.may_wait || now >= until || waiters_.size() >= lock_waiters_max || bytes_ >= lock_waiter_bytes_max) {
    ++core_.counters.txn_conflicts;
    return turn.reply(core_.refusal_for_lock(waiter.request.id, blocker, now));
  }
  MARK(turn.recorder(), "cp.write_waits_for_txn");
  turn.note({waiter.request.id, NodeId(), "waits for a key that a transaction has locked"});
  next_deadline_ = std::min(next_deadline_, until);
  bytes_ += footprint(waiter.request);
  wanted_.add(waiter.access, {});
  waiters_.push_back(std::move(waiter));
}

void LockQueue::note_proposed() {
  for (auto it = proposed_.rbegin(); it != proposed_.rend() && !it->index; ++it) it->index = core_.raft.last_index();
}

bool LockQueue::is_due() {
  for (; !proposed_.empty() && proposed_.front().index <= core_.applier.index(); proposed_.pop_front()) {
    proposed_locks_.remove(proposed_.front().access, proposed_.front().id);
    has_changed_ = true;
  }
  const std::pair now(core_.applier.txns().releases(), core_.read_claims.size());
  has_changed_ = std::exchange(seen_, now) != now || has_changed_;
  return has_changed_ && !waiters_.empty();
}

// Those behind a refused write go on with the next heartbeat.
void LockQueue::refuse_expired(Turn& turn) {
  if (turn.now().steady < next_deadline_) return;
  for (Waiter& waiter : take_waiters()) keep_or_refuse(std::move(waiter), turn);
  has_changed_ = true;
}

std::vector<LockQueue::Waiter> LockQueue::take_waiters() {
  wanted_ = {};
  bytes_ = 0;
  next_deadline_ = Time::max();
  return std::exchange(waiters_, {});
}

std::vector<RequestId> LockQueue::take_all() {
  if (!core_.raft.is_leader()) {
    proposed_.clear();
    proposed_locks_ = {};
  }
  std::vector<RequestId> ids;
  ids.reserve(waiters_.size());
  for (const Waiter& waiter : take_waiters()) ids.push_back(waiter.request.id);
  return ids;
}

}  // namespace rift::cp
