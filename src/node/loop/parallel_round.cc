#include "node/loop/parallel_round.h"

#include <algorithm>
#include <memory>
#include <vector>

namespace rift::node {
namespace {

// The store as the loop's Turn has left it: with the writes of its jobs, and with those of earlier
// rounds that are not stored yet.
class ThroughBatch final : public env::Reader {
 public:
  ThroughBatch(const Turn::Inputs& inputs, TurnOutput& output) : turn_(inputs, output) {}
  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override { return turn_.get(table, key); }
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override {
    return turn_.scan(table, range, keys_max, bytes_max);
  }
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override { return turn_.reread(table, key); }
  void prefetch(env::Table table, const env::ListKeys& keys) override { turn_.prefetch(table, keys); }

 private:
  Turn turn_;  // only reads
};

using Postponed = std::vector<std::pair<PartitionId, SerialWork>>;

Turn::Inputs with(const Turn::Inputs& inputs, env::Reader& reader, Rng& random, Postponed* postponed = nullptr) {
  return {.now = inputs.now,
          .reader = reader,
          .pressure = inputs.pressure,
          .space = inputs.space,
          .random = random,
          .log = inputs.log,
          .recorder = inputs.recorder,
          .places = inputs.places,
          .takes_notes = inputs.takes_notes,
          .waves = inputs.waves,
          .postponed = postponed};
}

// What one shard uses during the round.
struct Shard {
  Shard(const ParallelRound& round, std::uint64_t seed)
      : random(seed),
        cache(round.cache),
        store(with(round.inputs, cache, random), round.output),
        turn(with(round.inputs, store, random, &postponed), output) {}

  Rng random;
  Postponed postponed;
  RecordCache::Visitor cache;
  ThroughBatch store;
  TurnOutput output;
  Turn turn;
};

}  // namespace

void ParallelRound::run(std::span<ReplicaWork> works) {
  const std::uint64_t seed = inputs.random.next();
  std::vector<std::unique_ptr<Shard>> used(shards.count());
  const std::size_t items = works.size();
  shards.run(items, [&](env::Shards::Share share) {
    auto& shard = used[share.shard];
    if (!shard) shard = std::make_unique<Shard>(*this, seed + share.shard);
    works[share.item].run(shard->turn,
                          {.output = shard->output, .pending = pending, .shards = std::min(items, shards.count())});
  });
  std::erase(used, nullptr);
  if (used.size() > 1) MARK(inputs.recorder, "node.round_on_several_shards");
  std::vector<RecordCache::Visitor*> visitors;
  for (const auto& shard : used) {
    visitors.push_back(&shard->cache);
    output.append(std::move(shard->output));
  }
  cache.learn_from(visitors);
  Turn turn(inputs, output);
  for (const auto& shard : used) {
    for (const auto& [partition, work] : shard->postponed) {
      turn.begin(partition);
      if (const auto done = work(turn); !done) output.failures.emplace_back(partition, done.error().detail);
      turn.end();
    }
  }
}

}  // namespace rift::node
