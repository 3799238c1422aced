// Node: members that join, move or are replaced. Also alters keyspaces, and transfers leadership on
// request.
#include <fmt/format.h>

#include "base/node_list.h"
#include "kv/health_limits.h"
#include "node/node.h"
#include "topology/move.h"
#include "topology/verify.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr Duration join_patience = std::chrono::seconds(5);          // then join() fails
constexpr Duration offered_map_lifetime = std::chrono::seconds(60);  // then the map is dropped

}  // namespace

void Node::alter_keyspace(topology::KeyspaceAlteration spec, Done<topology::Catalog> done) {
  change_catalog(
      [spec = std::move(spec)](const topology::Catalog& catalog) { return topology::alter_keyspace(catalog, spec); },
      once_heard(std::move(done)));
}

void Node::change_members(topology::MemberChange change, Done<topology::Catalog> done) {
  change_catalog([change = std::move(change)](
                     const topology::Catalog& catalog) { return topology::change_members(catalog, change); },
                 once_heard(std::move(done)));
}

// Stores the identity and the map in one batch, durable before the answer. From then on this node
// refuses every other cluster. It takes newer maps only from its own replica of `_system` or from
// peers that have applied them, never from the caller. A newer map given here only adds nodes to
// listen to (listen_to_members_of()).
void Node::join(topology::Catalog catalog, Done<void> done) {
  if (!ready_) return done(fail(Code::not_ready, "this node is starting"));
  const topology::Member* self = catalog.member(options_.self);
  if (const auto sound = topology::verify(catalog); catalog.cluster.is_zero() || !sound)
    return done(fail(Code::invalid, "the cluster map does not belong to a bootstrapped cluster" +
                                        (sound ? std::string() : ": " + sound.error().detail)));
  if (self == nullptr) return done(fail(Code::invalid, "the cluster map does not list " + to_string(options_.self)));
  if (self->disk != identity_.disk)
    return done(fail(Code::invalid, fmt::format("{0} is already a member, with a different data directory; if that "
                                                "data is lost, run `rift members replace {0}`",
                                                to_string(options_.self))));
  // Compare inside the job: a second call may come before the first one is stored or durable.
  loop_.run([this, catalog = std::move(catalog), done = std::move(done)](Turn& turn) {
    if (!identity_.cluster.is_zero() && identity_.cluster != catalog.cluster)
      return done(
          fail(Code::already_exists, "this node belongs to cluster " + to_string(identity_.cluster) + " already"));
    if (map_.catalog() && catalog.epoch > map_.catalog()->epoch) return listen_to_members_of(catalog, done);
    // The call was repeated.
    if (!identity_.cluster.is_zero()) return loop_.when_durable([done] { done({}); });
    identity_.cluster = catalog.cluster;
    env::WriteBatch identity;
    put_identity(identity_, identity);
    turn.put(env::Table::meta, identity.at(0).key, identity.value_at(0));
    // Revision 0: not known yet.
    MapFollower::store_pulled(wire::encode_message(wire::MapPush{.revision = 0, .catalog = wire::encode(catalog)}),
                              turn);
    LOG_INFO(env_.log, "node.joined", "cluster={} members={}", to_string(catalog.cluster), catalog.members.size());
    loop_.when_durable([this, catalog, done] {
      adopt(catalog);
      done({});
    });
  });
}

// While this node was away, every member that it knew may have left or been replaced. It then
// takes the present members for strangers, and never hears that they are its cluster now. So for a
// while it also listens to the members of the given map, and pulls from them the map that they
// have applied. It believes nothing else in the given map, which may never have been committed:
// partitions that it leaves out would be removed.
void Node::listen_to_members_of(topology::Catalog catalog, Done<void> done) {
  const Time now = loop_.now().steady;
  MARK(env_.recorder, "node.introduced");
  LOG_INFO(env_.log, "node.introduced", "epoch={} known={}", catalog.epoch.value(), map_.catalog()->epoch.value());
  if (!joins_.offered_map || joins_.offered_map->catalog.epoch < catalog.epoch)
    joins_.offered_map = OfferedMap{.catalog = std::move(catalog), .until = {}};
  joins_.offered_map->until = now + offered_map_lifetime;
  joins_.waiting.push_back({.deadline = now + join_patience, .done = std::move(done)});
  follow_members();
  loop_.call_at(now + join_patience, [this] { fail_late_joins(); });
  loop_.call_at(joins_.offered_map->until, [this] {
    // It was offered again.
    if (!joins_.offered_map || loop_.now().steady < joins_.offered_map->until) return;
    joins_.offered_map.reset();
    follow_members();
  });
}

void Node::fail_late_joins() {
  while (!joins_.waiting.empty() && joins_.waiting.front().deadline <= loop_.now().steady) {
    const Done<void> done = std::move(joins_.waiting.front().done);
    joins_.waiting.pop_front();
    done(fail(Code::timeout, "this node is waiting for an existing member to confirm the cluster map"));
  }
}

// Called with each new map. Answers the waiting calls of join() once this node has the map that it
// was offered, or a newer one.
void Node::finish_joins() {
  if (!joins_.offered_map || joins_.offered_map->catalog.epoch > map_.catalog()->epoch) return;
  joins_.offered_map.reset();
  for (auto& join : std::exchange(joins_.waiting, {})) loop_.when_durable([done = std::move(join.done)] { done({}); });
}

void Node::advertise(std::string client_address, std::string peer_address) {
  advertised_.client = std::move(client_address);
  advertised_.peer = std::move(peer_address);
}

// Returns a message for the peers with this node's present addresses. Nothing if the map has them.
std::optional<Bytes> Node::map_with_own_address() const {
  const topology::Member* self = map_.catalog() ? map_.catalog()->member(options_.self) : nullptr;
  if (self == nullptr || advertised_.client.empty() || advertised_.peer.empty()) return std::nullopt;
  if (self->client_address == advertised_.client && self->peer_address == advertised_.peer) return std::nullopt;
  topology::Catalog own_map = *map_.catalog();
  own_map.epoch = move_epoch;
  // Leave out the keyspaces, which would fill a slow line: this message is repeated until the map
  // has changed.
  std::erase_if(own_map.keyspaces, [](const auto& it) { return it.first != topology::system_keyspace_name; });
  own_map.members.at(options_.self).client_address = advertised_.client;
  own_map.members.at(options_.self).peer_address = advertised_.peer;
  return wire::encode_message(wire::MapPush{.revision = 0, .catalog = wire::encode(own_map)});
}

// A member that has proved its identity on this connection has another address than the map says.
// Dial it there at once, because the majority that can change the map may need it. Then change the
// map for everybody. Nothing but the member's own addresses is taken from its message.
void Node::on_moved_member(env::ConnectionId connection, NodeId from, const topology::Catalog& report) {
  const topology::Member* known = map_.catalog()->member(from);
  const topology::Member* now = report.member(from);
  if (known == nullptr || now == nullptr) return;
  const topology::Member member = *now;
  const auto moved = topology::move_member(*map_.catalog(), member);
  if (!moved || moved->epoch == map_.catalog()->epoch || !peers_.note_address(connection, member.peer_address)) return;
  follow_members();
  if (router_.is_stopping() || !under_way_.moved_members.insert(from).second) return;
  MARK(env_.recorder, "node.member_moved");
  change_catalog([member](const topology::Catalog& catalog) { return topology::move_member(catalog, member); },
                 [this, member](const Result<topology::Catalog>& changed) {
                   under_way_.moved_members.erase(member.node);
                   if (!changed) return;  // the member repeats its message
                   LOG_INFO(env_.log, "node.member_moved", "{} now serves clients at {} and peers at {}",
                            to_string(member.node), member.client_address, member.peer_address);
                 });
}

void Node::follow_members() {
  if (joins_.offered_map) {
    topology::Catalog known = *map_.catalog();
    for (const auto& [node, member] : joins_.offered_map->catalog.members) known.members[node] = member;
    peers_.follow(known);
  } else {
    peers_.follow(*map_.catalog());
  }
  router_.set_expelled_by(peers_.expelled_by());
}

Peers::Verdict Node::judge(const wire::Hello& hello) {
  auto verdict = peers_.judge(hello, map_.catalog().get());
  if (verdict.peer || !joins_.offered_map) return verdict;
  const bool expels = verdict.expels;  // the offered map alone proves nothing
  verdict = peers_.judge(hello, &joins_.offered_map->catalog);
  verdict.expels = verdict.expels && expels;
  return verdict;
}

std::optional<NodeId> Node::peer_of(env::ConnectionId connection) const {
  const auto peer = peers_.peer_of(connection, map_.catalog().get());
  return peer || !joins_.offered_map ? peer : peers_.peer_of(connection, &joins_.offered_map->catalog);
}

void Node::transfer(PartitionId partition, NodeId to, Done<void> done) {
  loop_.run([this, partition, to, done = std::move(done)](Turn& turn) {
    std::optional<Result<void>> outcome;
    loop_.for_each(turn, [&](Replica& replica, Turn& round) {
      const ReplicaStatus status = replica.status();
      if (status.partition == partition) outcome = node::transfer(status.mode, replica, to, round);
    });
    if (!outcome)
      outcome = fail(Code::wrong_node, fmt::format("this node has no replica of partition {}", partition.value()));
    done(std::move(*outcome));
  });
}

// Clears the evictions that are complete: the committed configuration of a leader on this node no
// longer names the old replica, so the evicted node may start a new one. The change names the
// node's disk too: if the map gets another one for the node meanwhile, the node stays evicted,
// because the group has not reported about that disk.
void Node::clear_finished_evictions() {
  if (!map_.catalog() || router_.is_stopping()) return;
  std::vector<topology::Departure> departures;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.evicted.empty() || !loop_.runs(partition.id)) continue;
      for (const NodeId node : departed(keyspace.mode, *loop_.replica(partition.id), loop_.now().steady)) {
        const topology::Member* member = map_.catalog()->member(node);
        if (under_way_.cleared_evictions.emplace(partition.id, node).second)
          departures.push_back({partition.id, node, member != nullptr ? member->disk : DiskId()});
      }
    }
  }
  if (departures.empty()) return;
  change_catalog([departures](const topology::Catalog& catalog) { return topology::readmit(catalog, departures); },
                 [this, departures](const Result<topology::Catalog>&) {
                   for (const topology::Departure& departure : departures)
                     under_way_.cleared_evictions.erase({departure.partition, departure.node});
                 });
}

// Ends the moves of ap partitions whose next owners all have the data, many in one change of the
// map. If that fails, the next ping tries again.
void Node::finish_moves() {
  if (!map_.catalog() || router_.is_stopping() || under_way_.finishes_moves) return;
  std::vector<topology::Arrival> arrivals;
  bool has_queue = false;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      has_queue = has_queue || partition.is_move_queued;
      if (partition.next_owners.empty() || !loop_.runs(partition.id)) continue;
      if (const auto found = arrival(partition, *loop_.replica(partition.id))) arrivals.push_back(*found);
    }
  }
  // Every change of the map paces the moves. If a member has failed, no other change may come.
  const bool is_queue_due = has_queue && loop_.runs(topology::system_partition) &&
                            loop_.replica(topology::system_partition)->status().leader == options_.self &&
                            pace_moves(*map_.catalog()).epoch != map_.catalog()->epoch;
  if (arrivals.empty() && !is_queue_due) return;
  MARK(env_.recorder, "node.finishes_moves");
  if (has_queue) MARK(env_.recorder, "node.begins_queued_moves");
  under_way_.finishes_moves = true;
  change_catalog([arrivals](const topology::Catalog& catalog) { return topology::finish_moves(catalog, arrivals); },
                 [this](const Result<topology::Catalog>&) { under_way_.finishes_moves = false; });
}

// Notes for the peers which replicas are catching up, or know no leader. Records in the map that
// the owners of a partition have resynced after a loss; if that fails, the next ping tries again.
void Node::follow_resyncs() {
  if (!map_.catalog()) return;
  Shortcomings found{.disk_hangs = std::max(loop_.sync_wait(), disk_probe_.wait()) >= limits::sync_hangs_from};
  std::vector<topology::Resynced> reports;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (!holds(partition.owners, options_.self) || !loop_.hosts(partition.id)) continue;
      const Replica& replica = *loop_.replica(partition.id);
      if (keyspace.mode == Mode::cp) {
        if (!loop_.runs(partition.id) || !votes_under_leader(*map_.view(), replica))
          found.behind.push_back(partition.id);
        continue;
      }
      note_if_behind(partition.id, replica, found);
      if (const auto report = resynced(replica)) reports.push_back(*report);
    }
  }
  liveness_.set_own_shortcomings(std::move(found));
  if (reports.empty() || router_.is_stopping() || std::exchange(under_way_.ends_losses, true)) return;
  MARK(env_.recorder, "node.ends_losses");
  change_catalog([reports](const topology::Catalog& catalog) { return topology::end_losses(catalog, reports); },
                 [this](const Result<topology::Catalog>&) { under_way_.ends_losses = false; });
}

topology::Catalog Node::pace_moves(topology::Catalog changed) const {
  const std::set<NodeId> upgraded = peers_.having(wire::Feature::queued_moves);
  const topology::ViewPtr& view = map_.view();
  return topology::pace_moves(*map_.catalog(), std::move(changed), [&](NodeId node) {
    if (!view || view->full.contains(node)) return false;
    return node == options_.self || (upgraded.contains(node) && view->reaches(node));
  });
}

}  // namespace rift::node
