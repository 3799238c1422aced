"""Worker processes, with real forks. Each program runs in a process of its own."""
from __future__ import annotations

import sys
from pathlib import Path

import pytest

from clusters import PATIENCE, Cluster, run

WORKERS = """
import multiprocessing, sys, riftkv

def work(_):
    with riftkv.connect(deadline=60) as client:
        return client.keyspace("bank").add("n", 1)

if __name__ == "__main__":
    watch = riftkv.connect(deadline=60).keyspace("bank").watch("n") if sys.argv[1] == "spawn" else None
    with multiprocessing.get_context(sys.argv[1]).Pool(2) as pool:
        print(sorted(pool.map(work, range(4))))
"""

# Uses no connection, because gRPC itself can hang in a fork.
INHERITED = """
import asyncio, os, signal, threading, riftkv

loop = riftkv._loop.Loop()
threading.Thread(target=loop.run, args=[asyncio.sleep(3600)], daemon=True).start()
if os.fork() == 0:
    signal.alarm(30)
    try:
        loop.run(asyncio.sleep(0))
    except riftkv.NotDone as refusal:
        print(refusal, flush=True)
    os._exit(0)
os.wait()
"""


@pytest.mark.parametrize("method", ["spawn", "fork"])
def test_workers_are_spawned_or_forked_before_the_first_connect(fresh: Cluster, tmp_path: Path, method: str) -> None:
    (tmp_path / "workers.py").write_text(WORKERS)
    environment = {name: value for name, value in fresh.environment.items() if name != "GRPC_ENABLE_FORK_SUPPORT"}
    chosen = environment if method == "fork" else fresh.environment  # older Pythons fork in order to spawn
    assert run(sys.executable, "-B", tmp_path / "workers.py", method, env=chosen, timeout=2 * PATIENCE) == "[1, 2, 3, 4]\n"


def test_an_inherited_client_fails_even_if_another_thread_was_starting_a_call() -> None:
    assert "connect again" in run(sys.executable, "-B", "-c", INHERITED, timeout=PATIENCE)
