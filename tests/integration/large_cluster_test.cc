// `rift cluster up` with many nodes, whose thousands of connections come up at the same time.
#include <gmock/gmock.h>
#include <sys/resource.h>

#include <chrono>
#include <ctime>

#include "client/admin.h"
#include "cluster/plan.h"
#include "tests/integration/program.h"

namespace rift::large_cluster_test {
namespace {

class LargeCluster : public testing::Test {
 protected:
  ~LargeCluster() override { run({"cluster", "down"}); }
  test::Finished run(std::vector<std::string> arguments) const {
    arguments.insert(arguments.end(), {"--dir", dir_});
    return test::Program(folder_).run(std::move(arguments));
  }

  test::Folder folder_;
  const std::string dir_ = folder_.path() + "/c";
};

// 32 idle nodes need most of two cores. If other programs use those, take the fewest nodes that
// still yield to the proxies.
std::string nodes_that_fit() {
  const auto began = std::chrono::steady_clock::now();
  const std::clock_t used_before = std::clock();
  while (std::chrono::steady_clock::now() < began + std::chrono::milliseconds(500)) continue;
  const bool has_a_core = std::clock() - used_before > CLOCKS_PER_SEC * 4 / 10;
  return has_a_core ? "32" : "13";
}

TEST_F(LargeCluster, UpReturnsOnlyWhenEveryNodeCanServe) {
  const std::string nodes = nodes_that_fit();
  const test::Finished up = run({"cluster", "up", "--nodes", nodes});
  ASSERT_EQ(up.exit, 0) << up.err;
  EXPECT_THAT(up.out, testing::Not(testing::HasSubstr("excluded")));
  for (const cluster::NodePlan& node : MUST(cluster::read_plan(dir_)).nodes) {
    const NodeStatus status = MUST(AdminClient(node.listen).status()).status;
    EXPECT_GT(status.replicas.at(0).applied, LogIndex()) << to_string(node.node);
    EXPECT_GE(::getpriority(PRIO_PROCESS, static_cast<id_t>(node.pid)), 8) << "it must yield to the proxies";
  }
  const test::Finished created = run({"keyspace", "create", "bank", "--mode", "cp", "--via", "n" + nodes});
  EXPECT_EQ(created.exit, 0) << created.out << created.err;
}

}  // namespace
}  // namespace rift::large_cluster_test
