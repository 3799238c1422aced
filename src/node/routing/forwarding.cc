// Router: requests that another node serves, and their answers.
#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/node_list.h"
#include "kv/answer_room.h"
#include "kv/weight.h"
#include "node/routing/placement.h"
#include "node/routing/router.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"
#include "wire/node_messages.h"

namespace rift::node {
namespace {

constexpr std::size_t bulk_answer_bytes_min = 64 * limits::kibi;

// True if every owner would refuse: the request itself is at fault, or its time is over.
bool is_final(Code refusal) {
  return refusal == Code::invalid || refusal == Code::too_large || refusal == Code::unsupported ||
         refusal == Code::timeout;
}

// In a cp keyspace, level_unreachable is the word of the leader, and the client asks no other node
// after it. But other nodes may reach the leader.
Code out_of_reach(Mode mode) { return mode == Mode::cp ? Code::no_leader : Code::level_unreachable; }

bool needs_any_replica(const Request& request) {
  const bool is_weak = request.level == Level::one || request.max_staleness > Duration::zero();
  return is_weak && !is_write(request.verb) && request.verb != Verb::watch;
}

// The answer to a read of siblings has the newest one twice. Between nodes it travels once, or the
// answer might not fit into a frame.
void for_each_with_siblings(Response& response, void (*change)(Bytes& value, const Collection& siblings)) {
  const auto visit = [change](Bytes& value, const Boxed<Collection>& found) {
    if (found && !found->context.empty() && !found->values.empty()) change(value, *found);
  };
  visit(response.value, response.collection);
  if (!response.results) return;
  for (Item& item : response.results->items) visit(item.value, item.collection);
}

}  // namespace

bool Router::may_forward_to(NodeId peer, Mode mode) const {
  if (peer == options_.self || !map_.view()->reaches(peer)) return false;
  return mode == Mode::cp || !farewells_.is_stopping(peer, loop_.now().steady);
}

// Returns the leader of a cp partition if it is known and in reach, else the first owner in reach;
// 0: none.
NodeId Router::server_of(const topology::Partition& partition, Mode mode) const {
  // A dead leader counts as reachable until its pings are missed.
  const auto can_serve = [&](NodeId node) {
    return may_forward_to(node, mode) && (mode == Mode::ap || !leader_wait_.is_down(node));
  };
  // A peer that has not noticed that this node left the group may still name it as the leader.
  const auto leader = known_leaders_.find(partition.id);
  if (mode == Mode::cp && leader != known_leaders_.end() && can_serve(leader->second)) return leader->second;
  const auto owner = std::find_if(partition.owners.begin(), partition.owners.end(), can_serve);
  return owner == partition.owners.end() ? NodeId() : *owner;
}

// With regions, the nearest replica takes whatever does not need the leader.
NodeId Router::target_of(const Request& request, Mode mode, const topology::Partition& partition) const {
  const bool needs_leader =
      mode == Mode::cp && (is_write(request.verb) || request.verb == Verb::watch || request.level == Level::all);
  const bool is_any_apt = map_.view()->hanging.empty() || (mode == Mode::cp && !needs_any_replica(request));
  if (needs_leader || (is_any_apt && !topology::has_regions(*map_.catalog()))) return server_of(partition, mode);
  for (const NodeId owner : nearest_owners(*map_.view(), partition, request.level)) {
    if (may_forward_to(owner, mode)) return owner;
  }
  return mode == Mode::cp ? server_of(partition, mode) : NodeId();
}

// Another owner is asked only after the first has refused, because no second node may coordinate a
// write that has begun.
void Router::forward(Origin origin, Request request, const topology::Keyspace& keyspace,
                     const topology::Partition& partition) {
  if (request.forwarded) {
    requests_.answer(origin, refuse(request.id, Code::wrong_node, "this node is not a replica of the key"));
    return;
  }
  const NodeId target = target_of(request, keyspace.mode, partition);
  const bool may_be_fallback = loop_.hosts(partition.id) && topology::is_active(*map_.catalog(), options_.self) &&
                               may_use_fallback(request.verb, request.level, keyspace.sloppy) &&
                               topology::may_store(*map_.catalog(), keyspace, options_.self);
  if (target == NodeId() && may_be_fallback) {
    MARK(env_.recorder, "node.stands_in");
    return serve(std::move(origin), std::move(request), keyspace);
  }
  if (target == NodeId() && request.level == Level::local_majority &&
      !topology::may_store(*map_.catalog(), keyspace, options_.self)) {
    const std::string why =
        fmt::format("{} keeps no replicas in {} ({})", keyspace.name,
                    topology::region_of(*map_.catalog(), options_.self), topology::to_string(keyspace.region_copies));
    return requests_.answer(origin, refuse(request.id, Code::level_unreachable, why,
                                           "use MAJORITY, or connect to a region that has replicas"));
  }
  if (target == NodeId() && request.level == Level::local_majority) {
    const std::string why =
        fmt::format("{} can reach no replica of {} in its region {}, which has {}", to_string(options_.self),
                    topology::partition_name(keyspace, partition), topology::region_of(*map_.catalog(), options_.self),
                    nearest_owners(*map_.view(), partition, request.level).size());
    return requests_.answer(origin, refuse(request.id, Code::level_unreachable, why,
                                           "use another consistency level, or run `rift doctor`"));
  }
  if (target == NodeId()) {
    requests_.answer(origin,
                     refuse(request.id, out_of_reach(keyspace.mode),
                            fmt::format("{} can reach none of the {} replicas of {}", to_string(options_.self),
                                        partition.owners.size(), topology::partition_name(keyspace, partition))));
    return;
  }
  const bool may_forward_again = keyspace.mode == Mode::ap || request.verb != Verb::watch;
  const RequestId id = open_request(std::move(origin), request, keyspace, may_forward_again);
  send_forward(id, target, std::move(request));
}

void Router::send_forward(RequestId id, NodeId to, Request request) {
  OpenRequest* open = requests_.find(id);
  requests_.forward(id, to);
  if (meter_.takes_notes()) on_note({id, to, "is the target of the forwarded request"});
  request.id = id;
  request.forwarded = true;
  const Duration left = open->deadline - loop_.now().steady;
  request.budget = budget_to_pass_on(left - std::min(left / 2, map_.view()->round_trip(to)));
  if (request.max_staleness > Duration::zero() && !regional_peers_.contains(to)) {
    request.max_staleness = {};
    request.level = Level::majority;  // keeps every bound
  }
  counters_.add(NodeCounter::forwarded);
  loop_.outbox().add_forward(to, id, wire::encode_message(wire::Forward{.request = std::move(request)}));
  arm_forward_timer(open->deadline);
  loop_.schedule_round();
}

// A replica that the map leaves out has done nothing, and may never hear of a leader again: its
// group has removed it, or it has stopped. Returns who can serve instead. 0: nobody, or this node
// is an owner itself.
NodeId Router::owner_instead(const OpenRequest& open, const Response& response) const {
  const bool is_lost = response.code == Code::no_leader || response.code == Code::not_ready;
  const topology::Partition* partition = map_.catalog() ? map_.catalog()->partition(open.partition) : nullptr;
  if (!is_lost || response.outcome != Outcome::not_done || partition == nullptr) return {};
  return holds(partition->owners, options_.self) ? NodeId() : server_of(*partition, Mode::cp);
}

// A replica on this node that does not lead has named the leader. Forward the request there; if
// that fails too, the client gets the refusal.
bool Router::forward_to_leader(OpenRequest& open, const Response& response) {
  const NodeId leader = response.code == Code::not_leader ? response.receipt.leader : owner_instead(open, response);
  if (!open.copy || leader == NodeId() || leader == options_.self) return false;
  if (!map_.view()->reaches(leader) || open.deadline <= loop_.now().steady) return false;
  Request request = std::move(*open.copy);
  open.copy.reset();
  send_forward(response.id, leader, std::move(request));
  return true;
}

// A cp request gets a second try at the leader: a node without a replica hears of a new leader only
// by a refusal. With regions or after a lost link, that also holds if the first replica names none.
// Call it after note_leader().
bool Router::forward_again(OpenRequest& open, const Response& response) {
  if (open.forwarded_to == NodeId() || !open.copy || open.arrival.kind.mode != Mode::cp) return false;
  const bool is_unable = response.code == Code::no_leader || response.code == Code::not_ready ||
                         response.code == Code::wrong_node || response.code == Code::disconnected;
  const bool may_have_missed =
      topology::has_regions(*map_.catalog()) || leader_wait_.is_active() || needs_any_replica(*open.copy);
  const bool may_pass = response.code == Code::not_leader || (is_unable && may_have_missed);
  if (!may_pass || response.outcome != Outcome::not_done || open.deadline <= loop_.now().steady) return false;
  const topology::Partition* partition = map_.catalog()->partition(open.partition);
  const NodeId target = partition != nullptr ? server_of(*partition, Mode::cp) : NodeId();
  if (target == NodeId() || target == open.forwarded_to) return false;
  MARK(env_.recorder, "node.forwarded_again");
  send_forward(response.id, target, *std::exchange(open.copy, std::nullopt));
  return true;
}

// An owner of an ap partition has done nothing because of its own state: for example, its clock is
// wrong, its replica is damaged, or it was never reached. Ask the next owner in their order. Each
// one is asked once. The same holds for any read that one replica can serve, but not this one.
bool Router::forward_to_next_owner(OpenRequest& open, const Response& response) {
  if (!open.copy || response.outcome != Outcome::not_done || is_final(response.code)) return false;
  const bool is_unready = response.code == Code::not_ready || response.code == Code::no_leader;
  const bool may_pass = open.arrival.kind.mode == Mode::ap
                            ? open.forwarded_to != NodeId() || is_unready || open.verb == Verb::scan
                            : is_unready && needs_any_replica(*open.copy);
  if (!may_pass) return false;
  const topology::Partition* partition = map_.catalog()->partition(open.partition);
  if (partition == nullptr || open.deadline <= loop_.now().steady) return false;
  const auto owners = nearest_owners(*map_.view(), *partition, open.copy->level);
  open.refused_by.push_back(open.forwarded_to);
  const auto next = std::ranges::find_if(owners, [&](NodeId owner) {
    return may_forward_to(owner, open.arrival.kind.mode) && !holds(open.refused_by, owner);
  });
  if (next == owners.end()) return false;
  MARK(env_.recorder, "node.asked_next_owner");
  send_forward(response.id, *next, Request(*open.copy));
  return true;
}

// Learns from an answer where to send the next request for the partition. A node that has left the
// group or is cut off from it, or whose replica has stopped, names no leader. It may refuse for
// ever, so go on to the next owner in reach.
void Router::note_leader(const OpenRequest& open, const Response& response) {
  if (response.receipt.leader != NodeId()) {
    known_leaders_[open.partition] = response.receipt.leader;
    return;
  }
  const bool cannot_tell =
      response.code == Code::wrong_node || response.code == Code::not_ready || response.code == Code::no_leader;
  if (open.forwarded_to == NodeId() || !cannot_tell) return;
  const topology::Partition* partition = map_.catalog()->partition(open.partition);
  const auto known = known_leaders_.find(open.partition);
  const bool has_other = known != known_leaders_.end() && known->second != open.forwarded_to;
  if (partition == nullptr) return;
  if (has_other && map_.view()->reaches(known->second)) return;  // this answer is late
  std::vector<NodeId> owners = partition->owners;
  const auto asked = std::find(owners.begin(), owners.end(), open.forwarded_to);
  if (asked != owners.end()) std::rotate(owners.begin(), std::next(asked), owners.end());
  const auto next = std::find_if(owners.begin(), owners.end(), [this](NodeId owner) {
    return owner != options_.self && map_.view()->reaches(owner);
  });
  if (next != owners.end()) known_leaders_[open.partition] = *next;
}

void Router::take_forward(NodeId from, Request request) {
  if (!taken_forwards_.is_new(from, request.id)) {
    counters_.add(NodeCounter::forwards_repeated);
    MARK(env_.recorder, "node.forward_repeated");
    return;
  }
  request.forwarded = true;
  route(FromPeer{from}, std::move(request));
  loop_.schedule_round();
}

void Router::take_forward_reply(NodeId from, Response response) {
  const OpenRequest* open = requests_.find(response.id);
  if (open == nullptr || open->forwarded_to != from) return;  // late, or never asked for
  for_each_with_siblings(response, [](Bytes& value, const Collection& siblings) { value = siblings.values.back(); });
  on_reply(std::move(response), true);
  loop_.schedule_round();
}

void Router::on_disconnect(NodeId peer, const std::string& why) {
  fail_forwards(requests_.forwarded_to(peer), Code::disconnected, why);
  loop_.schedule_round();
}

// A watch is a stream of answers, but a forwarded request gets only one: the first that tells
// something new. The watch ends with it, and whoever has asked goes on from there.
bool Router::ends_forwarded_watch(OpenRequest& open, const Response& response) {
  if (std::exchange(open.skips_greeting, false)) return false;
  loop_.cancel(open.partition, response.id);
  return true;
}

void Router::fail_unsent_forwards(const std::vector<RequestId>& ids) {
  for (const RequestId id : ids) {
    const OpenRequest* open = requests_.find(id);
    if (open == nullptr) continue;
    fail_forwards({id}, out_of_reach(open->arrival.kind.mode),
                  fmt::format("{} cannot reach {}, which serves this key; the request was not forwarded",
                              to_string(options_.self), to_string(open->forwarded_to)));
  }
}

void Router::fail_forwards(const std::vector<RequestId>& ids, Code code, const std::string& why) {
  for (const RequestId id : ids) {
    OpenRequest* open = requests_.find(id);
    if (open == nullptr) continue;
    Response response = refuse(id, code, why);
    response.receipt.served_by = open->forwarded_to;  // the client avoids that node, not this one
    if (!is_write(open->verb)) response.outcome = Outcome::not_done;
    if (!forward_to_next_owner(*open, response) && !forward_again(*open, response)) finish(std::move(response));
  }
}

void Router::expire_forwards() {
  fail_forwards(requests_.forwards_due(loop_.now().steady), Code::timeout,
                "the request was forwarded to another node, which did not respond in time");
  if (const auto next = requests_.next_forward_deadline()) arm_forward_timer(*next);
}

// Makes sure that a timer fires at `deadline` or before. Timers are not cancelled, so later ones
// may be set as well.
void Router::arm_forward_timer(Time deadline) {
  if (!forward_timers_.empty() && *forward_timers_.begin() <= deadline) return;
  forward_timers_.insert(deadline);
  loop_.call_at(deadline, [this, deadline] {
    forward_timers_.erase(deadline);
    expire_forwards();
  });
}

// Answers the node that forwarded the request. A large answer takes the bulk lane: many of them
// would fill the data lane, which would then refuse the appends of Raft groups.
void Router::answer_peer(NodeId peer, Response response) {
  for_each_with_siblings(response, [](Bytes& value, const Collection&) { value = {}; });
  if (weight(response) >= bulk_answer_bytes_min) {
    const Bytes message = wire::encode_message(wire::ForwardReply{.response = response});
    if (loop_.outbox().send_alone(peer, env::Lane::bulk, map_.durable_epoch(), message)) return;
    if (may_be_refused(response)) {
      MARK(env_.recorder, "node.forward_answer_refused");
      response =
          refuse_for_room(response, "the send queue to " + to_string(peer) + " is too full for a large response");
    }
  }
  loop_.outbox().add(peer, env::Lane::data, PartitionId(),
                     wire::encode_message(wire::ForwardReply{.response = std::move(response)}));
}

}  // namespace rift::node
