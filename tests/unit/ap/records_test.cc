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
  Records records(PartitionId(7), Generation(1), [](ByteView, const Error&, Turn&) { return Damage::Record(); });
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

class WrongCache final : public env::Reader {
 public:
  Result<std::optional<Bytes>> get(env::Table, ByteView) override { return std::optional(Bytes("a blob reference")); }
  Result<std::optional<Bytes>> reread(env::Table, ByteView) override {
    return std::optional(wire::encode(
        causal::Envelope{.stamp = {.hlc = causal::Hlc(1), .dot = {.node = NodeId(1), .incarnation = 1, .sequence = 1}},
                         .payload = Bytes("sound")}));
  }
  Result<std::vector<env::KeyValue>> scan(env::Table, const env::Range&, std::size_t, std::size_t) override {
    return std::vector<env::KeyValue>();
  }
};

TEST(ApRecords, WrongBytesFromACacheAreNoDamage) {
  WrongCache store;
  Rng random(1);
  const auto log = make_null_log();
  TurnOutput output;
  Turn turn(Turn::Inputs{.now = {}, .reader = store, .random = random, .log = *log}, output);
  Records records(PartitionId(7), Generation(1), [](ByteView, const Error&, Turn&) { return Damage::Record(); });
  EXPECT_EQ(MUST(records.load(turn, "k")).held.value_or(causal::Envelope()).payload, Bytes("sound"));
  EXPECT_TRUE(output.batch.empty());
}

}  // namespace
}  // namespace rift::ap
