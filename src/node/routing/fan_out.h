// Serves clients that do not know the cluster map. A scan, multi-get or watch that names no
// partition becomes one request for each partition, and Router finds their nodes. All other
// requests go straight on to Router. Used by Node on the shard's thread.
//
// Invariants, between rounds: each open request can be found by its sink, so that it ends with its
// client. The count of held bytes is the sum over the open requests.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "node/routing/joint_request.h"
#include "node/routing/router.h"

namespace rift::node {

// Answers of parts that wait for the other parts, of all clients together. Beyond that, a read is
// refused as `overloaded`.
constexpr std::size_t fan_out_bytes_max = 128 * limits::mebi;

class FanOut {
 public:
  FanOut(Router& router, const MapFollower& map);

  // As in RequestHandler.
  void detach(SinkId sink);
  void submit(SinkId sink, std::vector<Request> requests);
  void cancel(SinkId sink, const std::vector<RequestId>& requests);
  void check_invariants() const;

 private:
  class Sink;
  struct Open {
    SinkId sink;
    RequestId id;  // the client's
    std::unique_ptr<JointRequest> request;
    std::size_t parts = 0;
    std::size_t held_bytes = 0;
  };

  // Returns null if the request is for Router alone.
  const topology::Keyspace* spanned_keyspace(const Request& request) const;
  void begin(SinkId sink, Request request, const topology::Keyspace& keyspace);
  void take(Response part);
  void end(std::uint64_t number);

  Router& router_;
  const MapFollower& map_;
  std::map<std::uint64_t, Open> open_;  // by number
  std::set<std::tuple<SinkId, RequestId, std::uint64_t>> of_sinks_;
  std::uint64_t last_number_ = 0;
  std::size_t held_bytes_ = 0;
};

}  // namespace rift::node
