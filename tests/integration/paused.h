// Pauses child processes of a test.
#pragma once

#include <sys/wait.h>

#include <csignal>

namespace rift::test {

// Returns when all threads have stopped, or false if the process has ended. On a busy machine, a
// node can serve whole requests between SIGSTOP and that moment.
inline bool pause_child(int pid) {
  siginfo_t info{};
  return ::kill(pid, SIGSTOP) == 0 &&
         ::waitid(P_PID, static_cast<id_t>(pid), &info, WSTOPPED | WEXITED | WNOWAIT) == 0 &&
         info.si_code == CLD_STOPPED;
}

}  // namespace rift::test
