// Process control with a shell script in place of `rift`. The script reports that it listens, as
// `rift serve` does, and then waits.
#include "cluster/supervisor.h"

#include <signal.h>
#include <unistd.h>

#include <thread>

#include <gtest/gtest.h>

#include "cluster/child.h"
#include "cluster/log_file.h"
#include "tests/kit/reserved_port.h"
#include "tests/unit/cluster/folder.h"
#include "tests/unit/cluster/listener.h"

namespace rift::cluster {
namespace {

using test::Folder;

constexpr auto patience = std::chrono::seconds(10);

constexpr const char* good_node = R"(#!/bin/sh
echo "log of $3" >&2
echo '{"event":"listening","node":1}'
exec sleep 1000
)";
constexpr const char* broken_node = R"(#!/bin/sh
echo "the data directory is in use" >&2
exit 1
)";

SupervisorOptions options(const Folder& folder, const char* script) {
  return {.plan = MUST(make_plan("test", folder.path() + "/cluster", 2)),
          .binary = folder.write("node.sh", script, true),
          .start_limit = patience,
          .stop_limit = patience};
}

NodeReport report_of(const Supervisor& supervisor, NodeId node) {
  for (const NodeReport& report : supervisor.report()) {
    if (report.node == node) return report;
  }
  return {};
}

// Binds as free_ports() does.
bool can_another_cluster_take(std::uint16_t port) {
  const Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return ::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

TEST(Supervisor, KeepsThePortOfANodeThatIsDown) {
  const Folder folder;
  SupervisorOptions chosen = options(folder, good_node);
  // Unlike the ports of a new plan, this one has no connection in TIME_WAIT that protects it.
  std::optional<kit::ReservedPort> reserved(std::in_place);
  const std::uint16_t port = reserved->number();
  const std::string address = "127.0.0.1:" + std::to_string(port);
  chosen.plan.nodes.front().http = address;
  const auto supervisor = MUST(Supervisor::create(chosen));
  reserved.reset();
  ASSERT_TRUE(supervisor->start_all());
  ASSERT_TRUE(supervisor->kill(NodeId(1)));
  EXPECT_FALSE(can_another_cluster_take(port));
  const test::Listener like_the_restarted_node(address);
}

TEST(Supervisor, StartsKillsPausesAndRestartsByNode) {
  const Folder folder;
  const auto supervisor = MUST(Supervisor::create(options(folder, good_node)));
  ASSERT_TRUE(supervisor->start_all());
  const NodeReport first = report_of(*supervisor, NodeId(1));
  EXPECT_EQ(first.state, NodeState::running);
  EXPECT_GT(first.pid, 0);
  EXPECT_EQ(supervisor->plan().find(NodeId(1))->pid, first.pid);
  EXPECT_EQ(supervisor->start(NodeId(1)).error().code, Code::already_exists);

  ASSERT_TRUE(supervisor->kill(NodeId(1)));
  EXPECT_EQ(report_of(*supervisor, NodeId(1)).state, NodeState::stopped);
  EXPECT_EQ(report_of(*supervisor, NodeId(1)).exit_text, "killed by signal 9");
  EXPECT_EQ(report_of(*supervisor, NodeId(2)).state, NodeState::running);
  EXPECT_FALSE(supervisor->kill(NodeId(1)));

  ASSERT_TRUE(supervisor->restart(NodeId(1)));
  EXPECT_NE(report_of(*supervisor, NodeId(1)).pid, first.pid);
  ASSERT_TRUE(supervisor->pause(NodeId(2)));
  const NodeReport paused = report_of(*supervisor, NodeId(2));
  EXPECT_EQ(paused.state, NodeState::paused);
  EXPECT_TRUE(wait_for_stop(paused.pid, Duration::zero()));
  ASSERT_TRUE(supervisor->resume(NodeId(2)));
  EXPECT_FALSE(wait_for_stop(paused.pid, std::chrono::milliseconds(5)));
  EXPECT_EQ(report_of(*supervisor, NodeId(2)).state, NodeState::running);

  ASSERT_TRUE(supervisor->pause(NodeId(2)));
  supervisor->stop_all();  // must also stop a paused node
  EXPECT_EQ(report_of(*supervisor, NodeId(2)).state, NodeState::stopped);
  const auto absent = supervisor->pause(NodeId(9));
  ASSERT_FALSE(absent);
  EXPECT_NE(absent.error().detail.find("has started: n1, n2"), std::string::npos) << absent.error().detail;
  EXPECT_NE(folder.read("cluster/n2/log").find("n2/node.toml"), std::string::npos);
}

TEST(Supervisor, ANodeThatDoesNotComeUpIsReportedWithTheLastLineOfItsLog) {
  const Folder folder;
  const auto supervisor = MUST(Supervisor::create(options(folder, broken_node)));
  const auto started = supervisor->start(NodeId(1));
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().detail.find("exit status 1"), std::string::npos) << started.error().detail;
  EXPECT_NE(started.error().detail.find("the data directory is in use"), std::string::npos);
}

TEST(Supervisor, ANodeWhosePortIsTakenIsReportedWithWhoHasIt) {
  const Folder folder;
  const SupervisorOptions broken = options(folder, broken_node);
  const std::string address = broken.plan.nodes.front().peer_listen;
  const auto supervisor = MUST(Supervisor::create(broken));
  const test::Listener other(address);
  const std::string why = supervisor->start(NodeId(1)).error().detail;
  EXPECT_NE(why.find("n1 did not start: " + address), std::string::npos) << why;
  EXPECT_NE(why.find("(pid " + std::to_string(::getpid()) + ")"), std::string::npos) << why;
}

TEST(Supervisor, EndsItsChildrenWhenItEnds) {
  const Folder folder;
  int pid = 0;
  {
    const auto supervisor = MUST(Supervisor::create(options(folder, good_node)));
    ASSERT_TRUE(supervisor->start(NodeId(1)));
    pid = report_of(*supervisor, NodeId(1)).pid;
  }
  EXPECT_NE(::kill(pid, 0), 0);
}

// Ends as a node without power does, when its fault board changes.
constexpr const char* faulty_node = R"(#!/bin/sh
board="${3%/*}/faults"
cp "$board" "$board.seen"
echo '{"event":"listening","node":1}'
while cmp -s "$board" "$board.seen"; do sleep 0.01; done
exit 86
)";

TEST(Supervisor, ANodeThatLostItsPowerStartsWithItAndKeepsItsOtherFaults) {
  const Folder folder;
  SupervisorOptions faulty = options(folder, faulty_node);
  faulty.node_faults = true;
  const auto supervisor = MUST(Supervisor::create(faulty));
  const DiskFault fault{.sync_delay = std::chrono::milliseconds(20)};
  ASSERT_TRUE(supervisor->set_clock_offset(NodeId(1), std::chrono::minutes(1)));
  ASSERT_TRUE(supervisor->disturb_disk(NodeId(1), fault));
  ASSERT_TRUE(supervisor->start_all());
  const auto lost = supervisor->lose_power({NodeId(1)});
  ASSERT_TRUE(lost) << lost.error().detail;
  EXPECT_EQ(report_of(*supervisor, NodeId(1)).state, NodeState::stopped);
  EXPECT_EQ(report_of(*supervisor, NodeId(2)).state, NodeState::running);
  EXPECT_FALSE(supervisor->lose_power({NodeId(1)}));

  ASSERT_TRUE(supervisor->start(NodeId(1)));
  const auto board = MUST(env::FaultBoard::open(folder.path() + "/cluster/n1/faults"));
  EXPECT_FALSE(board->is_power_lost());
  EXPECT_EQ(board->clock_offset(), std::chrono::minutes(1));
  EXPECT_EQ(board->disk(), fault);

  ASSERT_TRUE(supervisor->pause(NodeId(2)));
  ASSERT_TRUE(supervisor->lose_power({NodeId(1), NodeId(2)}));
  for (const auto& report : supervisor->report()) EXPECT_EQ(report.exit_text, "exit status 86");
}

TEST(Supervisor, DisturbsOnlyNodesThatWereStartedForIt) {
  const Folder folder;
  const auto supervisor = MUST(Supervisor::create(options(folder, good_node)));
  ASSERT_TRUE(supervisor->start_all());
  EXPECT_EQ(supervisor->set_clock_offset(NodeId(1), std::chrono::minutes(1)).error().code, Code::invalid);
  EXPECT_EQ(supervisor->disturb_disk(NodeId(1), {}).error().code, Code::invalid);
  EXPECT_EQ(supervisor->lose_power({NodeId(1)}).error().code, Code::invalid);
  EXPECT_EQ(report_of(*supervisor, NodeId(1)).state, NodeState::running);
  EXPECT_EQ(folder.read("cluster/n1/node.toml").find("faults"), std::string::npos);
}

constexpr const char* noisy_node = R"(#!/bin/sh
echo '{"event":"listening","node":1}'
head -c 20000000 /dev/zero >&2
exec sleep 1000
)";

TEST(Supervisor, BoundsTheLogsOfItsNodes) {
  const Folder folder;
  const auto supervisor = MUST(Supervisor::create(options(folder, noisy_node)));
  ASSERT_TRUE(supervisor->start(NodeId(1)));
  const std::string log = folder.path() + "/cluster/n1/log";
  const auto deadline = std::chrono::steady_clock::now() + patience;
  const auto is_bounded = [&] {
    return std::filesystem::exists(log + ".1") && std::filesystem::file_size(log) <= log_bytes_max;
  };
  while (!is_bounded() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_TRUE(is_bounded());
  EXPECT_LE(std::filesystem::file_size(log + ".1"), log_bytes_max);
}

TEST(Child, GetsNoVariablesThatAreHidden) {
  const Folder folder;
  ::setenv("HIDDEN_BY_THE_TEST", "1", 1);
  ::setenv("SHOWN_BY_THE_TEST", "2", 1);
  Child child = MUST(Child::start({.command = {"/bin/sh", "-c", "echo ${HIDDEN_BY_THE_TEST-none} $SHOWN_BY_THE_TEST"},
                                   .stderr_path = folder.path() + "/log",
                                   .hidden_variables = "HIDDEN_"}));
  EXPECT_EQ(child.read_line(patience), "none 2");
  ::unsetenv("HIDDEN_BY_THE_TEST");
  ::unsetenv("SHOWN_BY_THE_TEST");
}

TEST(Child, IsKilledByTheKernelWhenTheThreadThatStartedItEnds) {
  const Folder folder;
  std::optional<Child> child;
  std::thread([&] {
    child = MUST(Child::start(
        {.command = {"/bin/sh", "-c", "echo up; exec sleep 1000"}, .stderr_path = folder.path() + "/log"}));
    EXPECT_EQ(child->read_line(patience), "up");
  }).join();
  ASSERT_TRUE(child->wait(patience));
  EXPECT_EQ(child->exit_text(), "killed by signal 9");
}

TEST(Child, AProgramThatDoesNotExistEndsAtOnce) {
  const Folder folder;
  Child child = MUST(Child::start({.command = {"/nonexistent/program"}, .stderr_path = folder.path() + "/log"}));
  EXPECT_EQ(child.read_line(patience), std::nullopt);
  ASSERT_TRUE(child.wait(patience));
  EXPECT_EQ(child.exit_text(), "exit status 127");
  EXPECT_FALSE(child.signal(SIGTERM));
}

}  // namespace
}  // namespace rift::cluster
