#include "node/routing/router.h"

#include <fmt/format.h>

#include "base/limits.h"
#include "base/node_list.h"
#include "kv/bulk.h"
#include "kv/map_age.h"
#include "kv/request_id.h"
#include "node/map/replica_factory.h"
#include "node/routing/placement.h"
#include "node/txn/split_txn.h"
#include "topology/regions.h"
#include "wire/protocol.h"

namespace rift::node {
namespace {

constexpr std::string_view not_founded = "this node is not part of a cluster yet";
constexpr std::string_view found_hint = "bootstrap a cluster with `rift cluster init`";
// After the process has stood still, requests from before may arrive for this long.
constexpr Duration old_requests_come_for = std::chrono::seconds(1);

Teaching teaching_of(const topology::Keyspace& keyspace) {
  return {.sloppy = keyspace.sloppy,
          .wall_clock = keyspace.wall_clock,
          .no_durability = keyspace.durability == topology::Durability::none,
          .grace = keyspace.grace};
}

// Clients and a restore never write at the same time, so no old value replaces a newer one.
Response refuse_for_restore(const Request& request, const topology::Keyspace& keyspace) {
  if (request.restores)
    return refuse(request.id, Code::invalid,
                  keyspace.name + " accepts no more data from a backup, because its restore has already ended");
  return refuse(request.id, Code::not_ready, keyspace.name + " is being restored from a backup",
                "wait for `rift backup restore`; if that was interrupted, run it again");
}

// The state machine checks the content of a message of two-phase commit.
Result<void> validate_from(const Origin& origin, const Request& request) {
  if (request.verb != Verb::two_phase || std::holds_alternative<FromSink>(origin)) return validate(request);
  const wire::Command command{request.verb,      request.key, request.value,
                              request.condition, request.op,  request.operands};
  if (wire::encoded_size(command) < limits::entry_bytes_max && request.budget == budget_of(request)) return {};
  return fail(Code::invalid, "the message of a transaction is malformed");
}

}  // namespace

std::string why_expelled(NodeId peer) {
  return fmt::format(
      "this node was expelled: it was removed, replaced or declared lost, or its data directory is an old copy; "
      "stop it, and see `node.peer_refused` in the log of {}",
      to_string(peer));
}

Router::Router(Env& env, const Options& options, ShardLoop& loop, const MapFollower& map)
    : env_(env),
      options_(options),
      loop_(loop),
      map_(map),
      requests_(static_cast<std::uint32_t>(loop.random().next() | 1)) {}

void Router::detach(SinkId id) {
  for (const RequestId request : requests_.of_sink(id)) give_up(request);
  sinks_.erase(id);
}

// Nobody waits for the answer any more.
void Router::give_up(RequestId request) {
  const OpenRequest* open = requests_.find(request);
  if (open->forwarded_to == NodeId()) loop_.cancel(open->partition, request);
  requests_.drop(request);
  meter_.take_trace(request);
}

void Router::submit(SinkId id, std::vector<Request> requests) {
  for (Request& request : requests) {
    if (is_write(request.verb) && request.keyspace.starts_with('_')) {
      requests_.answer(id, refuse(request.id, Code::invalid, request.keyspace + " is read-only for clients",
                                  "use `rift keyspace create` or `drop`"));
      continue;
    }
    request.forwarded = false;
    route(FromSink{id}, std::move(request));
  }
  loop_.schedule_round();
}

void Router::cancel(SinkId id, const std::vector<RequestId>& requests) {
  for (const RequestId request : requests) {
    while (const auto open = requests_.by_origin(id, request)) give_up(*open);
  }
}

void Router::answer(SinkId id, Response response) {
  requests_.answer(id, std::move(response));
  loop_.schedule_round();
}

Result<const topology::Keyspace*> Router::find_keyspace(const Request& request) const {
  const bool ends_own_txn = request.verb == Verb::two_phase && !request.forwarded;
  if (is_stopping() && !ends_own_txn) return fail(Code::not_ready, "this node is stopping");
  if (stage_ == Stage::starting) return fail(Code::not_ready, "this node is starting");
  if (!map_.catalog()) return fail(Code::not_ready, std::string(not_founded));
  const topology::Keyspace* keyspace = map_.catalog()->find(request.keyspace);
  if (keyspace != nullptr) return keyspace;
  if (request.epoch > map_.catalog()->epoch) {
    return fail(Code::wrong_node, fmt::format("this node has cluster map version {}, but the request has version {}",
                                              map_.catalog()->epoch.value(), request.epoch.value()));
  }
  // refuse_unplaced() expects the name alone.
  return fail(Code::unknown_keyspace, request.keyspace.substr(0, limits::keyspace_name_bytes_max));
}

Response Router::refuse_unplaced(const Request& request, const Error& error) const {
  Response refusal =
      refuse(request.id, error.code, error.detail, error.detail == not_founded ? std::string(found_hint) : "");
  if (error.code == Code::unknown_keyspace) {
    refusal = refuse_unknown_keyspace(request.id, error.detail, map_.age());
    refusal.receipt.epoch = map_.catalog()->epoch;
  }
  // After a forward, the client must avoid this node, not the one that forwarded the request.
  refusal.receipt.served_by = options_.self;
  return refusal;
}

void Router::note_awake(Time now) {
  if (has_stood_still(now)) reads_old_until_ = now + old_requests_come_for;
  last_awake_ = now;
}

bool Router::has_stood_still(Time now) const {
  return last_awake_ != Time::max() && now - last_awake_ > limits::request_budget_max;
}

// A client's first write to a partition opens its dedup window. A copy of that write may have been
// sent before this process was stopped, and be read after it continues, when the window has
// expired. It would open another window and be carried out a second time.
bool Router::may_be_old(const Request& request) const {
  if (!request.op || !request.op->first) return false;
  const Time now = loop_.now().steady;
  return now < reads_old_until_ || has_stood_still(now);
}

void Router::route(Origin origin, Request request) {
  if (const auto valid = validate_from(origin, request); !valid) {
    requests_.answer(origin, refuse(request.id, valid.error().code, valid.error().detail));
    return;
  }
  if (may_be_old(request)) {
    MARK(env_.recorder, "node.old_first_write_refused");
    requests_.answer(
        origin,
        refuse(request.id, Code::not_ready,
               "this node was paused for more than a minute, so the request may be too old to apply safely", "retry"));
    return;
  }
  if (expelled_by_ != NodeId() && std::holds_alternative<FromSink>(origin))
    return requests_.answer(origin, refuse_unplaced(request, {Code::not_ready, why_expelled(expelled_by_)}));
  const auto found = find_keyspace(request);
  if (!found) return requests_.answer(origin, refuse_unplaced(request, found.error()));
  const topology::Keyspace& keyspace = **found;
  if (request.restores != keyspace.is_restoring && std::holds_alternative<FromSink>(origin))
    return requests_.answer(origin, refuse_for_restore(request, keyspace));
  if (!has_feature(demanded_, wire::Feature::bulk) && !request.forwarded && request.verb != Verb::two_phase &&
      needs_bulk_protocol(request))
    return requests_.answer(origin,
                            refuse(request.id, Code::not_ready,
                                   "large collections and TTLs above 366 days need the current release on all nodes",
                                   "upgrade and start every node"));
  if (!demands(wire::Feature::number_conditions) && !request.forwarded && request.verb != Verb::two_phase &&
      compares_numbers(request))
    return requests_.answer(
        origin, refuse(request.id, Code::not_ready, "conditions on numbers need the current release on all nodes",
                       "upgrade and start every node"));
  const auto placed = partition_of(keyspace, request);
  // The client, or the forwarding node, has placed the key by its own map. If this map disagrees,
  // the keyspace was dropped and created again, and one of the two maps is old. A client that
  // names no partition is served by the keyspace's name. If the client itself made a mistake, the
  // refusal below gives the reason.
  const bool is_named = request.partition != PartitionId();
  const bool is_elsewhere = placed ? (*placed)->id != request.partition : request.forwarded;
  if (is_named && is_elsewhere) {
    MARK(env_.recorder, "node.another_partition_named");
    Response refusal =
        refuse(request.id, Code::wrong_node, "this node's cluster map assigns the key to a different partition");
    refusal.receipt.served_by = options_.self;
    return requests_.answer(origin, std::move(refusal));
  }
  if (!placed) return requests_.answer(origin, refuse(request.id, placed.error().code, placed.error().detail));
  const topology::Partition& partition = **placed;
  request.partition = partition.id;
  const auto level = level_of(*map_.catalog(), keyspace, request);
  if (!level) return requests_.answer(origin, refuse(request.id, level.error().code, level.error().detail));
  request.level = *level;
  if (request.budget == Duration::zero()) request.budget = limits::request_budget_default;

  if (requests_.size() >= open_requests_max) {
    counters_.add(NodeCounter::refused_overloaded);
    requests_.answer(origin, refuse(request.id, Code::overloaded,
                                    fmt::format("too many pending requests on this node ({})", requests_.size()),
                                    "slow down, or spread the load over more nodes"));
    return;
  }
  if (keyspace.mode == Mode::ap && keyspace.merge != topology::Merge::counter && request.op &&
      is_of_request_id(*request.op))
    return requests_.answer(origin, refuse_request_id(request.id, keyspace.name));
  if (needs_two_phases(request, keyspace)) return coordinate(std::move(origin), std::move(request), keyspace);
  // A forwarded watch is answered when something has happened, or with its next progress report.
  if (request.verb == Verb::watch) request.budget = std::max(request.budget, limits::request_budget_default);
  // A fallback replica serves only if no owner can be reached, which forward() finds out.
  const bool is_here =
      loop_.hosts(partition.id) && (keyspace.mode == Mode::cp || holds(partition.owners, options_.self));
  if (!is_here) return forward(std::move(origin), std::move(request), keyspace, partition);
  serve(std::move(origin), std::move(request), keyspace);
}

RequestId Router::open_request(Origin origin, Request& request, const topology::Keyspace& keyspace, bool may_forward) {
  const Time now = loop_.now().steady;
  const RequestId id =
      requests_.open(std::move(origin), request, now + request.budget, may_forward, teaching_of(keyspace),
                     {.kind = {.verb = request.verb, .mode = keyspace.mode, .level = request.level},
                      .partition = request.partition,
                      .at = now});
  if (request.tracing && request.verb != Verb::watch) meter_.begin_trace(id, *request.tracing, now);
  return id;
}

void Router::finish(Response response) {
  const OpenRequest* open = requests_.find(response.id);
  if (open != nullptr && std::holds_alternative<FromSink>(open->origin))
    meter_.end(open->arrival, response, loop_.now().steady);
  requests_.finish(std::move(response));
}

void Router::serve(Origin origin, Request request, const topology::Keyspace& keyspace) {
  // An ap replica asks the others by itself, except for a scan, or a write that it may not stamp.
  const bool may_be_unable = request.verb == Verb::scan || !map_.view()->is_clock_checked;
  const bool may_forward =
      !request.forwarded && (keyspace.mode == Mode::cp ? request.verb != Verb::watch : may_be_unable);
  open_request(std::move(origin), request, keyspace, may_forward);
  if (keyspace.mode == Mode::cp && leader_wait_.is_active() &&
      leader_wait_.must_wait(request, local_leader(request.partition), loop_.now().steady))
    return wait_for_leader(std::move(request));
  submit_here(std::move(request));
}

// A replica that has stopped refuses by itself, so nothing waits for its leader.
NodeId Router::local_leader(PartitionId partition) const {
  return loop_.runs(partition) ? leader_known_to(*loop_.replica(partition)) : options_.self;
}

void Router::wait_for_leader(Request request) {
  MARK(env_.recorder, "node.request_waits_for_leader");
  if (meter_.takes_notes()) on_note({request.id, options_.self, "waits for a leader"});
  const NodeId leader = local_leader(request.partition);
  if (const auto until = leader_wait_.add(std::move(request), leader))
    loop_.call_at(*until, [this] { loop_.schedule_round(); });
}

void Router::end_leader_waits() {
  const Time now = loop_.now().steady;
  const auto leader_of = [this](PartitionId id) { return local_leader(id); };
  for (Request& request : leader_wait_.take_ready(leader_of, is_stopping() ? Time::max() : now)) {
    const OpenRequest* open = requests_.find(request.id);
    if (open == nullptr) continue;  // it was cancelled, or its replica was removed
    if (is_stopping()) {
      finish(refuse(request.id, Code::not_ready, "this node is stopping"));
      continue;
    }
    if (open->deadline <= now) {  // this process has stood still
      finish(refuse(request.id, Code::no_leader, "the request ran out of time while it waited for a leader"));
      continue;
    }
    request.budget = open->deadline - now;
    submit_here(std::move(request));
    loop_.schedule_round();
  }
}

void Router::submit_here(Request request) {
  const RequestId id = request.id;
  if (!loop_.submit(std::move(request))) {
    counters_.add(NodeCounter::refused_overloaded);
    finish(refuse(id, Code::overloaded,
                  fmt::format("too many queued requests on this node ({})", limits::shard_inbox_requests_max),
                  "slow down, or spread the load over more nodes"));
  }
}

void Router::coordinate(Origin origin, Request request, const topology::Keyspace& keyspace) {
  if (!has_feature(demanded_, wire::Feature::two_phase)) {
    return requests_.answer(origin, refuse(request.id, Code::not_ready,
                                           "transactions across partitions need the current release on all nodes",
                                           "upgrade and start every node"));
  }
  open_request(std::move(origin), request, keyspace, false);
  coordinate_(std::move(request), keyspace);
}

void Router::on_reply(Response response, bool last) {
  OpenRequest* open = requests_.find(response.id);
  if (open == nullptr) return;
  if (!last && std::holds_alternative<FromPeer>(open->origin)) {
    if (!ends_forwarded_watch(*open, response)) return;
    last = true;
  }
  if (open->forwarded_to == NodeId() && forward_to_leader(*open, response)) return;
  if (open->forwarded_to != NodeId() && meter_.takes_notes()) on_note({response.id, open->forwarded_to, "responded"});
  if (forward_to_next_owner(*open, response)) return;
  note_leader(*open, response);
  if (forward_again(*open, response)) return;
  if (response.receipt.served_by == NodeId())
    response.receipt.served_by = open->forwarded_to != NodeId() ? open->forwarded_to : options_.self;
  if (open->forwarded_to == NodeId()) response.receipt.teaching = open->teaching;
  name_map(response.receipt);
  if (map_.catalog()) {
    // A forwarded reply keeps the age that the serving node has reported.
    if (open->forwarded_to == NodeId()) response.receipt.map_age = map_.age();
    if (topology::has_regions(*map_.catalog()))
      response.receipt.region = topology::region_of(*map_.catalog(), response.receipt.served_by);
  }
  if (last) {
    finish(std::move(response));
  } else {
    requests_.pass_on(std::move(response));
  }
}

void Router::on_removed(PartitionId partition, Code code, const std::string& why) {
  for (const RequestId id : requests_.of_partition(partition)) {
    const OpenRequest* open = requests_.find(id);
    finish(refuse(id, is_write(open->verb) ? Code::leadership_lost : code, why));
  }
}

void Router::on_stopped(PartitionId partition, const std::string& reason) {
  for (const RequestId id : requests_.of_partition(partition)) {
    const OpenRequest* open = requests_.find(id);
    Response response = refuse(id, Code::corruption, "the replica has stopped: " + reason, "use another node");
    if (!is_write(open->verb)) response.outcome = Outcome::not_done;
    finish(std::move(response));
  }
}

// This node's own refusals must name its map too. A client with an older map may know only former
// owners, and would give up on them.
void Router::name_map(Receipt& receipt) const {
  if (receipt.epoch != MapEpoch() || !map_.catalog()) return;
  receipt.epoch = map_.catalog()->epoch;
  receipt.map_age = map_.age();
}

void Router::flush() {
  if (leader_wait_.is_active()) end_leader_waits();
  for (auto& [peer, response] : requests_.take_peer_replies()) answer_peer(peer, std::move(response));
  fail_unsent_forwards(loop_.outbox().flush(map_.durable_epoch(), is_stopping() ? Time::max() : loop_.now().steady));
  for (auto& [sink, responses] : requests_.take_sink_replies()) {
    for (Response& response : responses) name_map(response.receipt);
    if (const auto it = sinks_.find(sink); it != sinks_.end()) it->second->deliver(std::move(responses));
  }
}

}  // namespace rift::node
