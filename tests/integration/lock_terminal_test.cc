// `rift lock -- COMMAND` typed into an interactive shell on a terminal of its own. The keyboard
// must reach the job, and the terminal must belong to the shell or the job in turn, as with any
// command.
#include <fmt/core.h>

#include "tests/e2e/terminal.h"
#include "tests/integration/locked_cluster.h"

namespace rift::lock_terminal_test {
namespace {

using test::patience;

constexpr const char* ctrl_c = "\x03";
constexpr const char* ctrl_z = "\x1a";

class LockTerminal : public testing::Test {
 protected:
  // The terminal also shows the commands that are typed, so they must not contain the text that a
  // test looks for.
  void SetUp() override {
    std::string lock;
    for (const std::string& word : cluster_.lock({})) lock += word + " ";
    shell_.press("set -b; lock='" + lock + "'\n");
  }
  void TearDown() override {
    shell_.hang_up();  // bash then sends SIGHUP to its jobs
    EXPECT_TRUE(shell_.exit_status());
  }

  test::LockedCluster cluster_;
  test::Terminal shell_{
      {"/bin/sh", "-c", "stty rows 50 cols 1000; PS1='ready> ' TERM=dumb exec bash --norc --noprofile --noediting -i"}};
};

TEST_F(LockTerminal, AJobReadsFromItAndTheShellHasItAgain) {
  shell_.press("$lock read -- sh -c 'echo \"up\"$((1+1)); read word; echo \"[$word]\"'\n");
  ASSERT_TRUE(shell_.shows_next("up2")) << shell_.said();
  shell_.press("hello\n");
  EXPECT_TRUE(shell_.shows_next("[hello]")) << shell_.said();
  shell_.press("echo \"[$?]\"\n");
  EXPECT_TRUE(shell_.shows_next("[0]")) << shell_.said();
}

TEST_F(LockTerminal, AJobInTheBackgroundStopsWhereItReadsAndGoesOnInTheForeground) {
  shell_.press("$lock read -- sh -c 'read word; echo \"[$word]\"' &\n");
  ASSERT_TRUE(shell_.shows_next("Stopped")) << shell_.said();
  shell_.press("fg\n");
  shell_.press("hello\n");
  EXPECT_TRUE(shell_.shows_next("[hello]")) << shell_.said();
}

TEST_F(LockTerminal, SaysWhyItWaits) {
  ASSERT_EQ(cluster_.run({"held", "--lease", "10m"}).exit, 0);
  shell_.press("$lock held --wait 10m -- true\n");
  EXPECT_TRUE(shell_.shows_next("waiting for held, which")) << shell_.said();
  shell_.press(ctrl_c);
}

TEST_F(LockTerminal, CtrlZDuringTheWaitTakesNoLock) {
  ASSERT_EQ(cluster_.run({"wait", "--holder", "first", "--lease", "10m"}).exit, 0);
  shell_.press("$lock wait --wait 10m -- sh -c 'echo \"ran\"$((1+1))'\n");
  ASSERT_TRUE(shell_.shows_next("waiting for wait, which")) << shell_.said();
  shell_.press(ctrl_z);
  ASSERT_TRUE(shell_.shows_next("Stopped")) << shell_.said();
  ASSERT_TRUE(cluster_.unlock("wait", "first"));
  ASSERT_EQ(cluster_.run({"wait", "--holder", "second", "--lease", "10m"}).exit, 0) << "nobody has it";
  ASSERT_TRUE(cluster_.unlock("wait", "second"));
  shell_.press("fg\n");
  EXPECT_TRUE(shell_.shows_next("ran2")) << shell_.said();
}

TEST_F(LockTerminal, CtrlCEndsTheJobAndTheScriptThatRanIt) {
  shell_.press("export lock; bash -c 'for i in 1 2; do $lock loop -- sh -c \"echo [run$i]; exec sleep 1000\"; done'\n");
  ASSERT_TRUE(shell_.shows_next("[run1]")) << shell_.said();
  shell_.press(ctrl_c);
  ASSERT_TRUE(shell_.shows_next("ready> ")) << shell_.said();
  shell_.press("echo \"[$?]\"\n");
  EXPECT_TRUE(shell_.shows_next("[130]")) << shell_.said();
  EXPECT_EQ(shell_.said().find("[run2]"), std::string::npos) << shell_.said();
}

// The first job never reads the terminal, so the shell's process group keeps it. The second job
// reads from it.
TEST_F(LockTerminal, CtrlZStopsTheJobWhichKeepsItsLockUntilItGoesOn) {
  const test::ScriptGate gate(cluster_.file("gate"));
  const std::string after = "; read go < " + gate.path() + "; echo \"on\"$((1+1)); exec sleep 1000";
  for (const std::string before : {"", "read word; "}) {
    shell_.press(fmt::format("$lock stop --lease 9s -- sh -c '{}echo \"up\"$((1+1)){}'\n", before, after));
    if (!before.empty()) shell_.press("word\n");
    ASSERT_TRUE(shell_.shows_next("up2")) << shell_.said();
    shell_.press(ctrl_z);
    ASSERT_TRUE(shell_.shows_next("Stopped")) << shell_.said();
    EXPECT_FALSE(cluster_.is_free("stop", "12s"));
    shell_.press("fg\n");
    gate.open();
    ASSERT_TRUE(shell_.shows_next("on2")) << shell_.said();
    shell_.press(ctrl_c);
    ASSERT_TRUE(shell_.shows_next("ready> ")) << shell_.said();
    shell_.press("echo \"[$?]\"\n");
    EXPECT_TRUE(shell_.shows_next("[130]")) << shell_.said();
    EXPECT_TRUE(cluster_.is_free("stop"));
  }
}

}  // namespace
}  // namespace rift::lock_terminal_test
