#include "cluster/process_tree.h"

#include <signal.h>

#include <algorithm>
#include <fstream>
#include <thread>

#include <gtest/gtest.h>

namespace rift::cluster {
namespace {

constexpr auto tree_patience = std::chrono::seconds(30);

ProcessTree tree_of(const std::string& script) { return MUST(ProcessTree::start({.command = {"sh", "-c", script}})); }

// Waits until its processes are `count` sleeps in this state.
bool comes_to(const ProcessTree& tree, std::size_t count, char state) {
  const auto is_so = [state](pid_t pid) {
    std::string line;
    std::getline(std::ifstream("/proc/" + std::to_string(pid) + "/stat"), line);
    return line.find(std::string("(sleep) ") + state) != std::string::npos;
  };
  for (const auto end = std::chrono::steady_clock::now() + tree_patience; std::chrono::steady_clock::now() < end;) {
    const auto pids = ProcessTable::read().descendants(tree.keeper());
    if (pids.size() == count && std::ranges::all_of(pids, is_so)) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return false;
}

TEST(ProcessTree, SignalsAnOrphanInASessionOfItsOwnAndReapsADeadOne) {
  ProcessTree tree = tree_of("(setsid env -i sleep 600 &); (true &); exec sleep 600");
  ASSERT_TRUE(comes_to(tree, 2, 'S'));
  tree.signal(SIGSTOP);
  ASSERT_TRUE(comes_to(tree, 2, 'T'));
  tree.signal(SIGCONT);
  ASSERT_TRUE(comes_to(tree, 2, 'S'));
  tree.signal(SIGTERM);
  ASSERT_TRUE(tree.wait(tree_patience));
  EXPECT_EQ(tree.exit()->shell_code(), 128 + SIGTERM);
}

TEST(ProcessTree, OutlastsItsCommandUntilItIsKilled) {
  ProcessTree tree = tree_of("setsid sleep 600 & exit 3");
  ASSERT_TRUE(comes_to(tree, 1, 'S'));
  const pid_t daemon = ProcessTable::read().descendants(tree.keeper()).front();
  EXPECT_FALSE(tree.wait({}));
  tree.kill();
  EXPECT_EQ(tree.exit()->text(), "exit status 3");
  EXPECT_FALSE(process_exists(daemon));
}

TEST(ProcessTree, AMissingProgramExitsWith127) {
  ProcessTree tree = MUST(ProcessTree::start({.command = {"/no/such/program"}}));
  ASSERT_TRUE(tree.wait(tree_patience));
  EXPECT_EQ(tree.exit()->shell_code(), 127);
}

}  // namespace
}  // namespace rift::cluster
