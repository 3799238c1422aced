#include "cli/bench/trial_apart.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

#include <fmt/core.h>

#include "cli/local/supervise.h"
#include "cli/lock/job.h"

namespace rift::cli {
namespace {

namespace fs = std::filesystem;

// Between checks for a signal to us.
constexpr auto signal_poll_period = std::chrono::milliseconds(50);

// How the trial ended: its status, and the signal that asked us to stop it, or 0.
struct TrialEnd {
  cluster::ProcessStatus status;
  int stopped_by = 0;
};

TrialEnd wait_for_trial(pid_t trial, const std::vector<pid_t>& older_children) {
  TrialEnd ended;
  while (!cluster::peek_exit(trial)) {
    cluster::wait_for_exit(trial, signal_poll_period);
    ended.stopped_by = std::max(ended.stopped_by, StopSignal::arrived());
    if (ended.stopped_by != 0) cluster::send_signal(trial, SIGKILL);
  }
  ended.status = cluster::wait_and_reap(trial).value();
  // Ctrl-C reaches both processes, so the trial may have ended before we saw the signal.
  ended.stopped_by = std::max(ended.stopped_by, StopSignal::arrived());
  // Nodes that the trial has left behind are our children now.
  cluster::kill_children([&](pid_t pid) { return is_in_session(pid) && std::ranges::count(older_children, pid) == 0; });
  return ended;
}

}  // namespace

Exit run_in_own_process(Format format, const std::function<Exit(const std::string& folder)>& trial) {
  std::string folder = (fs::temp_directory_path() / "rift-trial-XXXXXX").string();
  if (::mkdtemp(folder.data()) == nullptr)
    return show_error(format, {Code::io, "cannot create a directory for the benchmark: " + folder});
  ::signal(SIGCHLD, SIG_DFL);          // if ignored, the exit status of the trial would be lost
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);  // orphaned nodes of the trial become our children
  sigset_t old_mask;
  ::pthread_sigmask(SIG_BLOCK, nullptr, &old_mask);
  StopSignal::block();
  const std::vector<pid_t> older_children = cluster::child_ids(is_in_session);
  const pid_t parent = ::getpid();
  const pid_t pid = cluster::fork_process().value_or(-1);
  if (pid < 0) return show_error(format, {Code::io, "cannot start the benchmark"});
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(127);  // the parent died before prctl()
    ::pthread_sigmask(SIG_SETMASK, &old_mask, nullptr);
    return trial(folder);
  }
  const TrialEnd ended = wait_for_trial(pid, older_children);
  if (ended.status.kind == cluster::ProcessStatus::Kind::exited) return static_cast<Exit>(ended.status.number);
  if (ended.stopped_by != 0) {
    std::error_code ignored;
    fs::remove_all(folder, ignored);
    StopSignal::die_of(ended.stopped_by);
  }
  tell("the benchmark was killed by signal {}; the node logs are kept in {}\n", ended.status.number, folder);
  return static_cast<Exit>(128 + ended.status.number);
}

}  // namespace rift::cli
