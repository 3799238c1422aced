#include "node/txn/transactions.h"

#include <algorithm>

namespace rift::node {
namespace {

constexpr std::size_t txn_pauses_max = 256;

}  // namespace

Transactions::Transactions(Router& router, ShardLoop& loop, const MapFollower& map)
    : map_(map), shared_{.router = router, .loop = loop} {
  router.set_coordinator(
      [this](Request request, const topology::Keyspace& keyspace) { begin(std::move(request), keyspace); });
}

void Transactions::begin(Request request, const topology::Keyspace& keyspace) {
  const auto coordinator = std::make_shared<Coordinator>(shared_, std::move(request), keyspace);
  // The other half is for the votes of those that have begun.
  if (shared_.held_bytes > coordinated_bytes_max / 2)
    return coordinator->refuse(Code::overloaded, "too many large transactions are pending on this node", "slow down");
  coordinator->start();
}

void Transactions::pause(KeyspaceId keyspace, std::uint64_t holder, Duration length) {
  shared_.paused_until.erase({keyspace, holder});
  if (length > Duration::zero() && shared_.paused_until.size() < txn_pauses_max)
    shared_.paused_until[{keyspace, holder}] = shared_.loop.now().steady + std::min(length, txn_pause_max);
}

void Transactions::tick() {
  if (!map_.catalog() || !map_.view()) return;
  shared_.round_trip = {};
  for (const auto& [node, time] : map_.view()->round_trips) shared_.round_trip = std::max(shared_.round_trip, time);
  std::erase_if(shared_.paused_until, [&](const auto& pause) { return pause.second <= shared_.loop.now().steady; });
  recovery_.tick(*map_.catalog());
  shared_.calls.flush_forgotten();
}

}  // namespace rift::node
