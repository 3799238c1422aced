#include "node/peers/links.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/node_list.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/records.h"

namespace rift::node {

Links::Links(const Context& context, Parts parts, const Dispatcher::Receivers& receivers)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      roster_(parts.roster),
      peers_(parts.roster.peers()),
      joiner_(parts.joiner),
      replicas_(parts.replicas),
      on_protocol_(std::move(parts.on_protocol)),
      dispatcher_(context, receivers) {}

env::Admission Links::accept(env::ConnectionId connection, env::Lane lane, ByteView hello) {
  const auto decoded = wire::decode_hello(hello);
  if (!decoded) {
    counters_.add(NodeCounter::hellos_malformed);
    return env::Admission::refused;
  }
  const bool has_run_before = peers_.start_of(decoded->node, decoded->disk) != 0;
  const Peers::Verdict verdict = roster_.judge(*decoded);
  joiner_.note_hello(*decoded);
  if (!verdict.peer) return refuse(*decoded, verdict);
  if (peers_.bind(connection, lane, *decoded)) on_disconnect(*verdict.peer, lane);
  note_protocols();
  if (verdict.raised) note_new_start(*decoded, has_run_before);
  return env::Admission::accepted;
}

env::Admission Links::refuse(const wire::Hello& hello, const Peers::Verdict& verdict) {
  counters_.add(NodeCounter::hellos_refused);
  if (const auto times = peers_.count_refusal(hello.node, verdict.why, loop_.now().steady)) {
    LOG_WARN(env_.log, "node.peer_refused", "rejected a peer connection from {}{}: {}", to_string(hello.node),
             *times > 1 ? fmt::format(" ({} times since the last report)", *times) : "", verdict.why);
  }
  return verdict.expels ? env::Admission::expelled : env::Admission::refused;
}

void Links::note_protocols() {
  replicas_.set_older_members(peers_.lacking(wire::Feature::anti_entropy, *map_.catalog()));
  replicas_.set_batching_members(peers_.having(wire::Feature::copy_batches));
  router_.set_regional_peers(peers_.having(wire::Feature::regions));
  on_protocol_();
}

void Links::note_new_start(const wire::Hello& hello, bool has_run_before) {
  // The restart may have been too fast for any connection to be refused.
  peers_.set_refusing(hello.node, false);
  if (has_run_before) on_process_ended(hello.node);
  roster_.dial_members();  // the address known from its last start may be out of date
  loop_.run([name = Peers::start_name(hello.node, hello.disk), newest = hello.starts.front()](Turn& turn) {
    turn.put(env::Table::meta, wire::node_meta_key(name), wire::encode_u64(newest));
  });
}

void Links::receive(env::ConnectionId connection, env::Lane lane, Bytes frame) {
  const auto from = roster_.peer_of(connection);
  if (!from) {
    counters_.add(NodeCounter::frames_unknown_sender);
    return env_.network.close(connection);  // a live process dials again, and is expelled
  }
  dispatcher_.dispatch({.connection = connection, .lane = lane, .peer = *from}, frame);
}

void Links::closed(env::ConnectionId connection) {
  const auto ended = peers_.unbind(connection);
  if (!ended) return;
  on_disconnect(ended->peer, ended->lane);
  if (peers_.take_death(ended->peer)) on_process_ended(ended->peer);
}

void Links::link_up(NodeId peer, env::Lane lane) {
  LOG_DEBUG(env_.log, "node.link_up", "to={} lane={}", to_string(peer), static_cast<int>(lane));
  if (lane == env::Lane::control) peers_.set_refusing(peer, false);
  roster_.set_expelled_by(peer, false);
  if (lane != env::Lane::data) return;
  router_.farewells().note_link_up(peer);
  router_.leader_wait().link_up(peer);
  if (router_.leader_wait().is_active()) loop_.schedule_round();
}

void Links::link_down(NodeId peer, env::Lane lane) {
  LOG_DEBUG(env_.log, "node.link_down", "to={} lane={}", to_string(peer), static_cast<int>(lane));
  if (lane != env::Lane::data) return;  // requests are forwarded on the data lane only
  router_.leader_wait().link_down(peer, loop_.now().steady);
  router_.on_disconnect(peer, "the connection to " + to_string(peer) + " broke before the response arrived");
}

void Links::link_refused(NodeId peer) {
  peers_.set_refusing(peer, true);
  if (peers_.take_death(peer)) on_process_ended(peer);
}

// The members would never get what this node acknowledges by itself, such as an ap write at ONE.
void Links::link_expelled(NodeId peer) {
  if (!roster_.set_expelled_by(peer, true)) return;
  MARK(env_.recorder, "node.expelled");
  LOG_WARN(env_.log, "node.expelled", "{}", why_expelled(peer));
}

// The news queues behind the peer's last messages, which would otherwise make it the leader again.
void Links::on_process_ended(NodeId peer) {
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

void Links::on_disconnect(NodeId peer, env::Lane lane) {
  if (lane == env::Lane::control) return;  // it carries no answers
  router_.on_disconnect(peer, "the connection from " + to_string(peer) + " broke before the response arrived");
}

void Links::publish(const Bytes& channel, const Bytes& message, NodeId to) {
  if (!map_.catalog() || router_.is_stopping()) return;
  const Bytes encoded = wire::encode_message(wire::Publication{.channel = channel, .message = message});
  const std::vector<NodeId> older = peers_.lacking(wire::Feature::redis, *map_.catalog());
  for (const auto& [node, member] : map_.catalog()->members) {
    if (to != NodeId() && node != to) continue;
    if (node != options_.self && !holds(older, node)) loop_.outbox().add(node, env::Lane::data, PartitionId(), encoded);
  }
  loop_.schedule_round();
}

NodeCounters Links::counters() const {
  NodeCounters all = counters_;
  all.add(dispatcher_.counters());
  return all;
}

}  // namespace rift::node
