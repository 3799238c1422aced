"""A program that owns one cluster and its folder, and removes both even if its parent is killed.

Its arguments are the parent's pid and the supervisor's command. It prints the folder as a line of
JSON; the supervisor prints the next line. SIGTERM or the end of the parent ends the cluster.
"""
from __future__ import annotations

import contextlib
import fcntl
import json
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP}
STOP_PATIENCE = 30.0
POLL_PERIOD = 0.2
TMPDIR_BYTES_MAX = 55  # the whole path of the control socket is limited to 107 bytes


def stop(supervisor: subprocess.Popen[bytes], lock_path: Path) -> None:
    supervisor.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        supervisor.wait(STOP_PATIENCE)
    supervisor.kill()
    supervisor.wait()
    # Nodes die with their supervisor. They hold its lock until then, and may still create files.
    with contextlib.suppress(FileNotFoundError), lock_path.open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)


def main(parent: int, command: list[str]) -> None:
    os.setsid()  # to outlive a signal to the parent's process group
    os.closerange(3, 1 + max(map(int, os.listdir("/proc/self/fd"))))
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    is_short = len(tempfile.gettempdirb()) <= TMPDIR_BYTES_MAX
    with tempfile.TemporaryDirectory(prefix="pytest-rift-", dir=None if is_short else "/tmp") as home:
        print(json.dumps(home), flush=True)
        supervisor = subprocess.Popen(command, env={**os.environ, "XDG_STATE_HOME": home})
        try:
            # A pipe would not show the end of the parent while a fork of it is alive.
            while os.getppid() == parent and supervisor.poll() is None:
                if signal.sigtimedwait(STOP_SIGNALS, POLL_PERIOD):
                    break
        finally:
            stop(supervisor, Path(home, "rift/default/lock"))


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:])
