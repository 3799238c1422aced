#include "node/peers/pinger.h"

#include <algorithm>
#include <utility>

#include "base/node_list.h"
#include "kv/health_limits.h"
#include "node/map/replica_factory.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {

Pinger::Pinger(const Context& context, Parts parts, const StartState& start)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      peers_(parts.peers),
      publish_view_(std::move(parts.publish_view)),
      liveness_({.self = options_.self, .kept = causal::Hlc(start.stamp_time).wall(), .now = loop_.now()},
                parts.stamper) {}

void Pinger::ping(const Now& now, const std::optional<Bytes>& attachment) {
  const auto ticked = liveness_.ping(now);
  for (const auto& ping : ticked.pings) {
    const wire::Ping message{.sequence = ping.sequence, .sent = ping.sent};
    loop_.outbox().add(ping.to, env::Lane::control, PartitionId(), wire::encode_message(message));
    if (attachment) loop_.outbox().add(ping.to, env::Lane::control, PartitionId(), *attachment);
  }
  if (ticked.changed) publish_view_();
  store_stamp_time(now);
}

void Pinger::on_ping(env::ConnectionId connection, NodeId from, const wire::Ping& ping) {
  const Now now = loop_.now();
  liveness_.on_ping(from, now.steady);
  wire::PingAck ack{.sequence = ping.sequence, .sent = ping.sent, .wall = now.wall};
  if (peers_.speaks(connection, wire::Feature::ping_times)) {
    const auto report = liveness_.own_stamp_time(now);
    ack.reached = report.reached;
    ack.settled = report.settled;
    ack.full = env_.storage.pressure() == env::Pressure::disk_full;
  }
  if (peers_.speaks(connection, wire::Feature::ping_reach)) ack.unreached = liveness_.unreached();
  if (peers_.speaks(connection, wire::Feature::resync_reports)) ack.shortcomings = liveness_.own_shortcomings();
  loop_.outbox().add(from, env::Lane::control, PartitionId(), wire::encode_message(ack));
  loop_.schedule_round();
}

void Pinger::on_ack(NodeId from, const wire::PingAck& ack) {
  if (liveness_.on_ack(from, ack, loop_.now())) publish_view_();
}

void Pinger::check_own_clock(const Now& now) {
  if (liveness_.check_own_clock(now)) publish_view_();
}

void Pinger::note_shortcomings(Duration probe_wait) {
  if (!map_.catalog()) return;
  Shortcomings found{.disk_hangs = std::max(loop_.sync_wait(), probe_wait) >= limits::sync_hangs_from};
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!holds(partition.owners, options_.self) || !loop_.hosts(partition.id)) continue;
      const Replica& replica = *loop_.replica(partition.id);
      if (keyspace.mode == Mode::ap) {
        note_if_behind(partition.id, replica, found);
      } else if (!loop_.runs(partition.id) || !votes_under_leader(*map_.view(), replica)) {
        found.behind.push_back(partition.id);
      }
    }
  }
  liveness_.set_own_shortcomings(std::move(found));
}

// Stores the time by which ap versions are stamped (stamp_time.h), for the next start. A node that
// has stamped nothing would otherwise not notice that all clocks were set back meanwhile.
void Pinger::store_stamp_time(const Now& now) {
  const auto is_ap = [](const auto& keyspace) { return keyspace.second.mode == Mode::ap; };
  if (!map_.catalog() || std::none_of(map_.catalog()->keyspaces.begin(), map_.catalog()->keyspaces.end(), is_ap))
    return;
  const auto kept = liveness_.stamp_time_to_store(now);
  if (!kept) return;
  loop_.run([bits = causal::Hlc::from_wall(*kept).bits()](Turn& turn) {
    turn.put(env::Table::meta, wire::node_meta_key("stamp_time"), wire::encode_u64(bits));
  });
}

void Pinger::check_invariants() const {
  if (map_.view()) ASSERT(map_.view()->reachable == liveness_.reachable());
}

}  // namespace rift::node
