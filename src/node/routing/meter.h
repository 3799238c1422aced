// Measures the requests of this node's clients: it keeps the histograms, logs slow requests, and
// collects the steps of those whose client has asked for a trace. Used by Router, on the shard's
// thread.
#pragma once

#include <map>

#include "base/log.h"
#include "kv/latencies.h"
#include "replica/turn.h"

namespace rift::node {

// What the meter needs to know when a request ends.
struct Arrival {
  RequestKind kind;
  PartitionId partition;
  Time at;
};

class Meter {
 public:
  Meter(NodeId self, Duration slow_after, Log& log) : self_(self), slow_after_(slow_after), log_(log) {}

  // `request` is the node's own id.
  void begin_trace(RequestId request, const Tracing& tracing, Time now);
  bool takes_notes() const { return explained_ > 0; }
  // Ignores notes of other requests, and repeated ones.
  void note(const Note& note, Time now);
  // Adds the trace to the response, if there is one.
  void end(const Arrival& arrival, Response& response, Time now);
  Boxed<Trace> take_trace(RequestId request);

  const Latencies& latencies() const { return latencies_; }

 private:
  struct Traced {
    Time begun;
    bool explains = false;
    Trace trace{};
  };

  const NodeId self_;
  const Duration slow_after_;
  Log& log_;
  Latencies latencies_;
  std::map<RequestId, Traced> traced_;
  std::size_t explained_ = 0;  // of traced_
  Time logs_from_{};           // slow requests come in crowds, so one a second is logged
};

}  // namespace rift::node
