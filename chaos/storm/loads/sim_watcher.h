// A simulated client that watches a whole keyspace from its first revision on, with a caller::Watch
// (the logic of the SDK). Its messages arrive after random delays and in order, as on a stream.
// After a run, judge_watchers() compares the delivered events with the acknowledged writes and with
// the events of the other watchers.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "caller/watch.h"
#include "chaos/run/sim_store.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::storm {

class SimWatcher {
 public:
  // `range` must be a whole cp keyspace from revision 1 on.
  SimWatcher(sim::World& world, sim::SimClient::Nodes& nodes, SinkId sink, caller::WatchRange range);

  void start() { fetch_map(); }
  // Call this when a node has gone down: its streams end.
  void node_down(NodeId node);
  void stop();

  // All events that were delivered, by partition and in order.
  const std::map<PartitionId, std::vector<Event>>& events() const { return events_; }
  std::map<PartitionId, Revision> position() const { return watch_.position(); }
  const std::vector<std::string>& failures() const { return failures_; }
  const std::optional<Response>& ended() const { return watch_.ended(); }
  std::uint64_t resumes() const { return watch_.resumes(); }

 private:
  class Sink;
  struct Link {
    std::uint64_t life = 0;      // incarnation of the node that the sink is attached to
    std::set<RequestId> open{};  // requests that expect more answers
    Time last_arrival{};         // keeps the answers in order
  };

  void pump();
  void send(caller::Send send);
  void cancel(const caller::WatchCancel& cancel);
  void answer(NodeId node, std::uint64_t life, Response response);
  void take(caller::WatchBatch batch);
  void fetch_map();
  void arm();
  Duration delay() { return world_.random().between(std::chrono::microseconds(30), std::chrono::microseconds(500)); }

  sim::World& world_;
  sim::SimClient::Nodes& nodes_;
  SinkId sink_;
  caller::Watch watch_;
  std::map<NodeId, Link> links_;
  std::map<PartitionId, std::vector<Event>> events_;
  std::vector<std::string> failures_;
  std::uint64_t timer_ = 0;  // the newest timer; older ones do nothing when they fire
};

// Each watcher must have received every revision of every partition from 1 on, once and in order,
// with the same events as the others. Every acknowledged write must be among them. A watch may end
// early only because the history that it needs was compacted.
void judge_watchers(const std::vector<std::unique_ptr<SimWatcher>>& watchers, const topology::Keyspace& keyspace,
                    const std::vector<run::Answered>& answers, std::vector<std::string>& failures);

}  // namespace rift::chaos::storm
