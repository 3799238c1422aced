// `rift lock -- COMMAND` typed into an interactive shell on a terminal of its own. The keyboard
// must reach the job, and the terminal must belong to the shell or the job in turn, as with any
// command.
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/wait.h>

#include <gtest/gtest.h>

#include "tests/integration/locked_cluster.h"

namespace rift::lock_terminal_test {
namespace {

using test::patience;

constexpr const char* ctrl_c = "\x03";
constexpr const char* ctrl_z = "\x1a";

// An interactive bash and the output of its terminal.
class Shell {
 public:
  Shell() {
    winsize size{.ws_row = 50, .ws_col = 1000, .ws_xpixel = 0, .ws_ypixel = 0};
    pid_ = ::forkpty(&terminal_, nullptr, nullptr, &size);
    ASSERT(pid_ >= 0);
    if (pid_ != 0) return;
    ::setenv("PS1", "ready> ", 1);
    ::setenv("TERM", "dumb", 1);
    ::execl("/bin/bash", "bash", "--norc", "--noprofile", "--noediting", "-i", nullptr);
    ::_exit(127);
  }
  ~Shell() {
    ::close(terminal_);  // sends SIGHUP to its jobs
    ::kill(pid_, SIGHUP);
    ::waitpid(pid_, nullptr, 0);
  }
  Shell(const Shell&) = delete;
  Shell& operator=(const Shell&) = delete;

  void type(const std::string& keys) const {
    ASSERT(::write(terminal_, keys.data(), keys.size()) == static_cast<ssize_t>(keys.size()));
  }
  // Reads until the terminal has shown `text`, after the text that the last call found.
  bool shows(const std::string& text) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    for (;;) {
      const auto at = shown_.find(text, seen_);
      if (at != std::string::npos) {
        seen_ = at + text.size();
        return true;
      }
      pollfd entry{.fd = terminal_, .events = POLLIN, .revents = 0};
      char bytes[4096];
      const bool is_ready = std::chrono::steady_clock::now() < deadline && ::poll(&entry, 1, 1000) >= 0;
      if (!is_ready) return false;
      if ((entry.revents & POLLIN) == 0) continue;
      const ssize_t n = ::read(terminal_, bytes, sizeof bytes);
      if (n <= 0) return false;
      shown_.append(bytes, static_cast<std::size_t>(n));
    }
  }
  const std::string& shown() const { return shown_; }

 private:
  pid_t pid_ = -1;
  int terminal_ = -1;
  std::string shown_;
  std::size_t seen_ = 0;
};

class LockTerminal : public testing::Test {
 protected:
  // The terminal also shows the commands that are typed, so they must not contain the text that a
  // test looks for.
  void SetUp() override {
    std::string lock;
    for (const std::string& word : cluster_.lock({})) lock += word + " ";
    shell_.type("set -b; lock='" + lock + "'\n");
  }

  test::LockedCluster cluster_;
  Shell shell_;
};

TEST_F(LockTerminal, AJobReadsFromItAndTheShellHasItAgain) {
  shell_.type("$lock read -- sh -c 'echo \"up\"$((1+1)); read word; echo \"[$word]\"'\n");
  ASSERT_TRUE(shell_.shows("up2")) << shell_.shown();
  shell_.type("hello\n");
  EXPECT_TRUE(shell_.shows("[hello]")) << shell_.shown();
  shell_.type("echo \"[$?]\"\n");
  EXPECT_TRUE(shell_.shows("[0]")) << shell_.shown();
}

TEST_F(LockTerminal, AJobInTheBackgroundStopsWhereItReadsAndGoesOnInTheForeground) {
  shell_.type("$lock read -- sh -c 'read word; echo \"[$word]\"' &\n");
  ASSERT_TRUE(shell_.shows("Stopped")) << shell_.shown();
  shell_.type("fg\n");
  shell_.type("hello\n");
  EXPECT_TRUE(shell_.shows("[hello]")) << shell_.shown();
}

TEST_F(LockTerminal, SaysWhyItWaits) {
  ASSERT_EQ(cluster_.run({"held", "--lease", "10m"}).exit, 0);
  shell_.type("$lock held --wait 10m -- true\n");
  EXPECT_TRUE(shell_.shows("waiting for held, which")) << shell_.shown();
  shell_.type(ctrl_c);
}

TEST_F(LockTerminal, CtrlZDuringTheWaitTakesNoLock) {
  ASSERT_EQ(cluster_.run({"wait", "--holder", "first", "--lease", "10m"}).exit, 0);
  shell_.type("$lock wait --wait 10m -- sh -c 'echo \"ran\"$((1+1))'\n");
  ASSERT_TRUE(shell_.shows("waiting for wait, which")) << shell_.shown();
  shell_.type(ctrl_z);
  ASSERT_TRUE(shell_.shows("Stopped")) << shell_.shown();
  ASSERT_TRUE(cluster_.unlock("wait", "first"));
  ASSERT_EQ(cluster_.run({"wait", "--holder", "second", "--lease", "10m"}).exit, 0) << "nobody has it";
  ASSERT_TRUE(cluster_.unlock("wait", "second"));
  shell_.type("fg\n");
  EXPECT_TRUE(shell_.shows("ran2")) << shell_.shown();
}

TEST_F(LockTerminal, CtrlCEndsTheJobAndTheScriptThatRanIt) {
  shell_.type("export lock; bash -c 'for i in 1 2; do $lock loop -- sh -c \"echo [run$i]; exec sleep 1000\"; done'\n");
  ASSERT_TRUE(shell_.shows("[run1]")) << shell_.shown();
  shell_.type(ctrl_c);
  ASSERT_TRUE(shell_.shows("ready> ")) << shell_.shown();
  shell_.type("echo \"[$?]\"\n");
  EXPECT_TRUE(shell_.shows("[130]")) << shell_.shown();
  EXPECT_EQ(shell_.shown().find("[run2]"), std::string::npos) << shell_.shown();
}

// The first job never reads the terminal, so the shell's process group keeps it. The second job
// reads from it.
TEST_F(LockTerminal, CtrlZStopsTheJobWhichKeepsItsLockUntilItGoesOn) {
  const test::ScriptGate gate(cluster_.file("gate"));
  const std::string after = "; read go < " + gate.path() + "; echo \"on\"$((1+1)); exec sleep 1000";
  for (const std::string before : {"", "read word; "}) {
    shell_.type("$lock stop --lease 9s -- sh -c '" + before + "echo \"up\"$((1+1))" + after + "'\n");
    if (!before.empty()) shell_.type("word\n");
    ASSERT_TRUE(shell_.shows("up2")) << shell_.shown();
    shell_.type(ctrl_z);
    ASSERT_TRUE(shell_.shows("Stopped")) << shell_.shown();
    EXPECT_FALSE(cluster_.is_free("stop", "12s"));
    shell_.type("fg\n");
    gate.open();
    ASSERT_TRUE(shell_.shows("on2")) << shell_.shown();
    shell_.type(ctrl_c);
    ASSERT_TRUE(shell_.shows("ready> ")) << shell_.shown();
    shell_.type("echo \"[$?]\"\n");
    EXPECT_TRUE(shell_.shows("[130]")) << shell_.shown();
    EXPECT_TRUE(cluster_.is_free("stop"));
  }
}

}  // namespace
}  // namespace rift::lock_terminal_test
