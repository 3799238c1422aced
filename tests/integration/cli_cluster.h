// Three real nodes with a cp and an ap keyspace, shared by the tests of a file.
#pragma once

#include <sys/socket.h>

#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "tests/integration/nodes.h"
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
    nodes_.emplace(test::Nodes::ByCommand{});
    nodes_->must({"keyspace", "create", "bank", "--mode", "cp"});
    nodes_->must({"keyspace", "create", "carts", "--mode", "ap"});
  }
  static void TearDownTestSuite() { nodes_.reset(); }
  void TearDown() override {
    EXPECT_EQ(run({"net", "heal"}).exit, done);
    EXPECT_TRUE(nodes_->reach_each_other(3));
    EXPECT_EQ(nodes_->running().size(), 3U);
  }

  static Finished run(std::vector<std::string> arguments) { return nodes_->run(std::move(arguments)); }
  static json run_json(std::vector<std::string> arguments, int exit, const std::string& schema) {
    return nodes_->run_json(std::move(arguments), schema, exit);
  }
  static cluster::Plan plan() { return nodes_->plan(); }

  static inline std::optional<test::Nodes> nodes_;
};

}  // namespace rift::cli_test
