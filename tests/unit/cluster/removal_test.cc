#include "cluster/removal.h"

#include <gmock/gmock.h>

#include "cluster/folder_lock.h"
#include "cluster/plan.h"
#include "env/fault_board.h"
#include "tests/unit/cluster/folder.h"

namespace rift::cluster {
namespace {

namespace fs = std::filesystem;

using testing::ElementsAre;
using testing::IsEmpty;

// The folder of a cluster of two nodes that is down.
struct Removal : testing::Test {
  Removal() {
    for (const std::string node : {"c/n1", "c/n2"}) {
      fs::create_directories(folder.path() + "/" + node + "/data/store");
      for (const char* name : {"/node.toml", "/log", "/log.1", "/data/store/000012.sst"})
        folder.write(node + name, "x");
    }
    for (const char* name : {"c/lock", "c/supervisor.log", "c/supervisor.log.1"}) folder.write(name, "x");
    EXPECT_TRUE(write_plan(MUST(make_plan("test", dir, 2))));
  }
  test::Folder folder;
  const std::string dir = folder.path() + "/c";
};

TEST_F(Removal, LeavesNothingOfACluster) {
  ASSERT_TRUE(env::FaultBoard::create(dir + "/n1/faults"));
  EXPECT_THAT(MUST(remove_cluster(dir)), IsEmpty());
  EXPECT_FALSE(fs::exists(dir));
  EXPECT_EQ(remove_cluster(dir).error().code, Code::invalid);
  EXPECT_FALSE(fs::exists(dir)) << "the lock would make it";
}

TEST_F(Removal, TouchesNothingThatIsNotTheClusters) {
  folder.write("c/n1/notes", "mine");
  folder.write("c/n1/faults", std::string(100, 'x'));
  fs::create_directory(folder.path() + "/elsewhere");
  fs::create_directory(folder.path() + "/elsewhere/store");
  folder.write("elsewhere/store/000007.sst", "precious");
  fs::remove_all(dir + "/n2/data");
  fs::create_directory_symlink(folder.path() + "/elsewhere", dir + "/n2/data");
  fs::create_directory(dir + "/n2/log.2");
  EXPECT_THAT(MUST(remove_cluster(dir)), ElementsAre(dir + "/n1", dir + "/n2"));
  EXPECT_EQ(folder.read("c/n1/notes"), "mine");
  EXPECT_EQ(folder.read("c/n1/faults"), std::string(100, 'x'));
  EXPECT_EQ(folder.read("elsewhere/store/000007.sst"), "precious");
  EXPECT_FALSE(fs::exists(dir + "/n1/data"));
  EXPECT_FALSE(fs::exists(dir + "/cluster.json"));
}

TEST_F(Removal, FollowsNoLinkInThePlaceOfANode) {
  fs::rename(dir + "/n2", folder.path() + "/elsewhere");
  fs::create_directory_symlink(folder.path() + "/elsewhere", dir + "/n2");
  EXPECT_THAT(MUST(remove_cluster(dir)), ElementsAre(dir));
  EXPECT_EQ(folder.read("elsewhere/data/store/000012.sst"), "x");
  EXPECT_EQ(folder.read("elsewhere/log"), "x");
}

TEST_F(Removal, IsRefusedWhileTheClusterIsUpAndWhereThereIsNone) {
  {
    const FolderLock up = MUST(FolderLock::take(dir));
    EXPECT_EQ(remove_cluster(dir).error().code, Code::already_exists);
  }
  fs::rename(dir + "/cluster.json", dir + "/other.json");
  EXPECT_EQ(remove_cluster(dir).error().code, Code::invalid);
  EXPECT_EQ(folder.read("c/n1/data/store/000012.sst"), "x");
}

TEST_F(Removal, LeavesALinkThatLedToTheFolder) {
  const std::string link = folder.path() + "/link";
  fs::create_directory_symlink(dir, link);
  EXPECT_THAT(MUST(remove_cluster(link)), IsEmpty());
  EXPECT_TRUE(fs::is_empty(dir)) << "the next cluster can be made behind the link";
}

}  // namespace
}  // namespace rift::cluster
