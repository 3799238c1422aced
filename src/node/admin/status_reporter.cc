#include "node/admin/status_reporter.h"

#include <utility>

#include <fmt/format.h>

#include "kv/health_limits.h"
#include "kv/map_age.h"

namespace rift::node {
namespace {

// Also true for a member that is leaving, because it may never see the map that removes it.
bool is_leaving_or_gone(const topology::Catalog& catalog, NodeId node) {
  const topology::Member* member = catalog.member(node);
  return member == nullptr || member->state != topology::MemberState::active;
}

void add_sync(const SyncStatus& sync, NodeStatus& status) {
  status.sync = sync;
  if (!status.ready || sync.wait < limits::sync_unready_from) return;
  status.ready = false;
  status.not_ready_because = fmt::format("the disk hangs: a sync has taken {:.0f} s", to_seconds(sync.wait));
}

}  // namespace

StatusReporter::StatusReporter(const Context& context, const Parts& parts)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      parts_(parts),
      disk_probe_(context.env) {}

NodeStatus StatusReporter::report(ShardLoop::Listing listing, NodeCounters counters) {
  const Time now = loop_.now().steady;
  const std::string why = why_not_ready();
  NodeStatus status{.identity = parts_.joiner.identity(),
                    .ready = why.empty(),
                    .not_ready_because = why,
                    .epoch = map_.durable_epoch(),
                    .reachable = map_.view() ? map_.view()->reachable : std::vector<NodeId>(),
                    .clock_skew = parts_.liveness.clock_skew(),
                    .disk = env_.storage.space(),
                    .reachable_age = parts_.liveness.reachable_age(now),
                    .replicas = loop_.statuses(listing),
                    .counters = std::move(counters),
                    .latencies = router_.meter().latencies(),
                    .links = parts_.liveness.links(now)};
  if (options_.tests_disk) add_sync(disk_probe_.report(), status);
  if (const Duration age = map_.age(); age != map_age_unknown) status.map_age = age;
  for (ReplicaStatus& replica : parts_.replicas.not_running()) status.replicas.push_back(std::move(replica));
  status.counters.add(loop_counters());
  status.counters.set({{NodeCounter::open_requests, router_.open_requests()},
                       {NodeCounter::protocol_demanded, parts_.peers.demanded()},
                       {NodeCounter::recent_reconnects, parts_.peers.reconnects().recent(now)}});
  if (env_.complete_status) env_.complete_status(status);
  return status;
}

std::string StatusReporter::why_not_ready() const {
  if (router_.is_stopping()) return "stopping";
  if (map_.catalog() && is_leaving_or_gone(*map_.catalog(), options_.self)) {
    return fmt::format(
        "this node is leaving the cluster or was removed: stop it once `rift members list` no longer shows {}",
        to_string(options_.self));
  }
  if (const NodeId peer = parts_.peers.expelled_by(); peer != NodeId()) return why_expelled(peer);
  if (!parts_.lifecycle.has_started()) return "starting";
  if (map_.catalog()) return "";
  return parts_.joiner.why_claimed().value_or(
      "not bootstrapped: run `rift cluster init` with this node, or add it with `rift members add`");
}

NodeCounters StatusReporter::loop_counters() const {
  const LoopCounters& loop = loop_.counters();
  return {
      {NodeCounter::rounds, loop.rounds},
      {NodeCounter::parallel_rounds, loop.parallel_rounds},
      {NodeCounter::shards, env_.shards != nullptr ? env_.shards->count() : 1},
      {NodeCounter::syncs, loop.syncs},
      {NodeCounter::batches, loop.batches},
      {NodeCounter::store_keys, loop.store_keys},
      {NodeCounter::requests, loop.requests},
      {NodeCounter::messages, loop.messages},
      {NodeCounter::messages_dropped, loop.messages_dropped},
      {NodeCounter::timers, loop_.timers()},
      {NodeCounter::sleeping_replicas, loop_.sleepers()},
      {NodeCounter::slow_rounds, loop.slow_rounds},
      {NodeCounter::stopped_replicas, loop.stopped_replicas},
      {NodeCounter::cache_hits, loop_.cache().hits()},
      {NodeCounter::cache_misses, loop_.cache().misses()},
      {NodeCounter::frames_sent, loop_.outbox().frames_sent()},
      {NodeCounter::frames_refused, loop_.outbox().frames_refused()},
  };
}

}  // namespace rift::node
