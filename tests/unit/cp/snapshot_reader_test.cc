#include "cp/snapshot/snapshot_reader.h"

#include "group.h"

namespace rift::cp {
namespace {

class Reader : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int i = 0; i < 20; ++i) group.write(kit::put("k" + std::to_string(i), std::string(40, 'x')));
    group.expect_convergence();
  }
  SnapshotReader reader(const SnapshotLimits& limits) {
    auto& store = group.at(NodeId(1)).store();
    return {MUST(find_space(group.partition(), store)), store.pin(), limits};
  }
  Group group;
};

TEST_F(Reader, AllChunksTogetherAreTheState) {
  SnapshotReader small = reader({.chunk_bytes = 200});
  std::vector<wire::StateRecord> records;
  std::uint64_t sum = 0;
  while (!small.is_at_end()) {
    const auto chunk = MUST(small.next());
    EXPECT_EQ(chunk.last, small.is_at_end());
    records.insert(records.end(), chunk.records.begin(), chunk.records.end());
    sum = chunk.sum;
  }
  const auto whole = MUST(reader({}).next());
  EXPECT_TRUE(whole.last);
  EXPECT_EQ(whole.records, records);
  EXPECT_EQ(whole.sum, sum);
}

TEST_F(Reader, GoesBackToALostChunk) {
  SnapshotReader small = reader({.chunk_bytes = 200});
  MUST(small.next());
  const auto lost = small.position();
  const auto chunk = MUST(small.next());
  MUST(small.next());
  small.go_to(lost);
  EXPECT_EQ(MUST(small.next()), chunk);
}

}  // namespace
}  // namespace rift::cp
