// `rift cluster up` with many nodes, whose thousands of connections come up at the same time.
#include <gmock/gmock.h>
#include <sys/resource.h>

#include <string>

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

  void expect_that_all_serve_after_up(const std::string& nodes) const {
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

  test::Folder folder_;
  const std::string dir_ = folder_.path() + "/c";
};

// 13 are the fewest nodes that yield to the proxies.
TEST_F(LargeCluster, UpReturnsOnlyWhenEveryNodeCanServe) { expect_that_all_serve_after_up("13"); }

// The pings of 32 idle nodes take most of two cores, so this test needs an idle machine.
TEST_F(LargeCluster, ThirtyTwoNodesComeUp) { expect_that_all_serve_after_up("32"); }

}  // namespace
}  // namespace rift::large_cluster_test
