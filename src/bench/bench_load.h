// What the two shapes of a benchmark's load (unary and pipe) share: the plan, the choice of keys
// and the counting of results. Used by run_bench(), which blocks until the load is over.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/rng.h"
#include "base/steady.h"
#include "bench/bench.h"
#include "bench/bench_cluster.h"

namespace rift::bench {

struct LoadPlan {
  const BenchOptions* options = nullptr;
  bool fill = false;  // put every key once, as fast as possible, then stop
  std::string value;
};

// Paces one closed loop: chooses the next key, says when the load is over, and counts the results.
// Belongs to one thread. `plan` must outlive it.
class Pacer {
 public:
  // The load begins at `begin`. To fill, this loop takes the keys `client`, `client` + `clients`
  // and so on. Otherwise it takes random keys.
  Pacer(const LoadPlan& plan, std::uint32_t client, std::uint32_t clients, Time begin);
  std::optional<std::string> next(Time now);  // nothing: the load is over
  void ended(Time started, Time now, Outcome outcome, const std::string& why);
  LoadResult take_result();

 private:
  const LoadPlan& plan_;
  Rng rng_;
  std::uint64_t next_key_;
  std::uint64_t stride_;
  Time begin_;
  Time measure_from_;
  Time until_;
  LoadResult result_;
};

// `address` is the node that receives the unary calls: the leader.
Result<LoadResult> run_unary_load(const LoadPlan& plan, const std::string& address);
Result<LoadResult> run_pipe_load(const LoadPlan& plan);

// What run_bench() does with the cluster. Tests replace it.
struct BenchSteps {
  std::function<Result<ClusterState>(const BenchOptions&)> read_state;
  std::function<Result<LoadResult>(const LoadPlan&, const std::string& leader)> run_load;
};
Result<BenchResult> run_bench(const BenchOptions& options, const ShowPhase& show, const BenchSteps& steps);

}  // namespace rift::bench
