#include "kv/full_disk.h"

#include <gtest/gtest.h>

namespace rift {
namespace {

TEST(FullDisk, IsDescribedWithWhatIsFreeAndWhatIsKept) {
  const env::Space space{.free_bytes = 210 << 20, .reserve_bytes = 310 << 20};
  EXPECT_EQ(describe_full_disk(NodeId(2), space),
            "the disk of n2 is full: 210 MiB are free, and 310 MiB are reserved for the storage engine");
  EXPECT_EQ(describe_full_disk(NodeId(2), {}), "the disk of n2 is full");
}

}  // namespace
}  // namespace rift
