// Three real nodes with a cp and an ap keyspace, shared by the tests of a file.
#pragma once

#include <sys/socket.h>

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "cluster/plan.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift::cli_test {

using nlohmann::json;
using test::Finished;
using test::Folder;
using test::Program;
using test::schema_error;

enum : int { done = 0, usage = 1, not_done = 2, unknown = 3, unreachable = 5 };

class CliTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    folder_ = new Folder;
    program_ = new Program(*folder_, {"XDG_STATE_HOME=" + folder_->path()});
    const Finished up = program_->run({"cluster", "up", "--nodes", "3", "-o", "json"});
    ASSERT_EQ(up.exit, done) << up.out << up.err;
    ASSERT_EQ(schema_error(up.out, "cluster_up"), "");
    ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, done);
    ASSERT_EQ(run({"keyspace", "create", "carts", "--mode", "ap"}).exit, done);
  }
  static void TearDownTestSuite() {
    EXPECT_EQ(run({"cluster", "down"}).exit, done);
    delete program_;
    delete folder_;
  }
  void TearDown() override {
    EXPECT_EQ(run({"net", "heal"}).exit, done);
    EXPECT_TRUE(test::eventually(all_reach_each_other));
  }

  // The nodes notice a heal a moment later. Until then they refuse what needs every copy.
  static bool all_reach_each_other() {
    const cluster::Plan cluster = plan();
    return std::all_of(cluster.nodes.begin(), cluster.nodes.end(), [&](const cluster::NodePlan& node) {
      const auto status = AdminClient(node.listen).status();
      return status && status->status.reachable.size() == cluster.nodes.size();
    });
  }

  static Finished run(std::vector<std::string> arguments) { return program_->run(std::move(arguments)); }
  static json run_json(std::vector<std::string> arguments, int exit, const std::string& schema) {
    arguments.insert(arguments.end(), {"-o", "json"});
    const Finished finished = run(arguments);
    EXPECT_EQ(finished.exit, exit) << finished.out << finished.err;
    EXPECT_EQ(schema_error(finished.out, schema), "") << finished.out;
    return json::parse(finished.out, nullptr, false);
  }
  static cluster::Plan plan() { return MUST(cluster::read_plan(folder_->path() + "/rift/default")); }

  static Folder* folder_;
  static Program* program_;
};

inline Folder* CliTest::folder_ = nullptr;
inline Program* CliTest::program_ = nullptr;

}  // namespace rift::cli_test
