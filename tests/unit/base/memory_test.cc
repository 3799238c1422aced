#include "base/memory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace rift {
namespace {

TEST(Memory, TheLowestLimitOfTheCgroupAndItsAncestorsCounts) {
  std::string root = testing::TempDir() + "rift-memory-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const auto write = [&](const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text << '\n';
  };
  const std::uint64_t machine = usable_memory(root);
  write("/proc/self/cgroup", "0::/system.slice/riftkv.service");
  write("/sys/fs/cgroup/system.slice/riftkv.service/memory.max", "max");
  EXPECT_EQ(usable_memory(root), machine);
  write("/sys/fs/cgroup/system.slice/memory.max", "3000");
  EXPECT_EQ(usable_memory(root), 3000U);
  write("/sys/fs/cgroup/system.slice/riftkv.service/memory.high", "2000");
  EXPECT_EQ(usable_memory(root), 2000U);
  write("/proc/self/cgroup", "5:cpu,cpuacct:/docker/a\n4:memory:/docker/a");
  write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "5000");
  EXPECT_EQ(usable_memory(root), 5000U);
  std::filesystem::remove_all(root);
}

TEST(Memory, CachesLeaveMostOfIt) {
  EXPECT_EQ(default_cache_memory(256 * limits::mebi), cache_memory_min);
  EXPECT_EQ(default_cache_memory(1024 * limits::mebi), 128 * limits::mebi);
  EXPECT_EQ(default_cache_memory(5120 * limits::mebi, 5), 128 * limits::mebi);
}

}  // namespace
}  // namespace rift
