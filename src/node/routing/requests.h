// All requests that are open in this node: where each answer goes, and what is needed to forward a
// request again or to give it up. Collects the replies of a round, so that each sink and each peer
// gets them in one go. Used by Router only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "base/time.h"
#include "kv/request_handler.h"
#include "node/routing/meter.h"

namespace rift::node {

// Per node, including those that it has forwarded.
constexpr std::size_t open_requests_max = std::size_t{256} * 1024;

// Requests of the node itself, on `_system`, end in a callback.
using ResponseCallback = std::function<void(Response)>;

struct FromSink {
  SinkId sink;
};
struct FromPeer {
  NodeId peer;
};
using Origin = std::variant<FromSink, FromPeer, ResponseCallback>;

struct OpenRequest {
  Origin origin;
  RequestId origin_id;
  PartitionId partition;
  Verb verb = Verb::get;
  Time deadline{};
  std::optional<Request> copy;  // kept while the request may be sent to another node
  NodeId forwarded_to;          // 0: not forwarded; set by Requests::forward()
  bool skips_greeting = false;  // a watch from a peer: its first answer would tell nothing new
  Teaching teaching{};          // guarantees that its keyspace gives up; every receipt names them
  Arrival arrival{};
  std::vector<NodeId> refused_by{};  // ap: the owners that have done nothing
};

class Requests {
 public:
  // `id_prefix` must be odd and differ from that of earlier runs: peers drop requests with ids they
  // have seen (forward_window.h).
  explicit Requests(std::uint32_t id_prefix) : last_id_(std::uint64_t{id_prefix} << 32) {}

  // Takes the request in and gives it the node's own id, which is returned. `teaching` is that of
  // the keyspace.
  RequestId open(Origin origin, Request& request, Time deadline, bool may_forward, Teaching teaching = {},
                 const Arrival& arrival = {});
  OpenRequest* find(RequestId id);
  // Ends the request. The answer waits for the next take_sink_replies() or take_peer_replies().
  // A callback runs at once.
  void finish(Response response);
  // Passes on an answer after which more follow. The request stays open.
  void pass_on(Response response);
  void drop(RequestId id);  // ends the request without an answer
  // Notes that an open request now waits for this peer's answer.
  void forward(RequestId id, NodeId peer);

  std::vector<RequestId> of_sink(SinkId sink) const;
  std::vector<RequestId> of_partition(PartitionId partition) const;  // without those forwarded
  std::vector<RequestId> forwarded_to(NodeId peer) const;
  std::vector<RequestId> forwards_due(Time now) const;
  std::optional<Time> next_forward_deadline() const;
  // Finds a request by the client's own id: the oldest one, if the client has used the id twice.
  std::optional<RequestId> by_origin(SinkId sink, RequestId origin_id) const;

  std::map<SinkId, std::vector<Response>> take_sink_replies() { return std::exchange(sink_replies_, {}); }
  std::vector<std::pair<NodeId, Response>> take_peer_replies() { return std::exchange(peer_replies_, {}); }
  // Answers a request that was refused before it was opened.
  void answer(SinkId sink, Response response) { sink_replies_[sink].push_back(std::move(response)); }
  void answer(const Origin& origin, Response response);
  std::size_t size() const { return open_.size(); }
  void check_invariants() const;

 private:
  // A client's request: its sink, the id that the client gave, and the node's own id.
  using OfSink = std::tuple<SinkId, RequestId, RequestId>;

  template <class Predicate>
  std::vector<RequestId> select(Predicate predicate) const;
  OpenRequest take_out(std::map<RequestId, OpenRequest>::iterator it);

  std::map<RequestId, OpenRequest> open_;          // ids only grow: insertion is at the end
  std::set<OfSink> of_sinks_;                      // finds requests by sink or client id
  std::set<std::pair<Time, RequestId>> forwards_;  // by deadline
  std::uint64_t last_id_;
  std::map<SinkId, std::vector<Response>> sink_replies_;
  std::vector<std::pair<NodeId, Response>> peer_replies_;
};

}  // namespace rift::node
