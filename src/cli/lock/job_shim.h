// `rift lock -- COMMAND` runs as two processes. The shim is the process that the user started. It
// passes signals on, stops and continues with the job, and ends as the job does. Its child, the
// worker, holds the lock and is the parent of the job. People, shells and supervisors see only the
// shim. Whatever they do to it (kill -9, SIGSTOP, Ctrl-Z), the worker keeps the lock for as long as
// the job runs. Main thread only.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>

#include "base/time.h"
#include "cli/command/output.h"

namespace rift::cli {

// The shim, as the worker sees it.
struct Shim {
  pid_t pid;
  pid_t group;
  int line;  // socket to the shim: each side sends one byte before the job starts

  bool is_gone() const;
  // Stops this process if Ctrl-Z was pressed. Call it while waiting for the lock, so that a stopped
  // `rift lock` does not take it.
  void stop_on_ctrl_z() const;
  // Makes the shim pass signals on from now on. Until then, they end or stop both processes as they
  // do any program. Call this once, before the job starts. Returns false if the shim is gone, or
  // stopped for longer than `limit`: then the job must not start.
  bool start_forwarding(Duration limit) const;
};

// Forks the worker and runs `work` in it. Returns in both processes with the result of `work`, in
// the shim after the worker has ended. Call this before starting any thread.
Exit run_behind_shim(const std::function<Exit(const Shim&)>& work);

// Blocks the signals that the shim and the worker handle one by one.
void block_job_signals();
// Returns the next of these signals, or 0 if none arrives before `limit`. SIGCHLD may be spurious.
int next_job_signal(std::chrono::steady_clock::time_point limit);

}  // namespace rift::cli
