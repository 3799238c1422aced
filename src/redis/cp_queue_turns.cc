// The part of CpQueue that takes turns with the queues of other nodes; see Claims.
#include <algorithm>

#include "redis/cp_queue.h"
#include "redis/limits.h"
#include "redis/shared.h"

namespace rift::redis {
namespace {

// A queue stops yielding this long before its oldest job's deadline. It may then spoil another
// node's turn, so the time is just enough for one slow attempt.
constexpr Duration last_attempt_time = std::chrono::milliseconds(750);
// Nodes of earlier releases make no claims. So after this many txns in a row, a queue rests for the
// time of a few, and they get their turn.
constexpr int streak_max = 24;
constexpr int rest_txns = 3;

std::uint64_t new_ticket(Shared& shared) {
  constexpr std::uint64_t per_millisecond = 1U << 16U;
  const auto now = static_cast<std::uint64_t>(shared.store.now().wall.time_since_epoch().count());
  return now * per_millisecond + 1 + shared.random.below(per_millisecond);
}

}  // namespace

Time CpQueue::free_at(std::uint64_t ticket) const {
  if (!options_.spans) return shared_.claims.free_at(options_.partition, ticket);
  Time last{};
  for (const topology::Partition& each : keyspace_->partitions)
    last = std::max(last, shared_.claims.free_at(each.id, ticket));
  return last;
}

// A queue takes its ticket when it first yields, so later claims do not hold it up.
bool CpQueue::must_yield() {
  const auto is_held = [&](std::uint64_t ticket) { return free_at(ticket) > store_.now().steady; };
  if (!options_.takes_writes || !is_held(UINT64_MAX)) return false;
  if (claimed_.ticket == 0) claimed_.ticket = new_ticket(shared_);
  return is_held(claimed_.ticket) && store_.now().steady + last_attempt_time < waiting_.front().deadline;
}

// The older claims end, the queue's own claim needs its renewal, or the last attempt is due.
Time CpQueue::next_wake_while_yielding() const {
  return std::min({free_at(claimed_.ticket), claimed_.renew_at, waiting_.front().deadline - last_attempt_time});
}

// True if a request timed out after other nodes had taken most of the group's time. The timeout's
// own message would blame a healthy node.
bool CpQueue::has_lost_its_time(const Group& group, const Response& response) const {
  return response.outcome == Outcome::not_done && response.code == Code::timeout &&
         competed_until_ + command_budget / 2 > group.jobs.front().deadline;
}

void CpQueue::claim(Duration duration) {
  if (claimed_.ticket == 0) claimed_.ticket = new_ticket(shared_);
  claimed_.duration = std::min(duration, Claims::duration_max);
  claimed_.renew_at = duration > Duration::zero() ? store_.now().steady + claimed_.duration / 4 : Time::max();
  for (const PartitionId partition : claimed_.partitions)
    shared_.published.push_back(shared_.claims.claim(partition, claimed_.ticket, duration, store_.now().steady));
}

void CpQueue::rest_if_due() {
  const Time now = store_.now().steady;
  const bool has_gap = group_began_ - streak_.ended > rest_txns * (now - group_began_);
  if (has_gap || streak_.txns == 0) streak_ = {.began = group_began_};
  streak_.ended = now;
  if (++streak_.txns < streak_max) return;
  is_resting_ = true;
  store_.call_at(now + (now - streak_.began) / streak_max * rest_txns, [this] { is_resting_ = false; });
  streak_ = {};
}

}  // namespace rift::redis
