// The folders of running nodes are deleted by a user who thinks that the cluster is gone. The nodes
// must acknowledge nothing more, and must not touch a new cluster in the same place.
#include <csignal>
#include <filesystem>

#include "tests/integration/nodes.h"
#include "tests/remove_folder.h"

namespace rift::lost_store_test {
namespace {

namespace fs = std::filesystem;
using std::chrono::seconds;
using test::Nodes;

constexpr Duration notice_limit = seconds(5);

bool has_ended(const Nodes& nodes) {
  for (const NodeId id : nodes.ids()) {
    if (nodes.report(id).state != cluster::NodeState::stopped) return false;
  }
  return true;
}

class LostStore : public ::testing::Test {
 protected:
  LostStore() {
    nodes_.create({.name = "bank", .mode = Mode::cp});
    nodes_.create({.name = "carts", .mode = Mode::ap});
  }
  Nodes nodes_{3};
};

TEST_F(LostStore, NothingIsAcknowledgedIntoDeletedFiles) {
  const auto client = nodes_.client(seconds(1));
  ASSERT_TRUE(client->put("bank", "before", "1", {.deadline = test::patience}).is_done());
  ASSERT_TRUE(client->put("carts", "before", "1", {.deadline = test::patience}).is_done());
  for (const NodeId id : nodes_.ids()) test::remove_folder(nodes_.data(id));
  for (const std::string keyspace : {"bank", "carts"}) {
    const Answer answer = client->put(keyspace, "after", "2");
    EXPECT_FALSE(answer.is_done()) << keyspace << ": " << test::describe(answer);
  }
  EXPECT_TRUE(test::eventually([&] { return has_ended(nodes_); }, notice_limit));
  for (const NodeId id : nodes_.ids()) {
    EXPECT_THAT(nodes_.report(id).exit_text, testing::HasSubstr("exit status 1")) << to_string(id);
    EXPECT_THAT(nodes_.log(id), testing::HasSubstr("was removed, renamed or replaced while the node was running"));
  }
}

TEST_F(LostStore, IsNoticedWhenNobodyWrites) {
  fs::rename(nodes_.data(NodeId(2)), nodes_.data(NodeId(2)) + ".away");
  EXPECT_TRUE(
      test::eventually([&] { return nodes_.report(NodeId(2)).state == cluster::NodeState::stopped; }, notice_limit));
  EXPECT_TRUE(nodes_.client()->put("bank", "k", "v").is_done()) << "the others go on";
  fs::rename(nodes_.data(NodeId(2)) + ".away", nodes_.data(NodeId(2)));
  ASSERT_TRUE(nodes_.supervisor().start(NodeId(2)));
  EXPECT_TRUE(nodes_.reach_each_other(3));
}

// The nodes of the new cluster have the same folders as the old ones, and the old nodes get a
// request to stop. A store that is closed deletes all log files with lower numbers than its own.
// The old nodes were started twice, so the new cluster's log files have lower numbers.
TEST_F(LostStore, TheNextClusterInTheSamePlaceKeepsItsWrites) {
  for (const NodeId id : nodes_.ids()) ASSERT_TRUE(nodes_.supervisor().restart(id));
  ASSERT_TRUE(nodes_.client()->put("bank", "old", "1").is_done());
  const auto pids = nodes_.pids();
  const std::string folder = nodes_.plan().dir;
  // The nodes must notice nothing before SIGTERM.
  for (const NodeId id : nodes_.ids()) ASSERT_TRUE(nodes_.supervisor().pause(id));
  test::remove_folder(folder);

  Nodes next({.dir = folder});
  next.create({.name = "bank", .mode = Mode::cp});
  const Answer written = next.client()->put("bank", "new", "2");
  ASSERT_TRUE(written.is_done()) << test::describe(written);

  for (const int pid : pids) {
    ::kill(pid, SIGTERM);
    ::kill(pid, SIGCONT);
  }
  EXPECT_TRUE(test::eventually([&] { return has_ended(nodes_); }, notice_limit));
  next.kill_and_start();
  const Answer answer = next.client()->get("bank", "new");
  EXPECT_TRUE(answer.is_done() && answer.found && answer.value.view() == "2") << test::describe(answer);
}

}  // namespace
}  // namespace rift::lost_store_test
