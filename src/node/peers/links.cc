// Node: messages from other nodes, and the pings that tell which nodes are reachable.
#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "node/map/replica_factory.h"
#include "node/node.h"
#include "wire/frame.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/records.h"

namespace rift::node {

env::Admission Node::accept(env::ConnectionId connection, env::Lane lane, ByteView hello) {
  const auto decoded = wire::decode_hello(hello);
  if (!decoded) {
    counters_.add(NodeCounter::hellos_malformed);
    return env::Admission::refused;
  }
  const bool has_run_before = peers_.start_of(decoded->node, decoded->disk) != 0;
  auto verdict = judge(*decoded);
  if (identity_.cluster.is_zero() && !decoded->cluster.is_zero())
    joins_.claim = Claim{.cluster = decoded->cluster, .by = decoded->node, .at = loop_.now().steady};
  if (!verdict.peer) {
    counters_.add(NodeCounter::hellos_refused);
    if (const auto times = peers_.count_refusal(decoded->node, verdict.why, loop_.now().steady)) {
      LOG_WARN(env_.log, "node.peer_refused", "rejected a peer connection from {}{}: {}", to_string(decoded->node),
               *times > 1 ? fmt::format(" ({} times since the last report)", *times) : "", verdict.why);
    }
    return verdict.expels ? env::Admission::expelled : env::Admission::refused;
  }
  if (peers_.bind(connection, lane, *decoded)) on_disconnect(*verdict.peer, lane);
  replicas_.set_older_members(peers_.lacking(wire::Feature::anti_entropy, *map_.catalog()));
  replicas_.set_batching_members(peers_.having(wire::Feature::copy_batches));
  router_.set_regional_peers(peers_.having(wire::Feature::regions));
  report_map();
  if (verdict.raised) {
    // The restart may have been too fast for any connection to be refused.
    peers_.set_refusing(*verdict.peer, false);
    if (has_run_before) on_process_ended(*verdict.peer);
    follow_members();  // the address known from its last start may be out of date
    loop_.run([name = Peers::start_name(*verdict.peer, decoded->disk), newest = decoded->starts.front()](Turn& turn) {
      turn.put(env::Table::meta, wire::node_meta_key(name), wire::encode_u64(newest));
    });
  }
  return env::Admission::accepted;
}

void Node::closed(env::ConnectionId connection) {
  const auto ended = peers_.unbind(connection);
  if (!ended) return;
  on_disconnect(ended->peer, ended->lane);
  if (peers_.take_death(ended->peer)) on_process_ended(ended->peer);
}

void Node::link_refused(NodeId peer) {
  peers_.set_refusing(peer, true);
  if (peers_.take_death(peer)) on_process_ended(peer);
}

// The members would never get what this node acknowledges by itself, such as an ap write at ONE.
void Node::link_expelled(NodeId peer) {
  if (!peers_.set_expelled_by(peer, true)) return;
  router_.set_expelled_by(peers_.expelled_by());
  MARK(env_.recorder, "node.expelled");
  LOG_WARN(env_.log, "node.expelled", "{}", why_expelled(peer));
}

// The news queues behind the peer's last messages, which would otherwise make it the leader again.
void Node::on_process_ended(NodeId peer) {
  if (!map_.catalog()) return;
  std::size_t led = 0;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    if (keyspace.mode != Mode::cp) continue;
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!loop_.runs(partition.id)) continue;
      const NodeId leader = leader_known_to(*loop_.replica(partition.id));
      if (leader != peer && leader != NodeId()) continue;
      if (leader == peer) ++led;
      loop_.receive(partition.id, peer, env::Lane::control, Bytes());
    }
  }
  if (led == 0) return;
  LOG_INFO(env_.log, "node.leader_gone", "peer={} groups={}", to_string(peer), led);
  router_.leader_wait().expect_election(loop_.now().steady);
}

void Node::on_disconnect(NodeId peer, env::Lane lane) {
  if (lane == env::Lane::control) return;  // it carries no answers
  router_.on_disconnect(peer, "the connection from " + to_string(peer) + " broke before the response arrived");
}

void Node::receive(env::ConnectionId connection, env::Lane lane, Bytes frame) {
  const auto from = peer_of(connection);
  if (!from) {
    counters_.add(NodeCounter::frames_unknown_sender);
    return env_.network.close(connection);  // a live process dials again, and is expelled
  }
  auto decoded = wire::decode_frame(frame);
  if (!decoded) {
    counters_.add(NodeCounter::frames_malformed);
    return;
  }
  map_.note_epoch(*from, decoded->epoch);
  pull_map();
  const Time now = loop_.now().steady;
  for (wire::FramePart& part : decoded->parts) {
    if (lane == env::Lane::control && loop_.receive_asleep(*from, part, now)) continue;
    if (part.message.empty()) {  // only on_process_ended() may say that
      counters_.add(NodeCounter::messages_malformed);
    } else if (part.partition == PartitionId()) {
      on_node_message(connection, *from, part.message);
    } else if (loop_.hosts(part.partition) && loop_.generation(part.partition) != part.generation) {
      // One of the two nodes is in a group that quorum recovery has replaced. The cluster map
      // tells which.
      MARK(env_.recorder, "node.other_generation");
      counters_.add(NodeCounter::messages_other_generation);
      map_.note_unknown_partition(*from, part.partition);
    } else if (loop_.hosts(part.partition)) {
      loop_.receive(part.partition, *from, lane, std::move(part.message));
    } else {
      // The partition is unknown here, or its replica was removed. The cluster map will tell
      // which. The sender repeats what matters.
      counters_.add(NodeCounter::messages_unknown_partition);
      map_.note_unknown_partition(*from, part.partition);
      on_successor_message(part.partition, part.generation, part.message);
    }
  }
}

void Node::link_up(NodeId peer, env::Lane lane) {
  LOG_DEBUG(env_.log, "node.link_up", "to={} lane={}", to_string(peer), static_cast<int>(lane));
  if (lane == env::Lane::control) peers_.set_refusing(peer, false);
  if (peers_.set_expelled_by(peer, false)) router_.set_expelled_by(peers_.expelled_by());
  if (lane != env::Lane::data) return;
  router_.farewells().note_link_up(peer);
  router_.leader_wait().link_up(peer);
  if (router_.leader_wait().is_active()) loop_.schedule_round();
}

void Node::link_down(NodeId peer, env::Lane lane) {
  LOG_DEBUG(env_.log, "node.link_down", "to={} lane={}", to_string(peer), static_cast<int>(lane));
  if (lane != env::Lane::data) return;  // requests are forwarded on the data lane only
  router_.leader_wait().link_down(peer, loop_.now().steady);
  router_.on_disconnect(peer, "the connection to " + to_string(peer) + " broke before the response arrived");
}

void Node::on_node_message(env::ConnectionId connection, NodeId from, const Bytes& message) {
  auto decoded = wire::decode<wire::NodeMessage>(message);
  if (!decoded) {
    counters_.add(NodeCounter::messages_malformed);
    return;
  }
  if (auto* ping = std::get_if<wire::Ping>(&*decoded)) {
    const Now now = loop_.now();
    liveness_.on_ping(from, now.steady);
    wire::PingAck ack{.sequence = ping->sequence, .sent = ping->sent, .wall = now.wall};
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
  } else if (auto* ack = std::get_if<wire::PingAck>(&*decoded)) {
    if (liveness_.on_ack(from, *ack, loop_.now())) publish_view();
  } else if (auto* request = std::get_if<wire::Forward>(&*decoded)) {
    router_.take_forward(from, std::move(request->request));
  } else if (auto* reply = std::get_if<wire::ForwardReply>(&*decoded)) {
    router_.take_forward_reply(from, std::move(reply->response));
  } else if (const auto* pull = std::get_if<wire::MapPull>(&*decoded)) {
    on_map_pull(from, *pull);
  } else if (const auto* push = std::get_if<wire::MapPush>(&*decoded)) {
    on_map_push(connection, from, *push);
  } else if (auto* publication = std::get_if<wire::Publication>(&*decoded)) {
    if (env_.on_publication) env_.on_publication(std::move(publication->channel), std::move(publication->message));
  } else if (const auto* farewell = std::get_if<wire::Farewell>(&*decoded)) {
    on_farewell(from, farewell->is_answer);
  }
}

void Node::publish(const Bytes& channel, const Bytes& message, NodeId to) {
  if (!map_.catalog() || router_.is_stopping()) return;
  const Bytes encoded = wire::encode_message(wire::Publication{.channel = channel, .message = message});
  const std::vector<NodeId> older = peers_.lacking(wire::Feature::redis, *map_.catalog());
  for (const auto& [node, member] : map_.catalog()->members) {
    if (to != NodeId() && node != to) continue;
    if (node != options_.self && !holds(older, node)) loop_.outbox().add(node, env::Lane::data, PartitionId(), encoded);
  }
  loop_.schedule_round();
}

// Stores the time by which ap versions are stamped (stamp_time.h), for the next start. A node that
// has stamped nothing would otherwise not notice that all clocks were set back meanwhile.
void Node::store_stamp_time(const Now& now) {
  const auto is_ap = [](const auto& keyspace) { return keyspace.second.mode == Mode::ap; };
  if (!map_.catalog() || std::none_of(map_.catalog()->keyspaces.begin(), map_.catalog()->keyspaces.end(), is_ap))
    return;
  const auto kept = liveness_.stamp_time_to_store(now);
  if (!kept) return;
  loop_.run([bits = causal::Hlc::from_wall(*kept).bits()](Turn& turn) {
    turn.put(env::Table::meta, wire::node_meta_key("stamp_time"), wire::encode_u64(bits));
  });
}

// Runs before the round looks at anything, because the round stamps versions with this clock.
void Node::on_round(const Now& now) {
  if (liveness_.check_own_clock(now)) publish_view();
}

void Node::ping() {
  const Now now = loop_.now();
  router_.note_awake(now.steady);
  const auto ticked = liveness_.ping(now);
  const auto move = map_with_own_address();
  for (const auto& ping : ticked.pings) {
    loop_.outbox().add(ping.to, env::Lane::control, PartitionId(),
                       wire::encode_message(wire::Ping{.sequence = ping.sequence, .sent = ping.sent}));
    if (move) loop_.outbox().add(ping.to, env::Lane::control, PartitionId(), *move);
  }
  map_.note_leader(now.steady);
  if (ticked.changed) publish_view();
  store_stamp_time(now);
  disk_probe_.tick();
  remove_released_replicas();
  clear_finished_evictions();
  finish_moves();
  follow_resyncs();
  if (!router_.is_stopping()) transactions_.tick();
  pull_map();
  loop_.schedule_round();
  loop_.call_at(liveness_.next_ping(), [this] { ping(); });
}

void Node::pull_map() {
  const auto from = map_.next_pull();
  if (!from) return;
  counters_.add(NodeCounter::map_pulls);
  loop_.outbox().add(*from, env::Lane::control, PartitionId(),
                     wire::encode_message(wire::MapPull{.epoch = map_.catalog()->epoch}));
  loop_.schedule_round();
}

void Node::on_map_pull(NodeId from, const wire::MapPull& pull) {
  if (!map_.catalog() || pull.epoch >= map_.catalog()->epoch) return;
  loop_.outbox().add(from, env::Lane::data, PartitionId(), map_.encode_map());
  loop_.schedule_round();
}

void Node::on_map_push(env::ConnectionId connection, NodeId from, const wire::MapPush& push) {
  auto catalog = wire::decode_catalog(push.catalog);
  if (!catalog) {
    counters_.add(NodeCounter::messages_malformed);
    return;
  }
  if (!map_.catalog() || catalog->cluster != identity_.cluster) return;
  if (catalog->epoch == move_epoch) return on_moved_member(connection, from, *catalog);
  if (catalog->epoch <= map_.catalog()->epoch) return;
  LOG_INFO(env_.log, "node.map_pulled", "epoch={} from={}", catalog->epoch.value(), to_string(from));
  MARK(env_.recorder, "node.map_pulled");
  loop_.run([record = wire::encode_message(push)](Turn& turn) { MapFollower::store_pulled(record, turn); });
  map_.note_pulled(push.revision);
  adopt(std::move(*catalog));
}

}  // namespace rift::node
