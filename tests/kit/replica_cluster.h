// ReplicaCluster: N replicas of one partition, each in a TurnHarness. Messages between them are
// delivered in virtual time, over links that a test can delay, drop or cut in one direction. Disks
// take time or hang. A seed always gives the same run. This is not the simulator: there are no
// nodes, frames, skew or service times. One test uses it, on its own thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "tests/kit/requests.h"
#include "tests/kit/turn_harness.h"

namespace rift::kit {

class ReplicaCluster {
 public:
  // What a factory may need for the replica that it creates. `turn` gives time, random numbers, log
  // and the store.
  struct Making {
    NodeId self;
    PartitionId partition;
    const topology::Catalog& catalog;
    const topology::Keyspace& keyspace;
    MapStore& store;
    Turn& turn;
  };
  using Factory = std::function<Result<std::unique_ptr<Replica>>(const Making& making)>;

  struct Options {
    std::uint32_t nodes = 3;
    std::uint32_t copies = 0;  // 0: on every node
    Mode mode = Mode::cp;
    std::uint64_t seed = 1;
    Duration delay_min = std::chrono::microseconds(200);  // of a message
    Duration delay_max = std::chrono::microseconds(800);
    Duration disk_delay = std::chrono::microseconds(500);  // of a sync
    double drop_probability = 0;                           // of any message
    bool log_to_stderr = false;
  };

  // Starts all replicas and lets each observe a view in which all are reachable.
  ReplicaCluster(Options options, Factory factory);

  // Time. run_until returns false if `most` passes before `done` returns true.
  Time now() const { return now_; }
  void run_for(Duration duration);
  bool run_until(const std::function<bool()>& done, Duration most = std::chrono::seconds(30));

  // Requests. Replies are kept until take_reply() or call() takes them.
  RequestId submit(NodeId node, Request request);
  std::vector<RequestId> submit(NodeId node, std::vector<Request> requests);
  std::optional<Response> take_reply(NodeId node, RequestId id) { return at(node).take_reply(id); }
  // Submits and runs until the reply arrives. Returns nothing if none arrives within `most`.
  std::optional<Response> call(NodeId node, Request request, Duration most = std::chrono::seconds(10));

  // Faults. Links are directed. A message is lost if its link is cut when it arrives.
  void cut(NodeId from, NodeId to) { cuts_.insert({from, to}); }
  void cut_both(NodeId a, NodeId b);
  void isolate(NodeId node);
  void heal() { cuts_.clear(); }
  void set_delay(NodeId from, NodeId to, Duration delay) { links_[{from, to}].delay = delay; }
  // Makes the link a slow line: each message waits until the line has carried those before it.
  void set_rate(NodeId from, NodeId to, std::uint64_t bytes_per_second) {
    links_[{from, to}].bytes_per_second = bytes_per_second;
  }
  void set_drop_probability(double probability) { options_.drop_probability = probability; }
  // `drop` sees every message sent from now on, and returns true to drop it.
  void set_filter(std::function<bool(NodeId from, const Outgoing& message)> drop) { filter_ = std::move(drop); }
  void hold_disk(NodeId node) { held_disks_.insert(node); }  // syncs do not finish
  void release_disk(NodeId node);
  void crash(NodeId node, TurnHarness::Crash kind = TurnHarness::Crash::power_loss);
  Result<void> restart(NodeId node);
  // Sets which nodes `node` considers reachable. Every replica starts with all.
  void observe(NodeId node, std::vector<NodeId> reachable);
  void observe_all(std::vector<NodeId> reachable);
  // Publishes a new map to every running replica. Replicas that start later get it too.
  void change_catalog(topology::Catalog catalog);
  // Like SIGSTOP, except that submit() and observe() still reach `node` at once.
  void pause(NodeId node) { paused_.try_emplace(node); }
  void resume(NodeId node);
  // Sets the offset of the wall clock of `node` from the common clock.
  void set_wall_offset(NodeId node, std::chrono::milliseconds offset) { wall_offsets_[node] = offset; }

  TurnHarness& at(NodeId node) { return *harnesses_.at(node); }
  TurnHarness& at(std::uint32_t node) { return at(NodeId(node)); }
  std::vector<NodeId> nodes() const;
  std::vector<NodeId> others(NodeId node) const;
  // The first running replica whose status has this role.
  std::optional<NodeId> with_role(ReplicaRole role) const;
  const topology::Catalog& catalog() const { return catalog_; }
  const topology::Keyspace& keyspace() const { return *catalog_.find("k"); }
  PartitionId partition() const { return keyspace().partitions.front().id; }
  std::uint64_t delivered() const { return delivered_; }
  std::uint64_t lost() const { return lost_; }

 private:
  struct Message {
    NodeId from;
    Outgoing outgoing;
  };
  struct SyncDone {
    NodeId node;
    std::uint64_t incarnation = 0;
  };
  struct Wake {
    NodeId node;
  };
  using Event = std::variant<Message, SyncDone, Wake>;
  struct Link {
    std::optional<Duration> delay;       // none: random
    std::uint64_t bytes_per_second = 0;  // 0: no limit
    Time free{};                         // when a slow line has carried all messages so far
  };

  bool step(Time end);  // runs the next event that is due by `end`
  void handle(Event event);
  bool wait_for_paused(const Event& event);
  void deliver(Message message);
  void set_clock(NodeId node);
  void collect(NodeId node);  // turns what the round has sent and requested into events
  void schedule(Time at, Event event);
  Result<void> start(NodeId node);

  Options options_;
  Factory factory_;
  topology::Catalog catalog_;
  Rng random_;
  Time now_;
  std::map<NodeId, std::unique_ptr<TurnHarness>> harnesses_;
  std::map<NodeId, std::vector<NodeId>> reachable_;
  std::map<NodeId, std::uint64_t> incarnations_;
  std::map<NodeId, std::size_t> syncs_scheduled_;
  std::map<NodeId, Time> wakes_scheduled_;
  std::map<NodeId, std::chrono::milliseconds> wall_offsets_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::map<std::pair<NodeId, NodeId>, Link> links_;
  std::set<NodeId> held_disks_;
  // Paused nodes, each with the events that wait for it.
  std::map<NodeId, std::vector<Event>> paused_;
  std::function<bool(NodeId, const Outgoing&)> filter_;
  std::map<std::pair<Time, std::uint64_t>, Event> events_;
  std::uint64_t next_event_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t lost_ = 0;
};

}  // namespace rift::kit
