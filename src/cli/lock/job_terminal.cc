#include "cli/lock/job_terminal.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <utility>

#include "cluster/process_control.h"

namespace rift::cli {

JobTerminal::JobTerminal(pid_t front) : front_(front), terminal_(::open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC)) {}

JobTerminal::JobTerminal(JobTerminal&& other) noexcept
    : front_(other.front_), job_(other.job_), terminal_(std::exchange(other.terminal_, -1)) {}

JobTerminal::~JobTerminal() {
  if (terminal_ < 0) return;
  if (job_ != 0 && ::tcgetpgrp(terminal_) == job_) ::tcsetpgrp(terminal_, front_);
  ::close(terminal_);
}

void JobTerminal::job_has_stopped(pid_t job, int signal) {
  const pid_t foreground = ::tcgetpgrp(terminal_);
  const bool lacks_terminal = signal == SIGTTIN || signal == SIGTTOU;
  if (lacks_terminal && (foreground == front_ || foreground == job)) {
    ::tcsetpgrp(terminal_, job);
    job_ = job;
    cluster::send_signal(-job, SIGCONT);
  } else if (lacks_terminal) {
    signal_front(SIGTTIN);  // it is in the background, too: it stops until the shell's `fg`
  } else if (signal == SIGTSTP && foreground == job) {
    signal_front(SIGTSTP);
  }
}

// In a container the front may be the group of process 1, which kill() cannot address. Then the
// front is only the shim.
void JobTerminal::signal_front(int signal) const { cluster::send_signal(front_ > 1 ? -front_ : front_, signal); }

void JobTerminal::job_has_died(pid_t job, int signal) const {
  if (signal == SIGINT && ::tcgetpgrp(terminal_) == job) signal_front(SIGINT);
}

}  // namespace rift::cli
