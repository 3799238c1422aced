#include "caller/caller.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/node_list.h"
#include "base/slow_line.h"
#include "kv/request_id.h"
#include "topology/owners.h"
#include "topology/region_copies.h"

namespace rift::caller {
namespace {

constexpr Duration map_retry = std::chrono::milliseconds(100);
// With less, an operation would be due again at once, and tick() would never end.
constexpr Duration attempt_timeout_min = std::chrono::milliseconds(1);
// A refusal that took longer had waited for something.
constexpr Duration refusal_time_max = std::chrono::milliseconds(250);
// If a node is in doubt, a request up to this size, with its expected answer, is repeated without
// waiting for a busy line. At slow_line_bytes_per_second, the copy costs two seconds at most.
constexpr std::size_t cheap_copy_bytes_max = 256 * limits::kibi;
// See holds_up_session(). It also limits how fast an overloaded partition gets new dedup windows.
constexpr Duration session_patience = std::chrono::milliseconds(250);

Call to_call(Operation operation) {
  Request request;
  request.keyspace = std::move(operation.keyspace);
  request.verb = operation.verb;
  request.level = operation.level;
  request.key = std::move(operation.key);
  request.value = std::move(operation.value);
  request.condition = std::move(operation.condition);
  request.operands = std::move(operation.operands);
  request.partition = operation.partition;
  request.token = operation.token;
  request.seen = operation.seen;
  request.mints_token = operation.mints_token;
  request.write_back = operation.write_back;
  request.op = operation.about;
  request.max_staleness = operation.max_staleness;
  request.restores = operation.restores;
  request.tracing = std::move(operation.tracing);
  return {.request = std::move(request), .read_own = operation.read_own};
}

// Such a write needs no session.
bool has_request_id(const Request& request) { return request.op && is_of_request_id(*request.op); }

// Of the ap keyspaces, only those of counters take a request id: see assign_partition().
Nature nature_of(const Request& request, Mode mode, bool deduplicate) {
  if (!is_write(request.verb)) return Nature::read;
  if (request.verb == Verb::resolve) return Nature::resolve;
  if (mode == Mode::cp) return deduplicate ? Nature::deduplicated : Nature::plain;
  return request.verb == Verb::increment && has_request_id(request) ? Nature::counted : Nature::plain;
}

// The level at which a node with the same map serves the request.
Level level_in_effect(const Request& request, const topology::Keyspace& keyspace) {
  if (request.max_staleness > Duration::zero()) return Level::majority;
  if (request.level != Level::unspecified) return request.level;
  if (request.verb == Verb::scan && keyspace.mode == Mode::ap) return Level::one;
  return is_write(request.verb) ? keyspace.write : keyspace.read;
}

// Keeps the operation id and the key, and drops what the write would do.
void turn_into_resolve(Request& request) {
  request.verb = Verb::resolve;
  request.level = Level::majority;  // can tell, whatever the level of the write
  request.value = {};
  request.condition = {};
  request.operands.reset();
}

// Finds the partition by the key. Operations on a range or on the history must name it, unless
// there is only one; a resolve may name it. Returns null if there is no such partition.
const topology::Partition* partition_of(const Request& request, const topology::Keyspace& keyspace) {
  const bool is_resolve_by_partition =
      request.verb == Verb::resolve && (request.partition != PartitionId() || request.key.empty());
  // A restore must not write into a later keyspace of the same name.
  const bool is_pinned = request.restores && request.partition != PartitionId();
  const bool is_named = request.verb == Verb::scan || request.verb == Verb::del_range ||
                        request.verb == Verb::compact || request.verb == Verb::watch || is_resolve_by_partition ||
                        is_pinned;
  if (keyspace.partitions.empty()) return nullptr;
  if (!is_named) return &topology::place(keyspace, request.key);
  if (request.partition == PartitionId() && keyspace.partitions.size() == 1) return &keyspace.partitions.front();
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.id == request.partition) return &partition;
  }
  return nullptr;
}

// Finds the partition whose dedup window this client id opened. An operation id belongs to it,
// whatever the key. A retired session has the same upper half as its successor.
PartitionId partition_of(const ClientId& client, const std::map<PartitionId, Session>& sessions) {
  for (const auto& [partition, session] : sessions) {
    if (session.client().high == client.high) return partition;
  }
  return {};
}

// A removed node may still run, but no member answers what it forwards.
void forget_removed_leaders(const topology::Catalog& catalog, Router& router, Time now) {
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      const auto leader = router.leader(partition.id);
      if (leader && catalog.member(*leader) == nullptr) router.suspect(partition.id, *leader, now);
    }
  }
}

}  // namespace

Caller::Caller(Options options, Rng rng)
    : options_(std::move(options)), rng_(rng), router_(options_.region), read_own_(options_.read_own) {
  options_.attempt_timeout = std::max(options_.attempt_timeout, attempt_timeout_min);
  if (!options_.retry) options_.retry_policy.attempts_max = 1;
}

void Caller::submit(RequestId id, Operation operation, Time now) {
  const auto refuse_now = [this, id, verb = operation.verb](Code code, std::string why) {
    completions_.push_back(
        {.id = id, .response = refuse_unasked(id, verb, code, std::move(why)), .op = {}, .attempts = 0});
  };
  if (operation.verb == Verb::watch)
    return refuse_now(Code::unsupported, "a watch cannot be sent as a single request; use watch()");
  const Duration allowed = operation.deadline > Duration::zero() ? operation.deadline : options_.deadline;
  const std::string request_id = std::move(operation.request_id);
  Open open;
  open.retry = operation.retry.value_or(options_.retry_policy);
  if (operation.sure_within > Duration::zero() && is_write(operation.verb))
    open.sure_until = now + std::min(operation.sure_within, limits::request_budget_max);
  static_cast<Call&>(open) = to_call(std::move(operation));
  Request& request = open.request;
  if (!request_id.empty()) {
    const auto op = op_of_request_id(request_id, request);
    if (!op) return refuse_now(op.error().code, op.error().detail);
    request.op = *op;
  }
  if (request.verb == Verb::resolve && request.op && request.partition == PartitionId())
    request.partition = partition_of(request.op->client, sessions_);
  open.bytes = footprint(request);
  if (operations_.size() >= options_.open_max || open_bytes_ + open.bytes > options_.open_bytes_max) {
    return refuse_now(Code::overloaded, "this client has too many requests or bytes in flight");
  }
  if (const auto valid = validate(request); !valid) return refuse_now(valid.error().code, valid.error().detail);

  open.arrival = next_arrival_++;
  open.id = id;
  open.nature = nature_of(request, open.mode, options_.deduplicate);
  open_bytes_ += open.bytes;
  open.begun = now;
  open.deadline = now + std::min(allowed, limits::request_budget_max);
  const auto [it, inserted] = operations_.emplace(open.arrival, std::move(open));
  ASSERT(inserted);
  route(it->second, now);
  send_held(now);  // an operation that ended at once has made room
}

void Caller::observe(std::shared_ptr<const topology::Catalog> catalog, Time now, Duration map_age, Time fetch_begun,
                     NodeId source) {
  ASSERT(catalog != nullptr);
  if (map_.is_of_another_cluster(*catalog)) leave_cluster(now);
  if (map_.get() != nullptr && catalog->epoch > map_.get()->epoch) wake(back_off_.wake_all(), now);
  map_.observe(std::move(catalog), now, map_age);
  forget_removed_leaders(*map_.get(), router_, now);
  if (!options_.pinned) router_.region().observe(*map_.get(), source);
  std::vector<std::uint64_t> waiting;
  for (const auto& [arrival, open] : operations_) {
    if (open.state == State::wants_map) waiting.push_back(arrival);
  }
  for (const std::uint64_t arrival : waiting) {
    const auto it = operations_.find(arrival);
    if (it == operations_.end()) continue;
    it->second.has_new_map = fetch_begun >= it->second.begun;
    route(it->second, now);
  }
  send_held(now);
}

// Ids, tokens and sequence numbers of one cluster are meaningless in another.
void Caller::leave_cluster(Time now) {
  queues_.clear();  // no queued operation may start
  while (!operations_.empty()) {
    Open& open = operations_.begin()->second;
    finish(open, refuse(open.id, Code::not_ready, "the client's endpoints now belong to a different cluster"), now);
  }
  sends_.clear();
  sessions_.clear();
  read_own_ = ReadOwn(options_.read_own);
  router_ = Router(options_.region);
  back_off_ = BackOff();
  lines_.clear();
}

void Caller::doubt(NodeId node, Time now) {
  const bool is_known = router_.is_suspect(node, now);
  router_.suspect(PartitionId(), node, now);
  if (is_known) return;
  // Operations held for this node were not sent. Other nodes may have room.
  for (const std::uint64_t arrival : outflow_.held_at(node)) {
    const auto it = operations_.find(arrival);
    if (it != operations_.end() && it->second.state == State::held) route(it->second, now);
  }
}

void Caller::tick(Time now) {
  while (!wakes_.empty() && wakes_.begin()->first <= now) on_wake(operations_.at(wakes_.begin()->second), now);
  send_held(now);
}

void Caller::send_held(Time now) {
  while (const auto arrival = outflow_.next()) {
    const auto it = operations_.find(*arrival);
    if (it != operations_.end() && it->second.state == State::held) send(it->second, now);
  }
}

void Caller::stop(Time now) {
  queues_.clear();  // no queued operation may start
  while (!operations_.empty()) expire(operations_.begin()->second, now);
  sends_.clear();
}

std::optional<Time> Caller::wake_at() const {
  if (wakes_.empty()) return std::nullopt;
  return wakes_.begin()->first;
}

// Finds the partition by the current map, which may have changed since the last copy.
void Caller::route(Open& open, Time now) {
  if (catalog() == nullptr) return wait_for_map(open, now);
  // A restore names the partitions that it has just created.
  if (open.request.restores && open.request.partition >= catalog()->next_partition) return wait_for_map(open, now);
  const topology::Keyspace* keyspace = catalog()->find(open.request.keyspace);
  if (keyspace != nullptr && !keyspace->partitions.empty()) return assign_partition(open, *keyspace, now);
  if (!open.has_new_map) return wait_for_map(open, now);
  Response refusal = refuse_unknown_keyspace(open.id, open.request.keyspace, map_age(now));
  refusal.receipt.epoch = catalog()->epoch;
  finish(open, std::move(refusal), now);
}

void Caller::assign_partition(Open& open, const topology::Keyspace& keyspace, Time now) {
  const topology::Partition* placed = partition_of(open.request, keyspace);
  if (placed == nullptr && open.request.partition != PartitionId()) {
    return finish(open,
                  refuse(open.id, Code::unknown_keyspace,
                         fmt::format("{} has no partition {}: the keyspace was dropped and created again",
                                     keyspace.name, open.request.partition.value()),
                         "restart the operation"),
                  now);
  }
  if (placed == nullptr) {
    return finish(open,
                  refuse(open.id, Code::invalid,
                         fmt::format("the request must specify one of the {} partitions of {}",
                                     keyspace.partitions.size(), keyspace.name)),
                  now);
  }
  if (keyspace.mode == Mode::ap && keyspace.merge != topology::Merge::counter && has_request_id(open.request))
    return finish(open, refuse_request_id(open.id, keyspace.name), now);
  if (keyspace.mode == Mode::ap && open.sure_until != Time()) {
    return finish(
        open,
        refuse(open.id, Code::unsupported,
               keyspace.name + " is an ap keyspace, which cannot look up whether an unacknowledged write took effect",
               keyspace.merge == topology::Merge::counter
                   ? "give the increment a request id and retry until it is done, or use a cp keyspace"
                   : "retry the write if its outcome is unknown, or use a cp keyspace"),
        now);
  }
  const PartitionId partition = placed->id;
  const bool has_id = open.op || (has_request_id(open.request) && open.sent > 0);
  if (has_id && open.partition != partition) {
    // A keyspace of the same name was created again. The operation id is meaningless there.
    if (may_have_taken_effect(open)) {
      return finish(open, refuse(open.id, Code::unknown_keyspace, "the keyspace was dropped and created again"), now);
    }
    leave_session(open, Outcome::not_done);
  }
  if (open.partition != partition) wake(back_off_.forget(open.partition, open.arrival), now);
  open.partition = partition;
  open.mode = keyspace.mode;
  const bool needs_id = has_request_id(open.request) || open.sure_until != Time();
  open.nature = nature_of(open.request, keyspace.mode, options_.deduplicate || needs_id);
  dispatch(open, now);
}

void Caller::dispatch(Open& open, Time now) {
  if (open.nature == Nature::deduplicated && !open.op && !has_request_id(open.request)) {
    Session& mine = session(open.partition);
    if (!mine.has_room()) {
      queues_[open.partition].push_back(open.arrival);
      open.state = State::queued;
      return set_wake(open, open.deadline);
    }
    open.op = mine.start();
    open.numbered_at = now;
  }
  send(open, now);
}

void Caller::send(Open& open, Time now) {
  if (now >= open.deadline || is_pointless(open, now)) return set_wake(open, open.deadline);
  if (open.op && open.op->client != session_of(open).client()) return restart(open, now);
  const topology::Keyspace* keyspace = catalog()->find(open.request.keyspace);
  const topology::Partition* placed = keyspace != nullptr ? partition_of(open.request, *keyspace) : nullptr;
  if (placed == nullptr) return wait_for_map(open, now);  // dropped since the operation was routed
  if (stays_in_region(open, *keyspace) && router_.region().members().empty()) return refuse_without_region(open, now);
  const NodeId node = options_.pinned ? NodeId() : node_for(open, *keyspace, *placed, now);
  outflow_.forget(open.arrival);
  const std::size_t bytes = outflow_.weigh(open.request);
  if (!outflow_.admit(node, bytes, open.arrival)) {
    open.state = State::held;
    // Route again after this time, because another node may be the better choice.
    return set_wake(open, std::min(open.deadline, now + options_.attempt_timeout));
  }
  Request request = request_of(open, *keyspace, now);
  request.id = RequestId(next_attempt_++);
  attempts_.emplace(request.id.value(), open.arrival);
  Line& line = lines_[node];
  line.send(open.bytes);
  const Time late_at = now + options_.attempt_timeout + time_on_slow_line(line.request_bytes());
  open.attempts.push_back({.id = request.id.value(), .node = node, .bytes = bytes, .sent_at = now, .late_at = late_at});
  if (holds(near_readers(open, *keyspace, *placed), node) && !holds(open.asked_nearby, node))
    open.asked_nearby.push_back(node);
  if (open.sent++ > 0) ++resends_;
  open.state = State::in_flight;
  const bool is_repeatable = may_send_again(open) && open.nature != Nature::plain;
  set_wake(open, is_repeatable ? std::min(open.deadline, now + options_.attempt_timeout) : open.deadline);
  sends_.push_back({.node = node, .request = std::move(request)});
}

Request Caller::request_of(const Open& open, const topology::Keyspace& keyspace, Time now) {
  Request request = open.request;
  request.budget = budget_to_pass_on(open.deadline - now);
  request.epoch = catalog()->epoch;
  request.partition = open.partition;  // detects a keyspace that was dropped and created again
  // With bare wall clocks, a write cannot supersede a given version, and the node would refuse it.
  read_own_.demand(request, open, open.mode, !keyspace.wall_clock);
  if (open.op) {
    const Session& mine = session_of(open);
    // A sequence number is only valid with its own client id.
    ASSERT(mine.client() == open.op->client);
    request.op = mine.stamp(open.op->sequence, may_have_taken_effect(open));
    // Without an open window, a resolve could tell nothing. Another copy of the write can.
    if (open.is_resolving && mine.opened()) turn_into_resolve(request);
  }
  return request;
}

// The client id was renewed after this operation got its sequence number. The new client will use
// that number for another operation, so this one must not be sent with it.
void Caller::restart(Open& open, Time now) {
  if (!may_have_taken_effect(open)) {
    open.op.reset();
    return dispatch(open, now);
  }
  if (open.attempts.empty()) {
    Response response = refuse(open.id, Code::dedup_expired,
                               "the write is too old to retry without the risk of applying it twice; an earlier "
                               "attempt may have taken effect");
    response.outcome = Outcome::unknown;
    return finish(open, std::move(response), now);
  }
  open.state = State::in_flight;  // an earlier copy may still be answered
  set_wake(open, open.deadline);
}

void Caller::on_wake(Open& open, Time now) {
  if (now >= open.deadline) return expire(open, now);
  if (holds_up_session(open, now)) retire_session(open.partition, now);
  switch (open.state) {
    case State::wants_map:
      return wait_for_map(open, now);
    case State::queued:
      return set_wake(open, open.deadline);
    case State::held:
    case State::backing_off:
      return route(open, now);
    case State::in_flight:
      if (open.attempts.empty()) return route(open, now);
      if (!is_late(open.attempts.back(), now) || may_wait_for_locks(open, now))
        return set_wake(open, std::min(open.deadline, now + options_.attempt_timeout / 2));
      router_.suspect(open.partition, open.attempts.back().node, now);
      return route(open, now);
  }
}

// Whether to send another copy, once the attempt has been under way for `attempt_timeout`.
bool Caller::is_late(const Attempt& attempt, Time now) const {
  const bool is_cheap = !attempt.is_announced && attempt.bytes <= cheap_copy_bytes_max;
  if (is_cheap && !options_.pinned && router_.is_suspect(attempt.node, now)) return true;
  // No other answer can arrive before the announced ones.
  return now >= attempt.late_at && now >= lines_.at(attempt.node).free_at() + options_.attempt_timeout;
}

// A transaction across partitions may rightly wait for seconds, and its node ends that wait.
// Another copy would compete with it for the same locks.
bool Caller::may_wait_for_locks(const Open& open, Time now) const {
  const topology::Keyspace* keyspace = catalog()->find(open.request.keyspace);
  if (open.request.verb != Verb::txn || !open.request.operands || open.is_resolving || keyspace == nullptr)
    return false;
  if (router_.is_suspect(open.attempts.back().node, now)) return false;
  const auto is_elsewhere = [&](const auto& use) { return topology::place(*keyspace, use.key).id != open.partition; };
  const Operands& txn = *open.request.operands;
  return std::ranges::any_of(txn.compares, is_elsewhere) || std::ranges::any_of(txn.then_steps, is_elsewhere) ||
         std::ranges::any_of(txn.else_steps, is_elsewhere);
}

// True if the operation was only refused so far, and one more refusal would come too late. Then the
// missing answer would make the outcome unknown.
bool Caller::is_pointless(const Open& open, Time now) const {
  const Duration needed = std::min(2 * open.refused_in, refusal_time_max);
  const bool is_read = open.nature == Nature::read;  // whose outcome is known in any case
  return !is_read && open.refusal && !may_have_taken_effect(open) && open.deadline - now <= needed;
}

void Caller::wait_for_map(Open& open, Time now) {
  needs_map_ = true;
  open.state = State::wants_map;
  set_wake(open, std::min(open.deadline, now + map_retry));
}

void Caller::set_wake(Open& open, Time wake) {
  wakes_.erase({open.wake, open.arrival});
  open.wake = wake;
  wakes_.emplace(wake, open.arrival);
}

// Starts operations that waited for room in the session (Session::has_room).
void Caller::start_queued(PartitionId partition, Time now) {
  const auto queue = queues_.find(partition);
  if (queue == queues_.end()) return;
  Session& mine = session(partition);
  while (!queue->second.empty()) {
    const auto it = operations_.find(queue->second.front());
    const bool is_waiting = it != operations_.end() && it->second.state == State::queued;
    if (is_waiting && !mine.has_room()) return;
    queue->second.pop_front();
    if (!is_waiting) continue;  // its deadline has passed
    it->second.op = mine.start();
    it->second.numbered_at = now;
    send(it->second, now);
  }
}

Session& Caller::session(PartitionId partition) {
  const auto it = sessions_.find(partition);
  if (it != sessions_.end()) return it->second;
  return sessions_.emplace(partition, Session(rng_.uuid())).first->second;
}

Session& Caller::session_of(const Open& open) {
  const bool is_retired = open.retired && open.op && open.retired->client() == open.op->client;
  return is_retired ? *open.retired : session(open.partition);
}

// True if other writes queue behind this one, although their partition may be healthy. A locked key
// is refused as overloaded, and a transaction also waits for its other partitions.
bool Caller::holds_up_session(const Open& open, Time now) {
  const bool may_wait_alone =
      open.request.verb == Verb::txn || (open.refusal && open.refusal->code == Code::overloaded);
  if (!may_wait_alone || !open.op || now - open.numbered_at < session_patience) return false;
  const Session& mine = session(open.partition);
  if (mine.client() != open.op->client || queues_[open.partition].empty()) return false;
  return !mine.opened() || mine.floor() == open.op->sequence;
}

// Later writes get a new client id. Those under way keep theirs, so they are still safe to repeat.
void Caller::retire_session(PartitionId partition, Time now) {
  const ClientId successor{.high = session(partition).client().high, .low = rng_.next()};
  const auto retired = std::make_shared<Session>(std::exchange(session(partition), Session(successor)));
  for (auto& [arrival, open] : operations_) {
    if (open.op && open.op->client == retired->client()) open.retired = retired;
  }
  start_queued(partition, now);
}

bool Caller::may_have_taken_effect(const Open& open) const { return open.unknown_copies > 0 || !open.attempts.empty(); }

// In another region, LOCAL_MAJORITY would mean other replicas, and miss this client's writes.
bool Caller::stays_in_region(const Open& open, const topology::Keyspace& keyspace) const {
  return router_.region().is_in_effect() && open.mode == Mode::ap &&
         level_in_effect(open.request, keyspace) == Level::local_majority;
}

void Caller::refuse_without_region(Open& open, Time now) {
  if (!open.has_new_map) return wait_for_map(open, now);
  finish(open,
         refuse(open.id, Code::level_unreachable,
                fmt::format("the cluster has no node in this client's region '{}'", router_.region().name()),
                "connect again with another region, or use MAJORITY"),
         now);
}

// Returns the replicas in the client's region that get the first copies of a cp read, one each. The
// leader comes first, because a follower would have to ask it.
std::vector<NodeId> Caller::near_readers(const Open& open, const topology::Keyspace& keyspace,
                                         const topology::Partition& placed) const {
  if (!router_.region().is_in_effect() || open.mode != Mode::cp || open.nature != Nature::read) return {};
  if (level_in_effect(open.request, keyspace) == Level::all) return {};
  std::vector<NodeId> nodes = router_.region().among(placed.owners);
  const auto leader = std::find(nodes.begin(), nodes.end(), router_.leader(placed.id).value_or(NodeId()));
  std::rotate(nodes.begin(), leader, nodes.end());
  return nodes;
}

// Returns the owners, then the possible fallback replicas.
std::vector<NodeId> Caller::nodes_for(const Open& open, const topology::Keyspace& keyspace,
                                      const topology::Partition& placed) const {
  std::vector<NodeId> nodes = placed.owners;
  if (open.mode == Mode::ap) rank_owners(nodes, options_.preference);
  if (stays_in_region(open, keyspace)) {
    nodes = router_.region().among(nodes);
    // The other members refuse it, unless a newer map gives the region a replica.
    return nodes.empty() ? router_.region().members() : nodes;
  }
  if (open.mode == Mode::ap) router_.region().put_first(nodes);
  const Request& asked = open.request;
  if (open.mode != Mode::ap || !may_use_fallback(asked.verb, asked.level, keyspace.sloppy)) return nodes;
  std::vector<NodeId> members = topology::active_members(*catalog());
  router_.region().put_first(members);
  for (const NodeId node : members) {
    if (!holds(placed.owners, node) && topology::may_store(*catalog(), keyspace, node)) nodes.push_back(node);
  }
  return nodes;
}

// Returns the node for the next copy. Each copy begins its search at another node.
NodeId Caller::node_for(const Open& open, const topology::Keyspace& keyspace, const topology::Partition& placed,
                        Time now) const {
  for (const NodeId node : near_readers(open, keyspace, placed)) {
    if (!holds(open.asked_nearby, node) && !router_.is_suspect(node, now)) return node;
  }
  std::vector<NodeId> nodes = nodes_for(open, keyspace, placed);
  if (nodes.empty()) return NodeId();
  std::rotate(nodes.begin(), nodes.begin() + static_cast<std::ptrdiff_t>(open.sent % nodes.size()), nodes.end());
  // A cp read that the own region has failed goes elsewhere next. Later copies may return.
  const auto is_unable = [&open](NodeId node) {
    return holds(open.unable, node) || (open.sent == open.asked_nearby.size() && holds(open.asked_nearby, node));
  };
  if (!std::all_of(nodes.begin(), nodes.end(), is_unable)) std::erase_if(nodes, is_unable);
  return router_.choose(open.mode, placed.id, nodes, now);
}

// Returns the nodes that may still serve an operation that others could not serve, the last of them
// because of `refusal`. In a cp keyspace, no other node can serve what the leader refuses. So there
// are some only for a read that has not left the client's region yet.
std::vector<NodeId> Caller::able_nodes(const Open& open, Code refusal, Time now) const {
  if (options_.pinned || (open.mode == Mode::cp && open.asked_nearby.size() < open.sent)) return {};
  const topology::Keyspace* keyspace = catalog()->find(open.request.keyspace);
  const topology::Partition* placed = keyspace != nullptr ? partition_of(open.request, *keyspace) : nullptr;
  if (placed == nullptr) return {};
  std::vector<NodeId> nodes = nodes_for(open, *keyspace, *placed);
  // A node in doubt may never answer. The outcome of a refused write, which is certain now, would
  // become unknown. And level all needs an answer of that node, whichever node is asked.
  const Level level = open.request.level != Level::unspecified ? open.request.level : keyspace->read;
  const bool needs_all = refusal == Code::level_unreachable && level == Level::all;
  const bool avoids_doubt = open.nature == Nature::plain || open.nature == Nature::counted || needs_all;
  std::erase_if(
      nodes, [&](NodeId node) { return holds(open.unable, node) || (avoids_doubt && router_.is_suspect(node, now)); });
  return nodes;
}

}  // namespace rift::caller
