#include "node/routing/requests.h"

#include "base/overloaded.h"

namespace rift::node {

RequestId Requests::open(Origin origin, Request& request, Time deadline, bool may_forward, Teaching teaching,
                         const Arrival& arrival) {
  const RequestId id(++last_id_);
  OpenRequest open{.origin = std::move(origin),
                   .origin_id = request.id,
                   .partition = request.partition,
                   .verb = request.verb,
                   .deadline = deadline,
                   .copy = std::nullopt,
                   .forwarded_to = NodeId(),
                   .skips_greeting = request.forwarded && request.operands && request.operands->revision != Revision(),
                   .teaching = teaching,
                   .arrival = arrival};
  request.id = id;
  if (may_forward) open.copy = request;
  if (const auto* from = std::get_if<FromSink>(&open.origin)) of_sinks_.emplace(from->sink, open.origin_id, id);
  open_.emplace_hint(open_.end(), id, std::move(open));
  return id;
}

OpenRequest* Requests::find(RequestId id) {
  const auto it = open_.find(id);
  return it == open_.end() ? nullptr : &it->second;
}

void Requests::finish(Response response) {
  const auto it = open_.find(response.id);
  if (it == open_.end()) return;  // its sink has gone
  const OpenRequest ended = take_out(it);
  response.id = ended.origin_id;
  answer(ended.origin, std::move(response));
}

void Requests::drop(RequestId id) {
  if (const auto it = open_.find(id); it != open_.end()) take_out(it);
}

void Requests::forward(RequestId id, NodeId peer) {
  OpenRequest& open = open_.at(id);
  open.forwarded_to = peer;
  forwards_.emplace(open.deadline, id);
}

OpenRequest Requests::take_out(std::map<RequestId, OpenRequest>::iterator it) {
  const RequestId id = it->first;
  if (!forwards_.empty()) forwards_.erase({it->second.deadline, id});
  if (const auto* from = std::get_if<FromSink>(&it->second.origin))
    of_sinks_.erase({from->sink, it->second.origin_id, id});
  OpenRequest taken = std::move(it->second);
  open_.erase(it);
  return taken;
}

void Requests::pass_on(Response response) {
  const auto it = open_.find(response.id);
  if (it == open_.end()) return;
  response.id = it->second.origin_id;
  response.more = true;
  answer(it->second.origin, std::move(response));
}

void Requests::answer(const Origin& origin, Response response) {
  std::visit(overloaded{[&](const FromSink& from) { sink_replies_[from.sink].push_back(std::move(response)); },
                        [&](const FromPeer& from) { peer_replies_.emplace_back(from.peer, std::move(response)); },
                        [&](const ResponseCallback& callback) { callback(std::move(response)); }},
             origin);
}

template <class Predicate>
std::vector<RequestId> Requests::select(Predicate predicate) const {
  std::vector<RequestId> ids;
  for (const auto& [id, open] : open_) {
    if (predicate(open)) ids.push_back(id);
  }
  return ids;
}

std::vector<RequestId> Requests::of_sink(SinkId sink) const {
  std::vector<RequestId> ids;
  for (auto it = of_sinks_.lower_bound({sink, {}, {}}); it != of_sinks_.end() && std::get<0>(*it) == sink; ++it)
    ids.push_back(std::get<2>(*it));
  return ids;
}

std::vector<RequestId> Requests::of_partition(PartitionId partition) const {
  return select([&](const OpenRequest& open) { return open.partition == partition && open.forwarded_to == NodeId(); });
}

std::vector<RequestId> Requests::forwarded_to(NodeId peer) const {
  return select([&](const OpenRequest& open) { return open.forwarded_to == peer; });
}

std::vector<RequestId> Requests::forwards_due(Time now) const {
  std::vector<RequestId> due;
  for (auto it = forwards_.begin(); it != forwards_.end() && it->first <= now; ++it) due.push_back(it->second);
  return due;
}

std::optional<Time> Requests::next_forward_deadline() const {
  if (forwards_.empty()) return std::nullopt;
  return forwards_.begin()->first;
}

std::optional<RequestId> Requests::by_origin(SinkId sink, RequestId origin_id) const {
  const auto it = of_sinks_.lower_bound({sink, origin_id, {}});
  if (it == of_sinks_.end() || std::get<0>(*it) != sink || std::get<1>(*it) != origin_id) return std::nullopt;
  return std::get<2>(*it);
}

void Requests::check_invariants() const {
  std::size_t of_sinks = 0;
  std::size_t forwarded = 0;
  for (const auto& [id, open] : open_) {
    if (std::holds_alternative<FromSink>(open.origin)) ++of_sinks;
    if (open.forwarded_to == NodeId()) continue;
    ++forwarded;
    ASSERT(!std::holds_alternative<FromPeer>(open.origin));  // a request makes only one hop
    ASSERT(forwards_.contains({open.deadline, id}));
  }
  ASSERT(of_sinks == of_sinks_.size());
  ASSERT(forwarded == forwards_.size());
}

}  // namespace rift::node
