// The cp load of a mixed run, on several partitions. Redis clients on all nodes change
// a set and counters, create and delete keys, and race against a WATCH. Other clients scan those
// keys across the partitions, and repeat increments with their request ids.
#pragma once

#include <list>

#include "chaos/storm/loads/collection_load.h"
#include "chaos/storm/loads/element_judge.h"
#include "chaos/storm/loads/redis_multi_load.h"
#include "chaos/storm/loads/sim_redis_port.h"

namespace rift::chaos::storm {

class RedisLoad {
 public:
  static topology::KeyspaceSpec keyspace();
  explicit RedisLoad(sim::Cluster& cluster);

  void start(Time end);
  void node_down(NodeId node) { client_.node_down(node); }
  // Call this at rest. Reads everything once more, which must succeed, and judges all reads.
  void judge(std::vector<std::string>& failures);

 private:
  using Lines = std::vector<std::string>;
  SimRedisPort* any_port();  // null if its node is down
  void send(const std::string& commands, SimRedisPort::Done done);
  void write(const std::string& command, ElementJudge::Write& write, std::function<void()> if_done = {});
  void note_read(const std::string& key, Time invoke, std::set<std::string> elements);
  void act();
  void add_and_remove(const std::string& key, const char* add, const char* remove);
  void increment();
  void read_set();
  void read_counter(std::uint64_t number);
  void scan(Time invoke, const Bytes& cursor, std::set<std::string> keys);
  std::string new_tag();
  void race_with_watch();
  void watch_across_compaction();
  void compact_past(const std::string& key, const std::function<void()>& then);
  Rng& random() { return cluster_.world().random(); }
  Time now() { return cluster_.world().now(); }

  sim::Cluster& cluster_;
  std::shared_ptr<const topology::Catalog> map_;
  sim::SimClient client_;
  std::map<NodeId, std::list<SimRedisPort>> ports_;  // one for each incarnation
  std::vector<NodeId> nodes_;                        // to which clients connect
  const bool has_bulk_ = random().chance(0.8);       // otherwise the ports act as during an upgrade
  CollectionLoad collections_{cluster_, std::bind_front(&RedisLoad::send, this)};
  RedisMultiLoad multis_{cluster_, std::bind_front(&RedisLoad::send, this)};
  ElementJudge judge_;
  std::uint64_t names_ = 0;
  std::uint64_t increments_ = 0;
  std::uint64_t reads_ = 0;
  std::vector<std::string> failures_;
};

}  // namespace rift::chaos::storm
