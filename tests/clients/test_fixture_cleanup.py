"""However pytest runs or ends, the fixture leaves no process and no file behind."""
from __future__ import annotations

import os
import re
import signal

import pytest
from clusters import eventually
from user_project import new_project

from riftkv.testing._process import run

WAITS = """
import pathlib, signal, time

signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it

def test_waits(rift_cluster):
    rift_cluster.create_keyspace("bank").put("ann", "1")
    rift_cluster.cut("n1")
    rift_cluster.pause("n2")
    pathlib.Path("paused").touch()
    time.sleep(600)
"""

SIZES = """
import pytest

@pytest.mark.parametrize("size", [pytest.param(n, marks=pytest.mark.rift_cluster(nodes=n)) for n in (1, 2, 3, 5)])
def test_has_its_own_cluster(rift_cluster, size):
    assert len(rift_cluster.nodes) == size
    bank = rift_cluster.create_keyspace("bank")
    assert [bank.add("n", 1) for _ in range(3)] == [1, 2, 3]
    rift_cluster.assert_linearizable()

def test_fails(rift_cluster):
    rift_cluster.pause("n1")
    assert False
"""


def test_workers_have_their_own_clusters() -> None:
    pytest.importorskip("xdist")
    with new_project() as project:
        output = project.run(SIZES, "-n", "3")
        # Debian 13's protobuf adds deprecation warnings.
        assert re.search(r"1 failed, 4 passed(, \d+ warnings)? in", output), output
        assert not project.leftovers()


@pytest.mark.parametrize("moment", ["paused", "home/*/rift/default/n3/log"], ids=["paused", "starting"])
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_a_signal_to_pytest_ends_the_cluster(number: int, moment: str) -> None:
    with new_project() as project, project.start(WAITS) as process:
        eventually(lambda: list(project.folder.glob(moment)), moment, period=0.01)
        assert len(project.processes()) >= 5 and list(project.home.iterdir())
        os.killpg(process.pid, number)
        process.communicate()
        if number != signal.SIGINT:
            eventually(lambda: not project.leftovers(), "the watchdog cleans up")
        assert not project.leftovers()


def test_a_command_runs_while_sigchld_is_ignored() -> None:
    previous = signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    try:
        assert run(["/bin/cat"], {}, b"tea").stdout == b"tea"
    finally:
        signal.signal(signal.SIGCHLD, previous)


def test_an_interrupt_ends_the_running_command(monkeypatch: pytest.MonkeyPatch) -> None:
    awaited = []

    def interrupt(pid: int, _options: int) -> None:
        monkeypatch.undo()
        awaited.append(pid)
        raise KeyboardInterrupt

    monkeypatch.setattr(os, "waitpid", interrupt)
    with pytest.raises(KeyboardInterrupt):
        run(["/bin/sleep", "600"], {}, b"")
    with pytest.raises(ProcessLookupError):
        os.kill(awaited[0], 0)
