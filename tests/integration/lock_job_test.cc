// `rift lock -- COMMAND` with real shell scripts. Whatever happens to it, no part of the job may
// run while somebody else holds the lock.
#include <signal.h>

#include <filesystem>

#include <gtest/gtest.h>

#include "tests/integration/locked_cluster.h"

namespace rift::lock_job_test {
namespace {

using test::eventually;
using test::line_of;
using test::patience;
using test::ScriptGate;

bool is_alive(const std::string& pid) { return ::kill(std::stoi(pid), 0) == 0; }

class LockJob : public testing::Test {
 protected:
  static void SetUpTestSuite() { cluster_ = new test::LockedCluster; }
  static void TearDownTestSuite() { delete cluster_; }
  static test::LockedCluster& cluster() { return *cluster_; }

  static std::string end_of(cluster::Child& job) { return job.wait(patience) ? job.exit_text() : "it still runs"; }
  // The length of the cluster's logs. It grows with every attempt to take a lock.
  static std::uint64_t log_length() {
    const auto status = MUST(AdminClient(cluster().nodes().addresses().front()).status());
    std::uint64_t length = 0;
    for (const ReplicaStatus& replica : status.status.replicas) length += replica.commit.value();
    return length;
  }

 private:
  static test::LockedCluster* cluster_;
};
test::LockedCluster* LockJob::cluster_ = nullptr;

TEST_F(LockJob, NeverRunsWhenTheWaitWasInterrupted) {
  const std::string trace = cluster().file("trace");
  ASSERT_EQ(cluster().run({"wait", "--holder", "first", "--lease", "10m"}).exit, 0);
  const std::uint64_t before = log_length();
  auto waiting = cluster().start({"wait", "--wait", "10m"}, "echo ran > " + trace);
  ASSERT_TRUE(eventually([&] { return log_length() > before + 10; }));
  ASSERT_TRUE(waiting.signal(SIGINT));
  EXPECT_EQ(end_of(waiting), "killed by signal 2");
  ASSERT_TRUE(cluster().unlock("wait", "first"));
  EXPECT_TRUE(cluster().is_free("wait", "1m"));
  EXPECT_FALSE(std::filesystem::exists(trace));
}

TEST_F(LockJob, HoldsTheLockUntilTheLastOfItsProcessesHasEnded) {
  const ScriptGate gate(cluster().file("last"));
  auto job = cluster().start({"last"}, "(trap '' TERM; echo $$; read go < " + gate.path() + "; echo end) & wait");
  const std::string shell = line_of(job);
  ASSERT_TRUE(job.signal(SIGTERM));
  ASSERT_TRUE(eventually([&] { return !is_alive(shell); }));
  EXPECT_FALSE(cluster().is_free("last"));
  EXPECT_TRUE(job.is_running());
  gate.open();
  EXPECT_EQ(line_of(job), "end");
  EXPECT_EQ(end_of(job), "exit status 143");
  EXPECT_TRUE(cluster().is_free("last"));
}

// `timeout` moves itself and its child to a new process group, and the signal must reach them too.
// Nothing forks after the echo, because a new child can miss a signal that its parent has got.
TEST_F(LockJob, HearsASignalInAllOfItsProcesses) {
  for (const std::string wrapper : {"", "timeout 1000 "}) {
    for (const int number : {SIGTERM, SIGQUIT, SIGHUP}) {
      auto job = cluster().start({"signal"}, wrapper + R"(sh -c 'sh -c "echo \$\$; exec sleep 1000"; :'; :)");
      const std::string child = line_of(job);
      ASSERT_TRUE(job.signal(number));
      EXPECT_EQ(end_of(job), "exit status " + std::to_string(128 + number)) << wrapper;
      EXPECT_FALSE(is_alive(child)) << wrapper << number;
      EXPECT_TRUE(cluster().is_free("signal"));
    }
  }
}

TEST_F(LockJob, SurvivesTheHangupThatItWasToldToIgnore) {
  const ScriptGate gate(cluster().file("hangup"));
  auto command = cluster().lock({"hangup", "--", "sh", "-c", "echo up; read go < " + gate.path() + "; echo end"});
  command.insert(command.begin(), "/usr/bin/nohup");
  auto job = MUST(cluster::Child::start({.command = command, .stderr_path = cluster().file("stderr")}));
  ASSERT_EQ(line_of(job), "up");
  ASSERT_TRUE(job.signal(SIGHUP));
  gate.open();
  EXPECT_EQ(line_of(job), "end");
  EXPECT_EQ(end_of(job), "exit status 0");
}

TEST_F(LockJob, IsHandedTheFenceOfTheInnermostLock) {
  std::string inner = "'";
  for (const std::string& word : cluster().lock({"inner", "--", "sh", "-c"})) inner += word + "' '";
  inner += "echo $RIFT_FENCE; env | grep -c ^RIFT_FENCE='";
  auto job = cluster().start({"outer"}, "echo $RIFT_FENCE; " + inner);
  const auto outer_fence = std::stoull(line_of(job));
  EXPECT_GT(std::stoull(line_of(job)), outer_fence);
  EXPECT_EQ(line_of(job), "1");
  EXPECT_EQ(end_of(job), "exit status 0");
}

// Only the process of `rift lock` is killed or stopped, not the job. The lock must be held beyond
// its lease for as long as the job runs.
TEST_F(LockJob, KeepsItsLockWhenRiftLockIsKilledOrStopped) {
  const ScriptGate gate(cluster().file("gate"));
  const std::string script = "trap '' TERM; echo up; read go < " + gate.path() + "; echo end";
  auto killed = cluster().start({"killed", "--lease", "9s"}, script);
  auto stopped = cluster().start({"stopped", "--lease", "9s"}, script);
  ASSERT_EQ(line_of(killed), "up");
  ASSERT_EQ(line_of(stopped), "up");
  ASSERT_TRUE(killed.signal(SIGKILL));
  ASSERT_TRUE(stopped.signal(SIGSTOP));
  EXPECT_FALSE(cluster().is_free("killed", "12s"));
  EXPECT_FALSE(cluster().is_free("stopped"));
  gate.open();
  gate.open();
  EXPECT_EQ(line_of(killed), "end");
  EXPECT_EQ(line_of(stopped), "end");
  ASSERT_TRUE(stopped.signal(SIGCONT));
  EXPECT_EQ(end_of(stopped), "exit status 0");
  EXPECT_TRUE(cluster().is_free("killed", "1m"));
}

TEST_F(LockJob, EndsWithTheProcessThatHoldsItsLock) {
  auto job = cluster().start({"worker"}, "trap '' TERM; sh -c 'echo $$; sleep 1000; :' & echo $PPID; wait");
  std::vector<std::string> pids = {line_of(job), line_of(job)};
  for (const std::string& pid : pids) ASSERT_TRUE(is_alive(pid));
  std::sort(pids.begin(), pids.end(), [](const auto& a, const auto& b) { return std::stoi(a) < std::stoi(b); });
  ASSERT_EQ(::kill(std::stoi(pids.front()), SIGKILL), 0) << "the parent is the older one";
  EXPECT_EQ(end_of(job), "exit status 137");
  EXPECT_FALSE(is_alive(pids.back()));
}

TEST_F(LockJob, EndsWhenItsLockIsLost) {
  auto job = cluster().start({"lost", "--holder", "me", "--lease", "9s"},
                             "trap 'echo told' TERM; echo up; while :; do sleep 1000; done");
  ASSERT_EQ(line_of(job), "up");
  ASSERT_TRUE(cluster().unlock("lost", "me"));
  EXPECT_EQ(line_of(job), "told");
  EXPECT_EQ(end_of(job), "exit status 137") << "it did not end by itself";
}

TEST_F(LockJob, EndsWhenNobodyKeepsItsLockAlive) {
  auto job = cluster().start({"silent", "--lease", "9s"}, "trap 'echo told; exit 3' TERM; echo up; sleep 1000 & wait");
  ASSERT_EQ(line_of(job), "up");
  ASSERT_TRUE(cluster().nodes().supervisor().pause(NodeId(1)));
  EXPECT_EQ(line_of(job), "told");
  ASSERT_TRUE(cluster().nodes().supervisor().resume(NodeId(1)));
  EXPECT_EQ(end_of(job), "exit status 3");
}

TEST_F(LockJob, IsNotKeptByADaemonThatItStarted) {
  auto job = cluster().start({"daemon"}, "setsid sh -c 'echo $$; exec sleep 1000' & exit 5");
  const std::string daemon = line_of(job);
  EXPECT_EQ(end_of(job), "exit status 5");
  ASSERT_EQ(::kill(std::stoi(daemon), SIGKILL), 0);
}

TEST_F(LockJob, ThatCannotStartIsAUsageErrorAndLetsTheLockGo) {
  const auto finished = cluster().run({"absent", "--", "/no/such/program"});
  EXPECT_EQ(finished.exit, 1);
  EXPECT_NE(finished.err.find("/no/such/program: No such file"), std::string::npos) << finished.err;
  EXPECT_TRUE(cluster().is_free("absent"));
}

TEST_F(LockJob, IsNotNeededAndThenTheAnswerNamesTheHolderAndTheFence) {
  const auto text = cluster().run({"alone", "--lease", "1m"});
  EXPECT_EQ(text.exit, 0);
  const auto at = text.out.find("rift unlock ");
  ASSERT_NE(at, std::string::npos) << text.out;
  EXPECT_NE(text.out.find("\n  fence   "), std::string::npos) << text.out;
  const std::string free = places::binary_dir() + "/" + text.out.substr(at);
  EXPECT_EQ(cluster().program().run_program({"/bin/sh", "-c", free}).exit, 0) << free;
  const auto machine = cluster().run({"alone", "--holder", "me", "-o", "json"});
  EXPECT_EQ(test::schema_error(machine.out, "reply"), "") << machine.out;
  EXPECT_EQ(test::json::parse(machine.out).at("value"), "me");
}

}  // namespace
}  // namespace rift::lock_job_test
