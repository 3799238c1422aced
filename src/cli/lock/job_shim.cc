#include "cli/lock/job_shim.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/assert.h"
#include "cli/command/console.h"
#include "cli/local/supervise.h"
#include "cli/lock/job.h"

namespace rift::cli {
namespace {

// Signals that this program was started to ignore (by nohup, or in a shell's background) stay
// ignored, here and in the job.
sigset_t job_signals() {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int number : {SIGINT, SIGQUIT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, SIGTSTP, SIGTTIN}) {
    struct sigaction action {};
    ::sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_IGN) ::sigaddset(&set, number);
  }
  ::sigaddset(&set, SIGCHLD);
  ::sigaddset(&set, SIGCONT);
  return set;
}

void mask(int how, int number) {
  sigset_t one;
  ::sigemptyset(&one);
  ::sigaddset(&one, number);
  ::pthread_sigmask(how, &one, nullptr);
}

// Stops this process by a signal that is blocked. Returns false if it did not stop because no shell
// could continue it (an orphaned process group). SIGCONT is blocked, too: once this process has
// been stopped and continued, it is pending, and forward_signals() passes it on to the worker.
bool stop_by(int number) {
  ::raise(number);
  mask(SIG_UNBLOCK, number);
  mask(SIG_BLOCK, number);
  sigset_t pending;
  ::sigpending(&pending);
  return ::sigismember(&pending, SIGCONT) == 1;
}

bool receive_byte(int line) {
  char word = 0;
  ssize_t got = -1;
  do {
    got = ::read(line, &word, 1);
  } while (got < 0 && errno == EINTR);
  return got == 1;
}

void send_byte(int line) { ::send(line, "", 1, MSG_NOSIGNAL); }

// Passes signals on to the worker until the worker has ended. Returns true if one of them was a
// Ctrl-C.
bool forward_signals(pid_t worker) {
  const sigset_t set = job_signals();
  bool is_interrupted = false;
  while (!cluster::peek_exit(worker)) {
    siginfo_t info{};
    const int number = ::sigwaitinfo(&set, &info);
    if (number <= 0 || number == SIGCHLD) continue;
    cluster::send_signal(worker, number);
    // If only the job got the Ctrl-C, the worker passes it on (job_terminal.h).
    const bool is_typed = info.si_code == SI_KERNEL || info.si_pid == worker;
    is_interrupted = is_interrupted || (number == SIGINT && is_typed);
    const bool stops = number == SIGTSTP || number == SIGTTIN;
    // No shell could continue us, so the job must not stay stopped. After Ctrl-Z it continues. If
    // it needs the terminal, it gets SIGHUP, because it has lost the terminal.
    if (stops && !stop_by(number)) cluster::send_signal(worker, number == SIGTSTP ? SIGCONT : SIGHUP);
  }
  return is_interrupted;
}

// Spares `others`: a shell that became this program by `exec` may have had children.
void kill_job(const std::vector<pid_t>& others) {
  const auto is_of_job = [&](pid_t pid) { return is_in_session(pid) && std::ranges::count(others, pid) == 0; };
  for (auto left = cluster::kill_children(is_of_job); !left.empty(); left = cluster::kill_children(is_of_job))
    cluster::wait_and_reap(left.front());
}

// Waits for the worker and ends as it did. `others` are children that the program had before.
Exit run_shim(pid_t worker, int line, const std::vector<pid_t>& others) {
  bool is_interrupted = false;
  if (receive_byte(line)) {
    block_job_signals();
    send_byte(line);
    is_interrupted = forward_signals(worker);
  }
  const auto status = cluster::wait_and_reap(worker);
  ASSERT(status.has_value());
  // Nobody keeps the lock any more, so the job must not go on.
  if (status->kind == cluster::ProcessStatus::Kind::killed) kill_job(others);
  const int code = status->shell_code();
  // Die of SIGINT instead of returning an exit code. Otherwise a calling script would continue
  // after Ctrl-C.
  if (is_interrupted && code == 128 + SIGINT) StopSignal::die_of(SIGINT);
  return static_cast<Exit>(code);
}

}  // namespace

bool Shim::is_gone() const { return ::getppid() != pid; }

// SIGTSTP is unblocked only here, for a moment. Were it unblocked in other threads, they could take
// the signal from the thread that passes it on to the job.
void Shim::stop_on_ctrl_z() const {
  mask(SIG_UNBLOCK, SIGTSTP);
  mask(SIG_BLOCK, SIGTSTP);
}

bool Shim::start_forwarding(Duration limit) const {
  send_byte(line);
  pollfd answer{.fd = line, .events = POLLIN, .revents = 0};
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(limit).count();
  if (::poll(&answer, 1, static_cast<int>(milliseconds)) <= 0 || !receive_byte(line)) return false;
  ::setpgid(0, 0);  // signals of the terminal reach us only through the shim, and once
  return true;
}

Exit run_behind_shim(const std::function<Exit(const Shim&)>& work) {
  int line[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, line) != 0)
    return Console(Format::text).print(refusal({Code::io, std::strerror(errno)}));
  ::signal(SIGCHLD, SIG_DFL);  // if ignored, the exit status of a child would be lost
  mask(SIG_BLOCK, SIGCHLD);
  cluster::set_adopts_orphans(true);
  const Shim shim{.pid = ::getpid(), .group = ::getpgrp(), .line = line[1]};
  const std::vector<pid_t> others = cluster::child_ids(is_in_session);
  const auto worker = cluster::fork_process();
  if (!worker) return Console(Format::text).print(refusal(worker.error()));
  ::close(line[*worker == 0 ? 0 : 1]);
  if (*worker != 0) return run_shim(*worker, line[0], others);
  block_job_signals();
  mask(SIG_BLOCK, SIGPIPE);            // the reader of our output may be gone
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);  // when the shim dies, the job is to end as after SIGTERM
  return work(shim);
}

void block_job_signals() {
  const sigset_t set = job_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  mask(SIG_BLOCK, SIGTTOU);  // allows handing the terminal over from the background
}

int next_job_signal(std::chrono::steady_clock::time_point limit) {
  const sigset_t set = job_signals();
  const auto left = std::max(limit - std::chrono::steady_clock::now(), std::chrono::steady_clock::duration::zero());
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(left);
  const timespec time{.tv_sec = seconds.count(), .tv_nsec = (left - seconds) / std::chrono::nanoseconds(1)};
  int number = -1;
  do {
    number = ::sigtimedwait(&set, nullptr, &time);
  } while (number < 0 && errno == EINTR);
  return std::max(number, 0);
}

}  // namespace rift::cli
