// What the hot rooms cost by themselves, without threads, network or syncs. Each benchmark handles
// batches of 64 puts of 100 bytes over 10,000 keys, and reports puts per second of CPU.
#include <filesystem>

#include <benchmark/benchmark.h>

#include "caller/caller.h"
#include "engine/engine.h"
#include "node/loop/record_cache.h"
#include "raft/raft.h"
#include "server/allocator.h"
#include "tests/unit/ap/ap_cluster.h"
#include "tests/unit/cp/apply_bench.h"
#include "wire/frame.h"

namespace rift {
namespace {

constexpr std::size_t batch_size = 64;

// Draws the puts, and counts them.
class Puts {
 public:
  explicit Puts(benchmark::State& state) : state_(state) {
    for (int i = 0; i < 10'000; ++i) keys_.emplace_back(fmt::format("bench/{:010}", i));
  }
  ~Puts() { state_.SetItemsProcessed(state_.iterations() * std::int64_t{batch_size}); }

  const Bytes& key() { return keys_[rng_.below(keys_.size())]; }
  std::vector<wire::Command> commands() {
    std::vector<wire::Command> all;
    while (all.size() < batch_size) all.push_back({.key = key(), .value = value, .condition = {}, .op = {}});
    return all;
  }
  env::WriteBatch rows() {
    env::WriteBatch batch;
    while (batch.size() < batch_size) batch.put(env::Table::state_ap, key(), value);
    return batch;
  }

  const Bytes value = std::string(100, 'v');

 private:
  benchmark::State& state_;
  Rng rng_{1};
  std::vector<Bytes> keys_;
};

void wire_encodes_and_decodes(benchmark::State& state) {
  Puts puts(state);
  const auto commands = puts.commands();
  for (auto _ : state) {
    const wire::FramePart part{.partition = PartitionId(1), .message = wire::encode_commands(commands)};
    const auto frame = MUST(wire::decode_frame(wire::encode_frame({.epoch = {}, .parts = {part}})));
    benchmark::DoNotOptimize(MUST(wire::decode_commands(frame.parts.front().message)));
  }
}
BENCHMARK(wire_encodes_and_decodes);

// The log stays in memory, so nothing is read back.
struct NoLog final : raft::LogReader {
  Result<std::vector<raft::Entry>> read(LogIndex, LogIndex, std::size_t) override { return fail(Code::io, "no log"); }
  Result<std::optional<Term>> term(LogIndex) override { return std::optional(Term(1)); }
};

// Delivers messages and finishes writes at once, until all replicas are quiet.
void settle(std::vector<raft::Raft>& group, const raft::Context& context) {
  for (bool is_busy = true; std::exchange(is_busy, false);) {
    for (std::uint32_t n = 1; n <= group.size(); ++n) {
      raft::Raft& replica = group[n - 1];
      raft::Effects effects = MUST(replica.take(context));
      if (effects.self_ack) MUST(replica.log_durable(*effects.self_ack, context));
      for (auto* messages : {&effects.send_now, &effects.when_durable}) {
        for (auto& [to, message] : *messages) MUST(group[to.value() - 1].step(NodeId(n), std::move(message), context));
        is_busy = is_busy || !messages->empty();
      }
      replica.applied(replica.applicable());
    }
  }
}

void raft_commits_on_three(benchmark::State& state) {
  Puts puts(state);
  NoLog log;
  const raft::Context context{.now = Time(std::chrono::hours(1)), .log = log};
  const raft::Config config{.voters = kit::nodes_of({1, 2, 3})};
  std::vector<raft::Raft> group;
  for (const NodeId self : config.voters)
    group.push_back(MUST(raft::Raft::create({.self = self}, raft::founded(config), Rng(1), Time())));
  MUST(group.front().tick(context));
  settle(group, context);
  const raft::Proposal entry{.payload = wire::encode_commands(puts.commands())};
  for (auto _ : state) {
    MUST(group.front().propose({&entry, 1}, context));
    settle(group, context);
  }
  ASSERT(group.front().commit() == group.front().last_index());
}
BENCHMARK(raft_commits_on_three);

// This one and the next include the ordered maps that stand in for the store.
void cp_applies(benchmark::State& state) {
  Puts puts(state);
  cp::ApplyBench applier;
  for (auto _ : state) benchmark::DoNotOptimize(applier.apply(puts.commands()));
}
BENCHMARK(cp_applies);

void ap_writes_on_three(benchmark::State& state) {
  Puts puts(state);
  ap::ApCluster cluster;
  for (auto _ : state) {
    std::vector<Request> requests;
    while (requests.size() < batch_size) requests.push_back(kit::put(puts.key(), puts.value));
    const auto ids = cluster.submit(NodeId(1), std::move(requests));
    cluster.run_for(std::chrono::milliseconds(5));
    for (const RequestId id : ids) ASSERT(cluster.take_reply(NodeId(1), id).value().outcome == Outcome::done);
  }
}
BENCHMARK(ap_writes_on_three);

// The argument is the size of the cache: the smaller one must evict.
void node_caches_records(benchmark::State& state) {
  Puts puts(state);
  kit::MapStore store;
  node::RecordCache cache(store, static_cast<std::size_t>(state.range()));
  for (auto _ : state) {
    const env::WriteBatch rows = puts.rows();
    for (std::size_t i = 0; i < rows.size(); ++i) MUST(cache.get(rows.at(i).table, rows.at(i).key));
    cache.applied(rows);
  }
}
BENCHMARK(node_caches_records)->Arg(limits::mebi)->Arg(64 * limits::mebi);

struct NoExecutor final : env::Executor {
  void post(Task) override {}
  void arm(Time, Task) override {}
};

void engine_applies(benchmark::State& state) {
  Puts puts(state);
  std::string folder = std::filesystem::temp_directory_path() / "rift-micro-XXXXXX";
  ASSERT(::mkdtemp(folder.data()) != nullptr);
  NoExecutor executor;
  const auto log = make_null_log();
  auto store = MUST(engine::RocksEngine::create({.path = folder, .executor = executor, .log = *log}));
  for (auto _ : state) MUST(store->apply(puts.rows()));
  store.reset();
  std::filesystem::remove_all(folder);
}
BENCHMARK(engine_applies);

void caller_sends_and_completes(benchmark::State& state) {
  Puts puts(state);
  const Time now(std::chrono::hours(1));
  caller::Caller caller({}, Rng(1));
  caller.observe(std::make_shared<const topology::Catalog>(kit::catalog_of(3, Mode::cp)), now);
  std::uint64_t id = 0;
  for (auto _ : state) {
    for (std::size_t i = 0; i < batch_size; ++i)
      caller.submit(RequestId(++id), {.keyspace = "k", .verb = Verb::put, .key = puts.key(), .value = puts.value}, now);
    for (auto sends = caller.take_sends(); !sends.empty(); sends = caller.take_sends()) {
      for (const caller::Send& send : sends) caller.receive(refuse(send.request.id, Code::ok, ""), now);
    }
    ASSERT(caller.take_completions().size() == batch_size);
  }
}
BENCHMARK(caller_sends_and_completes);

}  // namespace
}  // namespace rift

BENCHMARK_MAIN();
