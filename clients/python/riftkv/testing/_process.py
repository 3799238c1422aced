"""Starts programs without a fork, which gRPC may not survive.

`subprocess` forks under gevent, and in Python 3.9.
"""
from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import tempfile
from typing import Mapping, Sequence


def spawn(command: Sequence[str], variables: Mapping[str, str], streams: tuple[int, int, int]) -> int:
    """Returns the pid. The descriptors `streams` become the program's stdin, stdout and stderr."""
    ignored_by_python = (signal.SIGPIPE, signal.SIGXFSZ)
    return os.posix_spawn(command[0], list(command), variables, setsigdef=ignored_by_python,
                          file_actions=[(os.POSIX_SPAWN_DUP2, stream, target) for target, stream in enumerate(streams)])


def stop(pid: int, number: signal.Signals) -> None:
    # The process may have ended, and a handler of SIGCHLD may have reaped it.
    with contextlib.suppress(ChildProcessError, ProcessLookupError):
        if os.waitpid(pid, os.WNOHANG)[0] == 0:
            os.kill(pid, number)
            os.waitpid(pid, 0)


def run(command: Sequence[str], variables: Mapping[str, str], text: bytes) -> subprocess.CompletedProcess[bytes]:
    """Runs a program to its end, with `text` as its input."""
    with tempfile.TemporaryFile() as stdin, tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        stdin.write(text)
        stdin.seek(0)
        pid = spawn(command, variables, (stdin.fileno(), stdout.fileno(), stderr.fileno()))
        try:
            status = os.waitpid(pid, 0)[1]
        except ChildProcessError:
            # If SIGCHLD is ignored, the status is lost. `subprocess` then reports 0 too.
            status = 0
        except BaseException:  # such as Ctrl-C
            stop(pid, signal.SIGKILL)
            raise
        stdout.seek(0)
        stderr.seek(0)
        return subprocess.CompletedProcess(command, os.waitstatus_to_exitcode(status), stdout.read(), stderr.read())
