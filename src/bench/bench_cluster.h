// The state of the cluster that a benchmark reads before and after a run: leader, term and
// counters. Supports RiftKV and etcd.
#pragma once

#include <map>
#include <string>

#include "bench/bench.h"

namespace rift::bench {

struct ClusterState {
  // Address of the node that leads the keyspace's first partition; in an ap keyspace, of an owner.
  // With regions, of the node that takes the unary calls.
  std::string leader;
  // Summed over the keyspace's partitions, so it grows with every election.
  std::uint64_t term = 0;
  std::map<std::string, std::uint64_t> counters;  // summed over all nodes
};

// Creates the keyspace if it does not exist, and waits until every node knows it and a put of
// `bench/start` is done.
Result<void> prepare_keyspace(const BenchOptions& options);
Result<ClusterState> read_rift_state(const BenchOptions& options);
Result<ClusterState> read_etcd_state(const BenchOptions& options);

}  // namespace rift::bench
