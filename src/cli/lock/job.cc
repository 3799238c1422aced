#include "cli/lock/job.h"

#include <signal.h>
#include <unistd.h>

#include <fmt/core.h>

namespace rift::cli {

bool is_in_session(pid_t pid) { return ::getsid(pid) == ::getsid(0); }

Result<Job> Job::start(const Options& options) {
  cluster::set_adopts_orphans(true);
  const auto pid = cluster::start_process({.command = options.command,
                                           .environment = cluster::environment_with({options.variable}),
                                           .isolation = cluster::Isolation::own_group,
                                           .dies_with_thread = true});
  if (pid) return Job(*pid, options.front);
  return rift::fail(Code::invalid, fmt::format("cannot run {}: {}", options.command.front(), pid.error().detail));
}

void Job::tell(int signal) {
  if (group_ != 0) cluster::send_signal(-group_, signal);
  const bool may_be_handled = signal == SIGINT || signal == SIGQUIT || signal == SIGTERM || signal == SIGHUP;
  if (!may_be_handled && signal != SIGKILL) return;
  end_signal_ = signal;
  signalled_.clear();
  if (has_command_ended_ || must_signal_strays()) signal_strays();
  if (may_be_handled && group_ != 0) cluster::send_signal(-group_, SIGCONT);
}

bool Job::is_running() {
  while (const auto status = cluster::next_exit_or_stop()) handle_status(*status);
  if (must_signal_strays()) signal_strays();
  if (!has_command_ended_) return true;
  if (group_ != 0 && !cluster::process_exists(-group_)) group_ = 0;
  return group_ != 0 || !strays().empty();
}

void Job::handle_status(const cluster::ProcessStatus& status) {
  using Kind = cluster::ProcessStatus::Kind;
  if (status.kind == Kind::stopped) return terminal_.job_has_stopped(::getpgid(status.pid), status.number);
  signalled_.erase(status.pid);
  if (status.pid != command_) return;
  has_command_ended_ = true;
  exit_code_ = status.shell_code();
  if (status.kind == Kind::killed) terminal_.job_has_died(group_, status.number);
}

std::vector<pid_t> Job::strays() const {
  return cluster::child_ids([this](pid_t pid) { return is_in_session(pid) && ::getpgid(pid) != group_; });
}

bool Job::must_signal_strays() const {
  if (end_signal_ == SIGTERM || end_signal_ == SIGKILL) return true;
  return end_signal_ != 0 && has_command_ended_ && exit_code_ == 128 + end_signal_;
}

void Job::signal_strays() {
  for (const pid_t pid : strays()) {
    if (signalled_.insert(pid).second) cluster::send_signal(pid, end_signal_);
  }
}

}  // namespace rift::cli
