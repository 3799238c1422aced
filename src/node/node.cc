#include "node/node.h"

#include <optional>
#include <utility>

#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {

Node::Node(Options options, Env env, const StartState& start)
    : options_(std::move(options)),
      env_(std::move(env)),
      loop_(env_, options_, *this),
      map_(env_, options_, loop_),
      router_(env_, options_, loop_, map_),
      fan_out_(router_, map_),
      transactions_(router_, loop_, map_),
      roster_(context(), start.starts),
      replicas_(context(), start),
      joiner_(context(), {roster_, replicas_.host()}, start.identity),
      editor_(context(), roster_.peers()),
      upkeep_(context(), editor_),
      drops_(context(), roster_.peers(), editor_),
      addresses_(context(), roster_, editor_),
      recoverer_(context(), editor_, replicas_),
      pinger_(context(), {roster_.peers(), replicas_.host().stamper(), [this] { publish_view(); }}, start),
      lifecycle_(context(), {joiner_.identity(), roster_.peers(), transactions_, replicas_.host().stamper()}),
      links_(context(), {roster_, joiner_, replicas_.host(), [this] { report_protocol(); }},
             {pinger_, addresses_, recoverer_, lifecycle_}),
      inspector_(context(), {replicas_.host(), transactions_}, start.identity.incarnation),
      status_(context(), {lifecycle_, joiner_, roster_.peers(), pinger_.liveness(), replicas_.host()}) {
  map_.set_listener([this](bool is_first) { on_map(is_first); });
}

Result<std::unique_ptr<Node>> Node::create(Options options, Env env) {
  Rng rng(env.seed);
  env::WriteBatch batch;
  StartState start = TRY(load_identity(env.storage, options.self, rng, batch));
  start.identity.region = options.region;
  TRY(env.storage.apply(batch));
  std::unique_ptr<Node> node(new Node(std::move(options), std::move(env), start));
  TRY(node->load());
  return node;
}

// After a crash of the process alone, the store may hold batches that were never synced. They must
// be durable before the first message and the first Turn of a replica: otherwise a power loss
// could undo what others have learned from them. The same holds for the number of this start.
Result<void> Node::load() {
  TRY(roster_.peers().load(env_.storage));
  std::optional<topology::Catalog> known = TRY(map_.load(joiner_.identity().cluster));
  roster_.introduce(joiner_.identity());
  env_.storage.sync([this, known = std::move(known)]() mutable {
    if (known) map_.set_durable(known->epoch);
    start();
    if (known) map_.offer(std::move(*known));  // dials, so the network must have started
  });
  return {};
}

void Node::start() {
  lifecycle_.start();
  env_.network.start(links_);
  const NodeIdentity& identity = joiner_.identity();
  LOG_INFO(env_.log, "node.started", "{} disk={} start={:x} incarnation={:x} unclean={}", to_string(options_.self),
           to_string(identity.disk), roster_.this_start(), identity.incarnation, replicas_.host().had_unclean_stop());
  tick();
}

void Node::tick() {
  const Now now = loop_.now();
  router_.note_awake(now.steady);
  map_.note_leader(now.steady);
  pinger_.ping(now, addresses_.own_report());
  status_.disk_probe().tick();
  replicas_.remove_released();
  upkeep_.tick();
  pinger_.note_shortcomings(status_.disk_probe().wait());
  if (!router_.is_stopping()) transactions_.tick();
  map_.pull();
  loop_.schedule_round();
  loop_.call_at(pinger_.liveness().next_ping(), [this] { tick(); });
}

void Node::on_map(bool is_first) {
  loop_.run([this](Turn& turn) {  // in the next round
    map_.limit_forgotten(turn);
    replicas_.remove_dropped(turn);
    recoverer_.follow_map(turn);
    replicas_.start_missing(turn);
  });
  // The last run of this process may have ended before it had deleted all losses of dropped
  // partitions.
  if (is_first) replicas_.forget_dropped_losses();
  if (map_.catalog()->member(options_.self) == nullptr)
    LOG_WARN(env_.log, "node.no_member", "this node is no longer in the cluster map");
  pinger_.follow_map();
  roster_.introduce(joiner_.identity());
  roster_.follow_map();
  publish_view();
}

void Node::publish_view() {
  if (!map_.catalog()) return;
  topology::View view = pinger_.liveness().view(map_.catalog());
  view.protocol = roster_.peers().demanded();
  if (map_.set_view(std::move(view))) loop_.observe(map_.view());
  report_protocol();
}

// Tells the parts and the owner which features all members have.
void Node::report_protocol() {
  if (!map_.catalog()) return;
  Peers& peers = roster_.peers();
  if (peers.raise_demand(*map_.catalog())) {
    roster_.introduce(joiner_.identity());
    loop_.run([&peers](Turn& turn) {
      turn.put(env::Table::meta, wire::node_meta_key(Peers::demand_name), wire::encode_u64(peers.demanded()));
    });
    return publish_view();
  }
  router_.set_demanded(peers.demanded());
  if (!env_.on_map) return;
  std::vector<NodeId> older = peers.lacking(wire::Feature::redis, *map_.catalog());
  // A member that has not connected may be older too, unless the map is one that it would refuse.
  if (!peers.demands(wire::Feature::bulk) && !topology::names_merges_or_moves(*map_.catalog())) {
    for (const NodeId node : peers.unheard(*map_.catalog())) older.push_back(node);
  }
  env_.on_map(map_.catalog(), std::move(older), peers.demands(wire::Feature::bulk));
}

void Node::on_flush() {
  transactions_.deliver();
  router_.flush();
}

NodeCounters Node::counters() const {
  NodeCounters all = links_.counters();
  all.add(map_.counters());
  all.add(router_.counters());
  all.add(transactions_.counters());
  all.add(replicas_.counters());
  all.add(recoverer_.counters());
  return all;
}

void Node::check_invariants() const {
  map_.check_invariants();
  router_.check_invariants();
  fan_out_.check_invariants();
  roster_.check_invariants();
  replicas_.check_invariants();
  joiner_.check_invariants();
  editor_.check_invariants();
  upkeep_.check_invariants();
  drops_.check_invariants();
  addresses_.check_invariants();
  recoverer_.check_invariants();
  pinger_.check_invariants();
  lifecycle_.check_invariants();
  inspector_.check_invariants();
}

void Node::advertise(std::string client_address, std::string peer_address) {
  addresses_.advertise(std::move(client_address), std::move(peer_address));
}

void Node::identity(Done<NodeIdentity> done) {
  NodeIdentity known = joiner_.identity();
  known.is_expelled = roster_.peers().expelled_by() != NodeId();
  done(std::move(known));
}

void Node::status(Done<NodeStatus> done) { done(status_.report(ShardLoop::Listing::all, counters())); }

void Node::catalog(Done<topology::Catalog> done) {
  if (map_.catalog()) return done(*map_.catalog());
  const char* const advice = "this node is not part of a cluster yet; bootstrap one with `rift cluster init`";
  done(fail(Code::not_ready, joiner_.why_claimed().value_or(advice)));
}

void Node::map_age(Done<Duration> done) { done(map_.age()); }

void Node::found(topology::Catalog first, Done<void> done) {
  if (!ready()) return done(fail(Code::not_ready, "this node is starting"));
  joiner_.found(std::move(first), std::move(done));
}

void Node::join(topology::Catalog catalog, Done<void> done) {
  if (!ready()) return done(fail(Code::not_ready, "this node is starting"));
  joiner_.join(std::move(catalog), std::move(done));
}

void Node::create_keyspace(topology::KeyspaceSpec spec, Done<topology::Catalog> done) {
  const auto apply = [this, spec = std::move(spec)](const topology::Catalog& map) {
    topology::KeyspaceSpec adjusted = spec;
    adjusted.has_older_members = !roster_.peers().lacking(wire::Feature::eras, map).empty();
    return topology::create_keyspace(map, adjusted);
  };
  editor_.edit_until_heard(apply, std::move(done));
}

void Node::drop_keyspace(std::string name, Done<topology::Catalog> done) {
  drops_.drop(std::move(name), std::move(done));
}

void Node::alter_keyspace(topology::KeyspaceAlteration spec, Done<topology::Catalog> done) {
  const auto apply = [spec = std::move(spec)](const topology::Catalog& map) {
    return topology::alter_keyspace(map, spec);
  };
  editor_.edit_until_heard(apply, std::move(done));
}

void Node::change_members(topology::MemberChange change, Done<topology::Catalog> done) {
  const auto apply = [change = std::move(change)](const topology::Catalog& map) {
    return topology::change_members(map, change);
  };
  editor_.edit_until_heard(apply, std::move(done));
}

void Node::change_users(topology::UserChange change, Done<topology::Catalog> done) {
  const auto apply = [change = std::move(change)](const topology::Catalog& map) {
    return topology::change_users(map, change);
  };
  editor_.edit_until_heard(apply, std::move(done));
}

void Node::transfer(PartitionId partition, NodeId to, Done<void> done) {
  replicas_.transfer(partition, to, std::move(done));
}

void Node::recover(topology::AcceptedLoss loss, Done<topology::Catalog> done) {
  recoverer_.recover(std::move(loss), std::move(done));
}

void Node::inspect(std::string keyspace, std::string cursor, std::uint32_t keys_max, Done<InspectPage> done) {
  done(inspector_.inspect(keyspace, cursor, keys_max));
}

void Node::inspect_key(std::string keyspace, Bytes key, Done<KeyView> done) {
  done(inspector_.inspect_key(keyspace, key));
}

void Node::conflicts(std::string keyspace, std::string cursor, std::uint32_t losses_max, Done<LossPage> done) {
  done(inspector_.conflicts(keyspace, cursor, losses_max));
}

void Node::dump(DumpRequest request, Done<DumpPage> done) { done(inspector_.dump(request)); }

void Node::reclaim(bool starts, Done<env::Reclaiming> done) {
  if (starts) env_.storage.reclaim();
  done(env_.storage.reclaiming());
}

}  // namespace rift::node
