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

 private:
  Turn turn_;  // only reads
};

Turn::Inputs with(const Turn::Inputs& inputs, env::Reader& reader, Rng& random) {
  return {.now = inputs.now,
          .reader = reader,
          .pressure = inputs.pressure,
          .space = inputs.space,
          .random = random,
          .log = inputs.log,
          .recorder = inputs.recorder,
          .places = inputs.places,
          .takes_notes = inputs.takes_notes};
}

// What one shard uses during the round.
struct Shard {
  Shard(const ParallelRound& round, std::uint64_t seed)
      : random(seed),
        cache(round.cache),
        store(with(round.inputs, cache, random), round.output),
        turn(with(round.inputs, store, random), output) {}

  Rng random;
  RecordCache::Visitor cache;
  ThroughBatch store;
  TurnOutput output;
  Turn turn;
};

}  // namespace

bool ParallelRound::run(std::span<ReplicaWork> works) {
  const auto shares_state = [](const ReplicaWork& work) { return work.replica->shares_state(); };
  // The first item has all replicas that share state, or else one replica, as each other item has.
  const auto first = static_cast<std::size_t>(std::max<std::ptrdiff_t>(1, std::ranges::count_if(works, shares_state)));
  if (works.size() <= first) return false;
  std::stable_partition(works.begin(), works.end(), shares_state);

  const std::uint64_t seed = inputs.random.next();
  std::vector<std::unique_ptr<Shard>> used(shards.count());
  const std::size_t items = works.size() - first + 1;
  shards.run(items, [&](env::Shards::Share share) {
    auto& shard = used[share.shard];
    if (!shard) shard = std::make_unique<Shard>(*this, seed + share.shard);
    for (ReplicaWork& work : share.item == 0 ? works.first(first) : works.subspan(first + share.item - 1, 1))
      work.run(shard->turn, {.output = shard->output, .pending = pending, .shards = std::min(items, shards.count())});
  });
  std::erase(used, nullptr);
  if (used.size() > 1) MARK(inputs.recorder, "node.round_on_several_shards");
  for (const auto& shard : used) {
    cache.learn_from(shard->cache);
    output.append(std::move(shard->output));
  }
  return true;
}

}  // namespace rift::node
