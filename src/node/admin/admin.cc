// Node: requests of administrators. A change of the cluster map is a compare-and-set on the one
// catalog key of `_system`.
#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "kv/health_limits.h"
#include "kv/map_age.h"
#include "node/admin/hearing.h"
#include "node/map/replica_factory.h"
#include "node/node.h"
#include "topology/region_copies.h"
#include "topology/regions.h"
#include "topology/verify.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr int catalog_attempts_max = 64;
constexpr Duration catalog_budget = std::chrono::seconds(5);
constexpr Duration catalog_retry_after = std::chrono::milliseconds(50);
constexpr Duration claim_patience = std::chrono::seconds(10);  // members dial much more often

// Only codes which say that nothing happened: after a change that did take effect, the retry would
// be refused, for example with already_exists.
bool is_worth_retrying(Code code) {
  return code == Code::condition_failed || code == Code::no_leader || code == Code::not_leader ||
         code == Code::wrong_node || code == Code::not_ready || code == Code::overloaded ||
         code == Code::superseded_entry;
}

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

struct Node::CatalogAttempt {
  CatalogChange change;
  Done<topology::Catalog> done;
  int attempts = 0;
  Time deadline{};
};

void Node::identity(Done<NodeIdentity> done) {
  NodeIdentity known = identity_;
  known.is_expelled = peers_.expelled_by() != NodeId();
  done(std::move(known));
}

void Node::catalog(Done<topology::Catalog> done) {
  if (!map_.catalog()) {
    done(fail(Code::not_ready, why_claimed().value_or(
                                   "this node is not part of a cluster yet; bootstrap one with `rift cluster init`")));
    return;
  }
  done(*map_.catalog());
}

void Node::map_age(Done<Duration> done) { done(map_.age()); }

void Node::status(Done<NodeStatus> done) { done(status_of(ShardLoop::Listing::all)); }

NodeStatus Node::status_of(ShardLoop::Listing listing) {
  const bool is_gone = map_.catalog() && is_leaving_or_gone(*map_.catalog(), options_.self);
  NodeStatus status{.identity = identity_,
                    .ready = ready_ && map_.catalog() != nullptr && !router_.is_stopping() && !is_gone,
                    .not_ready_because = {},
                    .epoch = map_.durable_epoch(),
                    .reachable = map_.view() ? map_.view()->reachable : std::vector<NodeId>(),
                    .clock_skew = liveness_.clock_skew(),
                    .replicas = loop_.statuses(listing),
                    .counters = counters_};
  if (!ready_) status.not_ready_because = "starting";
  if (ready_ && !map_.catalog())
    status.not_ready_because = why_claimed().value_or(
        "not bootstrapped: run `rift cluster init` with this node, or add it with `rift members add`");
  if (const NodeId peer = peers_.expelled_by(); peer != NodeId()) {
    status.ready = false;
    status.not_ready_because = why_expelled(peer);
  }
  if (is_gone) {
    status.not_ready_because = fmt::format(
        "this node is leaving the cluster or was removed: stop it once `rift members list` no longer shows {}",
        to_string(options_.self));
  }
  if (router_.is_stopping()) status.not_ready_because = "stopping";
  if (options_.tests_disk) add_sync(disk_probe_.report(), status);
  status.links = liveness_.links(loop_.now().steady);
  for (ReplicaStatus& replica : replicas_.not_running()) status.replicas.push_back(std::move(replica));
  status.disk = env_.storage.space();
  status.latencies = router_.meter().latencies();
  if (const Duration age = map_.age(); age != map_age_unknown) status.map_age = age;
  status.reachable_age = liveness_.reachable_age(loop_.now().steady);
  status.counters.add(router_.counters());
  status.counters.set(NodeCounter::protocol_demanded, peers_.demanded());
  status.counters.add(transactions_.counters());
  const LoopCounters& loop = loop_.counters();
  status.counters.set(NodeCounter::rounds, loop.rounds);
  status.counters.set(NodeCounter::parallel_rounds, loop.parallel_rounds);
  status.counters.set(NodeCounter::shards, env_.shards != nullptr ? env_.shards->count() : 1);
  status.counters.set(NodeCounter::syncs, loop.syncs);
  status.counters.set(NodeCounter::batches, loop.batches);
  status.counters.set(NodeCounter::store_keys, loop.store_keys);
  status.counters.set(NodeCounter::requests, loop.requests);
  status.counters.set(NodeCounter::messages, loop.messages);
  status.counters.set(NodeCounter::messages_dropped, loop.messages_dropped);
  status.counters.set(NodeCounter::open_requests, router_.open_requests());
  status.counters.set(NodeCounter::timers, loop_.timers());
  status.counters.set(NodeCounter::recent_reconnects, peers_.reconnects().recent(loop_.now().steady));
  status.counters.set(NodeCounter::sleeping_replicas, loop_.sleepers());
  status.counters.set(NodeCounter::slow_rounds, loop.slow_rounds);
  status.counters.set(NodeCounter::stopped_replicas, loop.stopped_replicas);
  status.counters.set(NodeCounter::cache_hits, loop_.cache().hits());
  status.counters.set(NodeCounter::cache_misses, loop_.cache().misses());
  status.counters.set(NodeCounter::frames_sent, loop_.outbox().frames_sent());
  status.counters.set(NodeCounter::frames_refused, loop_.outbox().frames_refused());
  if (env_.complete_status) env_.complete_status(status);
  return status;
}

std::optional<std::string> Node::why_claimed() const {
  if (!joins_.claim || loop_.now().steady - joins_.claim->at > claim_patience) return std::nullopt;
  return fmt::format(
      "not bootstrapped, but {0} of cluster {1} expects this node to be member {2}. If its old data is lost, run `rift "
      "members replace {2}`; if it was being added, repeat `rift members add`",
      to_string(joins_.claim->by), to_string(joins_.claim->cluster), to_string(options_.self));
}

void Node::found(topology::Catalog first, Done<void> done) {
  const topology::Member* self = first.member(options_.self);
  if (!ready_) return done(fail(Code::not_ready, "this node is starting"));
  if (self == nullptr)
    return done(fail(Code::invalid, to_string(options_.self) + " is not one of the initial members"));
  if (self->disk != identity_.disk)
    return done(fail(Code::invalid, "the bootstrap record lists this node with a different data directory"));
  if (first.find(topology::system_keyspace_name) == nullptr)
    return done(fail(Code::invalid, "the bootstrap record lacks the keyspace _system"));
  if (const auto sound = topology::verify(first); !sound)
    return done(fail(Code::invalid, "the bootstrap record is invalid: " + sound.error().detail));
  // Compare inside the job: a second call may come before the first one is stored or durable.
  loop_.run([this, first = std::move(first), done = std::move(done)](Turn& turn) {
    const Bytes record = wire::encode(first);
    const auto stored = turn.get(env::Table::meta, wire::node_meta_key("founding"));
    if (!stored) return done(fail(stored.error().code, stored.error().detail));
    const bool has_joined = !*stored && !identity_.cluster.is_zero();
    if (has_joined || (*stored && **stored != record)) {
      return done(
          fail(Code::already_exists, "this node belongs to cluster " + to_string(identity_.cluster) + " already"));
    }
    if (!*stored) {
      if (auto written = write_founding(first, record, turn); !written) return done(std::move(written));
    }
    loop_.when_durable([this, first, done] {
      adopt(first);
      done({});
    });
  });
}

// Writes the identity, the founding record and the bootstrap records of `_system` in one batch: a
// crash leaves all of them or none. An invalid founding record leaves none either.
Result<void> Node::write_founding(const topology::Catalog& first, const Bytes& record, Turn& turn) {
  const topology::Keyspace& system = *first.find(topology::system_keyspace_name);
  if (system.partitions.size() != 1) return fail(Code::invalid, "the keyspace _system must have exactly one partition");
  TRY(bootstrap(replicas_.seed(system, system.partitions.front()), &first, turn));
  identity_.cluster = first.cluster;
  env::WriteBatch identity;
  put_identity(identity_, identity);
  turn.put(env::Table::meta, identity.at(0).key, identity.value_at(0));
  turn.put(env::Table::meta, wire::node_meta_key("founding"), record);
  LOG_INFO(env_.log, "node.founded", "cluster={} members={}", to_string(first.cluster), first.members.size());
  return {};
}

void Node::change_users(topology::UserChange change, Done<topology::Catalog> done) {
  change_catalog([change](const topology::Catalog& catalog) { return topology::change_users(catalog, change); },
                 once_heard(std::move(done)));
}

void Node::change_catalog(CatalogChange change, Done<topology::Catalog> done) {
  if (const NodeId peer = peers_.expelled_by(); peer != NodeId())
    return done(fail(Code::not_ready, why_expelled(peer)));
  try_change(std::make_shared<CatalogAttempt>(CatalogAttempt{.change = std::move(change),
                                                             .done = std::move(done),
                                                             .attempts = 0,
                                                             .deadline = loop_.now().steady + catalog_budget}));
}

// A member of an earlier release would refuse the whole map, and never hear of a change again.
Result<topology::Catalog> Node::readable_by_all(Result<topology::Catalog> changed) const {
  if (!changed) return changed;
  // Without that list, a lost owner counts in every region.
  if (!peers_.demands(wire::Feature::resync_reports) && !topology::names_lost_owners(*map_.catalog()))
    topology::omit_lost_owners(*changed);
  if (topology::names_region_copies(*changed) && !topology::names_region_copies(*map_.catalog()) &&
      !peers_.demands(wire::Feature::region_copies))
    return fail(Code::not_ready, "replicas per region need the current release on all nodes; upgrade and start them");
  if (topology::names_regions(*changed) && !topology::names_regions(*map_.catalog())) {
    if (const auto older = peers_.lacking(wire::Feature::regions, *changed); !older.empty())
      return fail(Code::invalid, names_of(older) + " must be upgraded first: earlier releases do not support regions");
    if (const auto unheard = peers_.unheard(*map_.catalog()); !unheard.empty())
      return fail(Code::not_ready,
                  names_of(unheard) + " must be started first: regions need the current release on every node");
  }
  if (topology::names_users_or_restores(*changed) && !topology::names_users_or_restores(*map_.catalog())) {
    if (const auto older = peers_.lacking(wire::Feature::users, *changed); !older.empty())
      return fail(Code::invalid,
                  names_of(older) + " must be upgraded first: earlier releases do not support users or restores");
  }
  if (!topology::names_merges_or_moves(*changed) || topology::names_merges_or_moves(*map_.catalog())) return changed;
  const std::vector<NodeId> older = peers_.lacking(wire::Feature::merges, *changed);
  if (older.empty()) return changed;
  return fail(Code::invalid, fmt::format("{} must be upgraded first: earlier releases do not support merge policies "
                                         "other than lww, Redis databases, or moving ap partitions",
                                         names_of(older)));
}

void Node::try_change(std::shared_ptr<CatalogAttempt> attempt) {
  if (!map_.catalog()) {
    attempt->done(
        fail(Code::not_ready, "this node is not part of a cluster yet; bootstrap one with `rift cluster init`"));
    return;
  }
  if (map_.revision() == 0) {  // `_system` has not applied its first entry here yet
    retry_change(attempt, Error{Code::not_ready, "this node has not applied the cluster map yet"});
    return;
  }
  auto changed = readable_by_all(attempt->change(*map_.catalog()));
  if (changed) changed = pace_moves(std::move(*changed));
  if (!changed || changed->epoch == map_.catalog()->epoch) return confirm(std::move(attempt), std::move(changed));
  Request request;
  request.keyspace = topology::system_keyspace_name;
  // Not the level of the keyspace: at ALL, a voter that is down would block every change.
  request.level = Level::majority;
  request.verb = Verb::cas;
  request.key = Bytes(topology::catalog_key);
  request.value = wire::encode(*changed);
  request.condition = Condition{.kind = Condition::Kind::version, .version = map_.revision(), .value = {}};
  // At least 1: a budget of 0 would mean the default.
  request.budget = std::max(attempt->deadline - loop_.now().steady, Duration(1));
  router_.route(ResponseCallback([this, attempt, changed = std::move(*changed)](Response response) {
                  if (response.code == Code::ok) {
                    attempt->done(changed);
                    return;
                  }
                  const std::string_view what = response.outcome == Outcome::unknown
                                                    ? "the cluster map may or may not have been changed"
                                                    : "the cluster map was not changed";
                  Error error{response.code, fmt::format("{}: {}", what, response.why)};
                  if (is_worth_retrying(response.code)) {
                    retry_change(attempt, std::move(error));
                  } else {
                    attempt->done(Failed(std::move(error)));
                  }
                }),
                std::move(request));
  loop_.schedule_round();
}

// Answers an attempt that changes nothing, because it was refused or because the map already is as
// wanted. This node judged that by the map that it has applied, which another node may have
// changed since. So the answer stands only if `_system` has no newer map. A refusal also stands if
// nobody can tell.
void Node::confirm(std::shared_ptr<CatalogAttempt> attempt, Result<topology::Catalog> answer) {
  Request request;
  request.keyspace = topology::system_keyspace_name;
  request.verb = Verb::get;
  request.key = Bytes(topology::catalog_key);
  request.level = Level::majority;
  request.budget = std::max(attempt->deadline - loop_.now().steady, Duration(1));
  const auto answered = [this, attempt = std::move(attempt), answer = std::move(answer),
                         seen = map_.revision()](const Response& response) {
    const bool is_read = response.code == Code::ok;
    const bool is_old = is_read && response.version.modify_revision.value() > seen;
    if (!is_old && (is_read || !answer)) return attempt->done(answer);
    if (!answer) return retry_change(attempt, answer.error());
    if (is_old) return retry_change(attempt, Error{Code::not_ready, "this node's cluster map is out of date"});
    // The read changed nothing, so the error must not leave the outcome open.
    Error error{took_no_effect(response.code) ? response.code : Code::no_leader,
                "the requested change is already in this node's cluster map, but no quorum confirmed that the map is "
                "current: " +
                    response.why};
    if (is_worth_retrying(error.code)) return retry_change(attempt, std::move(error));
    attempt->done(Failed(std::move(error)));
  };
  router_.route(ResponseCallback(answered), std::move(request));
  loop_.schedule_round();
}

void Node::retry_change(std::shared_ptr<CatalogAttempt> attempt, Error error) {
  const Time again = loop_.now().steady + catalog_retry_after;
  if (++attempt->attempts >= catalog_attempts_max || again >= attempt->deadline) {
    attempt->done(Failed(std::move(error)));
    return;
  }
  loop_.call_at(again, [this, attempt = std::move(attempt)] { try_change(attempt); });
}

// Delays the answer until every member in reach has heard of the change, or until time is up. The
// administrator may ask any of them next, and that node should know of the change. While no member
// has stored the map, no survey finds it. So that wait may take all of news_budget.
Node::Done<topology::Catalog> Node::once_heard(Done<topology::Catalog> done) {
  const Time last = loop_.now().steady + news_budget;  // the administrator does not wait longer
  return [this, last, done = std::move(done)](Result<topology::Catalog> changed) {
    if (!changed) return done(std::move(changed));
    await_hearers(std::make_shared<const topology::Catalog>(std::move(*changed)), done,
                  std::min(loop_.now().steady + hearing_patience, last), last);
  };
}

void Node::await_hearers(std::shared_ptr<const topology::Catalog> map, Done<topology::Catalog> done, Time all_until,
                         Time any_until) {
  const bool is_stored = std::ranges::any_of(map->members, [&](const auto& member) {
    return member.second.state != topology::MemberState::lost && !map_.lacks(member.first, *map);
  });
  const Time now = loop_.now().steady;
  if (map_.reachable_without(*map).empty() || now >= (is_stored ? all_until : any_until)) return done(*map);
  loop_.call_at(now + hearing_poll_interval, [this, map = std::move(map), done = std::move(done), all_until,
                                              any_until] { await_hearers(map, done, all_until, any_until); });
}

}  // namespace rift::node
