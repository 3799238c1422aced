"""Neither SDK misreports while the leader is killed, paused and cut off, and all nodes restart.

With `pytest -s` it prints the figures: writes, resolved outcomes, and the longest gap in each fault.
"""
from __future__ import annotations

import contextlib
import subprocess
import sys
import time
from pathlib import Path
from typing import Iterator

import pytest

import riftkv
from clusters import BUILD, PATIENCE, TOP, Cluster, run
from conftest import running

FAULTS = {
    "killed": (["cluster kill n1"], "cluster restart n1"),
    "paused": (["cluster pause n1"], "cluster resume n1"),
    "cut": (["net cut n1 / n2,n3"], "net heal"),
    "rolling": (["cluster restart n1", "cluster restart n2", "cluster restart n3"], "net heal"),
}


@pytest.fixture
def fresh() -> Iterator[Cluster]:
    """Half of the transactions span both partitions."""
    with running(3, partitions=2) as cluster:
        yield cluster


def await_service(logs: list[Path]) -> None:
    """Returns when each program has been served many times more."""
    before = [log.read_text().count(" done ") for log in logs]
    give_up = time.monotonic() + PATIENCE
    while any(log.read_text().count(" done ") < count + 50 for log, count in zip(logs, before)):
        assert time.monotonic() < give_up, "a program is not served"
        time.sleep(0.1)


def test_nothing_is_misreported(fresh: Cluster, tmp_path: Path) -> None:
    programs = {"cpp": [str(BUILD / "tests/clients/trouble")], "python": [sys.executable, str(TOP / "tests/clients/trouble.py")]}
    logs = [tmp_path / name for name in programs]
    environment = {**fresh.environment, "RIFT_HISTORY": str(tmp_path / "history.jsonl")}
    spans = {}
    with contextlib.ExitStack() as stack:
        for command, log in zip(programs.values(), logs):
            stack.enter_context(subprocess.Popen([*command, ",".join(fresh.addresses)], stdin=subprocess.PIPE,
                                                 stdout=stack.enter_context(log.open("w")), env=environment))
        for name, (strikes, mend) in FAULTS.items():
            fresh.lead("bank", "n1")
            await_service(logs)
            begun = time.monotonic()
            for strike in strikes:
                fresh.rift(strike)
                await_service(logs)
            spans[name] = begun * 1000, time.monotonic() * 1000
            fresh.rift(mend)
    bank = riftkv.connect(fresh.addresses, deadline=PATIENCE).keyspace("bank")
    for log in logs:
        told = [line.split() for line in log.read_text().splitlines()]
        done = {key: int(at) for key, outcome, _, at in told if outcome == "done"}
        assert {outcome for _, outcome, _, _ in told} <= {"done", "not_done"}
        assert {item.key.decode(): item.number for item in bank.scan(f"{log.name}:")} == dict.fromkeys(done, 1)
        assert bank.get(f"{log.name}-total").number == len(done)
        steps = list(zip(done.values(), list(done.values())[1:]))
        gaps = {name: max(b - a for a, b in steps if first <= b <= last) for name, (first, last) in spans.items()}
        print(f"{log.name}: {len(told)} writes, {sum(int(line[2]) for line in told)} resolved, gaps in ms: {gaps}")
    run(BUILD / "rift", "check", tmp_path / "history.jsonl")
