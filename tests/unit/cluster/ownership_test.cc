#include "cluster/ownership.h"

#include <sys/stat.h>
#include <unistd.h>

#include <gtest/gtest.h>

#include "cluster/plan.h"
#include "tests/unit/cluster/folder.h"

namespace rift::cluster {
namespace {

// While this object lives, the test runs as an account other than root.
struct Nobody {
  Nobody() { EXPECT_TRUE(::geteuid() != 0 || ::seteuid(65534) == 0); }
  ~Nobody() { EXPECT_EQ(::seteuid(::getuid()), 0); }
};

TEST(Foreign, IsAFolderThatAnotherAccountKeepsToItself) {
  const test::Folder mine;
  EXPECT_EQ(why_foreign(mine.path()), std::nullopt);
  EXPECT_EQ(why_foreign(mine.path() + "/new/c"), std::nullopt);
  const Nobody nobody;
  const std::string why = why_foreign("/usr/rift-test/c").value_or("");
  EXPECT_EQ(why.find("/usr belongs to root, but you are "), 0U) << why;
  EXPECT_NE(why.find("--dir"), std::string::npos) << why;
}

// What `sudo rift cluster up` leaves behind.
TEST(Foreign, IsAClusterWithFoldersOfAnotherAccount) {
  if (::getuid() != 0) GTEST_SKIP() << "only root makes folders for others";
  const test::Folder folder;
  const std::string dir = folder.path() + "/c";
  std::filesystem::create_directories(dir + "/n1/data");
  ASSERT_TRUE(write_plan(MUST(make_plan("test", dir, 1))));
  ASSERT_EQ(::chmod(folder.path().c_str(), 0755), 0);
  ASSERT_EQ(::chmod((dir + "/n1").c_str(), 0700), 0);
  ASSERT_EQ(::chown(dir.c_str(), 65534, 65534), 0);
  {
    const Nobody nobody;
    EXPECT_EQ(why_foreign(dir).value_or("").find(dir + "/n1 belongs to root"), 0U);
  }
  ASSERT_EQ(::chown(dir.c_str(), 0, 0), 0);
  ASSERT_EQ(::chmod(dir.c_str(), 0700), 0);
  const Nobody nobody;
  EXPECT_EQ(read_plan(dir).error().detail.find(dir + " belongs to root"), 0U) << read_plan(dir).error().detail;
}

}  // namespace
}  // namespace rift::cluster
