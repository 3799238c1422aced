#include "node/loop/sync_queue.h"

#include <gtest/gtest.h>

namespace rift::node {
namespace {

TEST(SyncQueue, ReleasesWhatWaitsForABatchOnceThatIsDurable) {
  SyncQueue queue;
  queue.on_stored();
  queue.add([] {});
  ASSERT_TRUE(queue.hold({Outgoing{}}, {}));
  queue.on_stored();
  ASSERT_TRUE(queue.hold({}, {Reply{}}));
  EXPECT_FALSE(queue.take());
  queue.on_synced(1);
  const auto first = queue.take();
  ASSERT_TRUE(first);
  EXPECT_EQ(first->sends.size(), 1U);
  EXPECT_EQ(first->tasks.size(), 1U);
  EXPECT_FALSE(queue.take());
  queue.on_synced(2);
  EXPECT_TRUE(queue.take());
}

TEST(SyncQueue, HoldsNothingWhileAllIsDurable) {
  SyncQueue queue;
  EXPECT_FALSE(queue.hold({}, {}));
  EXPECT_TRUE(queue.hold({}, {Reply{}}));
  EXPECT_TRUE(queue.take());
}

}  // namespace
}  // namespace rift::node
