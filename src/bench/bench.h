// The load generator behind `rift bench`: a closed loop that keeps a fixed number of operations in
// flight. It measures RiftKV, by unary calls or the SDK's pipe, or etcd by unary calls. The bench
// verb calls it on the main thread and blocks for the whole run.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/outcome.h"
#include "base/result.h"
#include "base/time.h"
#include "bench/load_result.h"
#include "kv/request.h"

namespace rift::bench {

// unary: one gRPC call per operation. pipe: the SDK, which sends operations in batches.
enum class BenchShape : std::uint8_t { unary, pipe };
// empty: a server that answers KvService.Execute at once, without a store (benchmarks/floors.cc).
enum class BenchTarget : std::uint8_t { rift, etcd, empty };
std::string_view to_string(BenchTarget target);

struct BenchOptions {
  std::vector<std::string> endpoints;  // all nodes, "host:port"
  BenchTarget target = BenchTarget::rift;
  BenchShape shape = BenchShape::pipe;
  Verb verb = Verb::put;           // put or get
  std::string keyspace = "bench";  // created with `mode` if it does not exist
  Mode mode = Mode::cp;
  Level level = Level::unspecified;  // unspecified: the keyspace's default
  std::uint32_t clients = 1;         // connections
  std::uint32_t in_flight = 64;      // operations, over all clients
  std::uint32_t value_size = 100;
  std::uint32_t keys = 10'000;
  bool has_keys = false;  // gets need not write them first
  Duration duration = std::chrono::seconds(10);
  Duration warmup = std::chrono::seconds(1);
  std::vector<int> server_pids{};  // processes of this machine whose CPU time is measured
  std::string region{};            // of the clients; see ClientOptions
};

struct BenchResult {
  LoadResult load;
  std::uint64_t elections = 0;
  // Growth of each node counter from the start of the warm-up, per operation done since then.
  std::map<std::string, double> per_operation;
  // CPU time in the same span, per operation: of this process, and of all in `server_pids`.
  Duration client_cpu{};
  Duration servers_cpu{};
};

// Called when a phase begins. `line` returns its progress as text; any thread may call it until the
// returned object is destroyed, which ends the phase.
using ShowPhase = std::function<std::shared_ptr<void>(std::function<std::string()> line)>;

Result<void> check(const BenchOptions& options);
// Expects options that pass check().
Result<BenchResult> run_bench(const BenchOptions& options, const ShowPhase& show);

// The CPU time that these processes have used so far, in all their threads and in the kernel.
Result<Duration> cpu_time_of(const std::vector<int>& pids);

}  // namespace rift::bench
