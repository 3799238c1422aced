// Hands the terminal to a job that has its own process group. The "front" is the process group of
// the shim (job_shim.h), to which a calling script or a pager behind a pipe also belongs. It keeps
// the terminal until the job needs it. Then the kernel stops the job, and this class hands the
// terminal over. From then on only the job gets Ctrl-C and Ctrl-Z, and this class passes them on to
// the front. Main thread only, with SIGTTOU blocked.
#pragma once

#include <sys/types.h>

namespace rift::cli {

class JobTerminal {
 public:
  explicit JobTerminal(pid_t front);
  ~JobTerminal();  // gives the terminal back to the front
  JobTerminal(JobTerminal&& other) noexcept;
  JobTerminal& operator=(JobTerminal&&) = delete;
  JobTerminal(const JobTerminal&) = delete;

  // Call these when `signal` has stopped or ended the job. `job` is its process group.
  void job_has_stopped(pid_t job, int signal);
  void job_has_died(pid_t job, int signal) const;

 private:
  void signal_front(int signal) const;

  pid_t front_;
  pid_t job_ = 0;  // the job that got the terminal; 0: none
  int terminal_;   // -1: there is none
};

}  // namespace rift::cli
