#include "ap/storage/records.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "tests/kit/map_store.h"

namespace rift::ap {
namespace {

// A delete keeps a small record of the key. A store on a full disk frees the space of the value
// only if it is told that this record stands for a delete.
TEST(ApRecords, ADeleteTellsTheStoreWhereSpaceCanBeFreed) {
  kit::MapStore store;
  Rng random(1);
  const auto log = make_null_log();
  TurnOutput output;
  Turn turn(Turn::Inputs{.now = {}, .reader = store, .random = random, .log = *log}, output);
  Records records(PartitionId(7), Generation(1), [](const Error&, Turn&) { return false; });
  const auto write = [&](causal::Kind kind, std::uint64_t sequence) {
    causal::Envelope envelope;
    envelope.kind = kind;
    envelope.stamp = {.hlc = causal::Hlc(sequence), .dot = {.node = NodeId(1), .incarnation = 1, .sequence = sequence}};
    auto slot = MUST(records.load(turn, "k"));
    EXPECT_TRUE(records.merge(turn, slot, envelope).stored);
    return output.batch.at(output.batch.size() - 1).is_tombstone;
  };
  EXPECT_FALSE(write(causal::Kind::value, 1));
  EXPECT_TRUE(write(causal::Kind::tombstone, 2));
  EXPECT_FALSE(write(causal::Kind::value, 3)) << "a value after a delete";
}

}  // namespace
}  // namespace rift::ap
