// A client's request that spans the partitions of a keyspace: how it is split into one part for
// each, and how their answers are joined. FanOut sends the parts. No I/O.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "kv/request.h"
#include "topology/catalog.h"

namespace rift::node {

class JointRequest {
 public:
  virtual ~JointRequest() = default;

  // The parts to send first, at least one. The id of each is its index here.
  virtual std::vector<Request> parts() = 0;
  struct Progress {
    std::optional<Response> answer{};  // for the client; the last one unless it says `more`
    std::optional<Request> again{};    // the same part, to be sent once more
  };
  // Takes an answer whose id is the index of its part.
  virtual Progress take(Response part) = 0;
};

// Each takes a valid request without its cursor. Errors: invalid.
Result<std::unique_ptr<JointRequest>> join_multi_get(const Request& request, const topology::Keyspace& keyspace);
Result<std::unique_ptr<JointRequest>> join_scan(const Request& request, ByteView cursor,
                                                const topology::Keyspace& keyspace);
Result<std::unique_ptr<JointRequest>> join_watch(const Request& request, ByteView cursor,
                                                 const topology::Keyspace& keyspace);

}  // namespace rift::node
