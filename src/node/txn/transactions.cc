#include "node/txn/transactions.h"

#include <algorithm>

namespace rift::node {
namespace {

constexpr Duration txn_pause_poll = std::chrono::milliseconds(10);
constexpr std::size_t txn_pauses_max = 256;

}  // namespace

Transactions::Transactions(Router& router, ShardLoop& loop, const MapFollower& map)
    : map_(map), shared_{.router = router, .loop = loop} {
  router.set_coordinator(
      [this](Request request, const topology::Keyspace& keyspace) { begin(std::move(request), keyspace); });
}

void Transactions::begin(Request request, const topology::Keyspace& keyspace) {
  const bool writes = has_write(*request.operands);
  const auto coordinator = std::make_shared<Coordinator>(shared_, std::move(request), keyspace);
  // The other half is for the votes of those that have begun.
  if (shared_.held_bytes > coordinated_bytes_max / 2)
    return coordinator->refuse(Code::overloaded, "too many large transactions are pending on this node", "slow down");
  writes ? start_unless_paused(coordinator, keyspace.id) : coordinator->start();
}

void Transactions::start_unless_paused(const std::shared_ptr<Coordinator>& coordinator, KeyspaceId keyspace) {
  const Time now = shared_.loop.now().steady;
  const auto applies = [&](const auto& pause) { return pause.first.first == keyspace && now < pause.second; };
  if (std::ranges::none_of(paused_until_, applies)) return coordinator->start();
  if (now + 2 * txn_pause_poll >= coordinator->deadline())
    return coordinator->refuse(Code::overloaded, "a backup has paused transactions across partitions", "retry");
  shared_.loop.call_at(now + txn_pause_poll,
                       [this, coordinator, keyspace] { start_unless_paused(coordinator, keyspace); });
}

void Transactions::pause(KeyspaceId keyspace, std::uint64_t holder, Duration length) {
  paused_until_.erase({keyspace, holder});
  if (length > Duration::zero() && paused_until_.size() < txn_pauses_max)
    paused_until_[{keyspace, holder}] = shared_.loop.now().steady + std::min(length, txn_pause_max);
}

void Transactions::tick() {
  if (!map_.catalog() || !map_.view()) return;
  shared_.round_trip = {};
  for (const auto& [node, time] : map_.view()->round_trips) shared_.round_trip = std::max(shared_.round_trip, time);
  std::erase_if(paused_until_, [&](const auto& pause) { return pause.second <= shared_.loop.now().steady; });
  recovery_.tick(*map_.catalog());
  shared_.calls.flush_forgotten();
}

}  // namespace rift::node
