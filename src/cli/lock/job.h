// A job is the command that runs under a lock, with every process that it starts. It has its own
// process group. This process is its subreaper: a process of the job that loses its parent becomes
// our child, so none is missed. A process that starts its own session, as a daemon does, leaves the
// job. Main thread only. Call block_job_signals() (job_shim.h) before Job::start().
#pragma once

#include <sys/types.h>

#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/lock/job_terminal.h"
#include "cluster/process_control.h"

namespace rift::cli {

class Job {
 public:
  struct Options {
    std::vector<std::string> command;
    std::string variable;  // "RIFT_FENCE=17": replaces a variable of the same name
    pid_t front{};         // process group of the shim (job_terminal.h)
  };
  static Result<Job> start(const Options& options);

  // Sends the signal to the job's process group. A signal that ends processes also wakes stopped
  // ones, and goes to the strays if the command has ended or must_signal_strays().
  void tell(int signal);
  // Reaps the processes that have ended. Call it after every SIGCHLD, and from time to time without
  // one: only the end of our own children causes it. Returns false when no process of the job is
  // left.
  bool is_running();
  // The command's exit code, or 128 plus the signal that ended it, as in a shell.
  int exit_code() const { return exit_code_; }

 private:
  Job(pid_t command, pid_t front) : command_(command), group_(command), terminal_(front) {}
  void handle_status(const cluster::ProcessStatus& status);
  // Children of this process that belong to the job but not to its group. `timeout` and shells with
  // job control create such groups. While the parent of such a process lives, the parent passes
  // signals on.
  std::vector<pid_t> strays() const;
  // Whether strays get `end_signal_`, too: it is SIGTERM or SIGKILL, or the command died of it. A
  // command may handle any other signal and go on, and then still needs its processes.
  bool must_signal_strays() const;
  void signal_strays();

  pid_t command_;
  pid_t group_;  // 0: the group is empty, and the kernel may reuse its number
  JobTerminal terminal_;
  int exit_code_ = 0;
  bool has_command_ended_ = false;
  // The last signal that ends processes; 0: none. A process that becomes our child later gets it.
  int end_signal_ = 0;
  std::set<pid_t> signalled_;  // strays that got end_signal_
};

// Whether the process is in the session of this one, so that it has not left the job.
bool is_in_session(pid_t pid);

}  // namespace rift::cli
