#include "base/durable_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include <gtest/gtest.h>

namespace rift {
namespace {

TEST(DurableFile, HasNoNameThatAKilledProcessCouldLeaveBehind) {
  const int probe = ::open(::testing::TempDir().c_str(), O_TMPFILE | O_WRONLY, 0600);
  if (probe < 0) GTEST_SKIP() << "this file system has no files without a name";
  ::close(probe);
  std::string folder = ::testing::TempDir() + "durable-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  DurableFile file = MUST(DurableFile::create(folder + "/file", Readers::writer));
  MUST(file.append("abc"));
  EXPECT_TRUE(std::filesystem::is_empty(folder));
  MUST(file.commit());
  EXPECT_EQ(std::filesystem::file_size(folder + "/file"), 3U);
  EXPECT_EQ(std::filesystem::remove_all(folder), 2U);
}

}  // namespace
}  // namespace rift
