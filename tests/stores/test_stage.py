"""How `rift chaos run --store` treats a recipe, shown on a toy store. Needs no installed store."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

RIFT = Path(os.environ["RIFT_BUILD"]) / "rift"
TOY = Path(__file__).parent / "toy"


class Stage:
    def __init__(self, top: Path):
        self.top = top
        self.started: list[subprocess.Popen[str]] = []

    def start(self, text: str, flaw: str = "", *flags: str, workload: str = "register") -> subprocess.Popen[str]:
        load = f"load = [{{workload = '{workload}', clients = 1, rate = 10}}]"
        (self.top / "e.toml").write_text(f"store = '{TOY}'\nnodes = 3\n{load}\n{text}")
        self.started.append(subprocess.Popen(
            [RIFT, "chaos", "run", "e.toml", "--out", "out", "-o", "json", *flags], cwd=self.top, text=True,
            env={**os.environ, "TMPDIR": str(self.top), "FLAW": flaw, "PYTHON": sys.executable}, stdout=subprocess.PIPE))
        return self.started[-1]

    def run(self, text: str, flaw: str = "", workload: str = "register") -> Any:
        output, _ = self.start(text, flaw, workload=workload).communicate(timeout=300)
        assert self.is_clean()
        return json.loads(output)

    def process_states(self) -> list[str]:
        states = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink().is_relative_to(self.top):
                    states.append((process / "stat").read_text().rpartition(") ")[2][0])
        return states

    def is_clean(self) -> bool:
        return not self.process_states() and sorted(os.listdir(self.top)) == ["e.toml", "out"]


@pytest.fixture
def stage() -> Iterator[Stage]:
    with tempfile.TemporaryDirectory() as top:  # rift ignores a long TMPDIR
        made = Stage(Path(top))
        yield made
        for process in made.started:
            process.terminate()
            process.wait()


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_every_fault_is_proven_although_only_followers_dial(stage: Stage) -> None:
    results = stage.run("""length = "14s"
        step = [{at = "0s", for = "2s", delay = "n1 > rest", by = "20ms"},
                {at = "2s", for = "2s", cut = "leader(bank) > rest"},
                {at = "5s", for = "2s", cut = "n3 / rest"},
                {at = "7s", for = "1s", pause = "n3"},
                {at = "9s", for = "3s", limit = "n1 / rest", to = "1mbit"},
                {at = "9s", for = "2s", kill = "n3"},
                {at = "8s", for = "5s", restart = "n2"}]""")
    assert results["rows"][0]["verdict"] == "PASS", results["rows"][0]["reasons"]
    blocked = [{(link["from"], link["to"]) for link in fault["links"]} for fault in results["faults"][1:3]]
    assert blocked == [{("n2", "n1"), ("n3", "n1")}, {("n3", "n1")}]
    assert [(stage.top / f"out/logs/n{n}.log").read_text().count("started") for n in (1, 2, 3)] == [1, 2, 2]


@pytest.mark.parametrize("flaw, step, verdict, reason", [
    ("", "cut = 'n2 / n3'", "INCONCLUSIVE", "blocked no traffic"),
    ("", "disk = 'n1'", "SKIPPED", "only for RiftKV"),
    ("bypass", "cut = 'n1 / rest'", "INCONCLUSIVE", "connected directly"),
    ("silent", "cut = 'n1 / rest'", "INCONCLUSIVE", "no connection between n1 and another node"),
    ("liar", "cut = 'n1 / rest'", "FAIL", "reached no replica"),
    ("late liar", "heal = 'all'", "FAIL", "lost while the cluster was healthy"),
    ("blind", "heal = 'all'", "ERROR", "reads fail at level plain before any fault"),
    ("late blind", "cut = 'n1 / rest'", "INCONCLUSIVE", "there is no hgte"),
    ("missing", "heal = 'all'", "SKIPPED", "buy one"),
    ("chatty", "heal = 'all'", "ERROR", "logs belong on stderr"),
    ("daemon", "heal = 'all'", "ERROR", "now in the background"),
])
def test_a_flawed_run_does_not_pass(stage: Stage, flaw: str, step: str, verdict: str, reason: str) -> None:
    row, = stage.run(f"length = '3s'\nstep = [{{at = '1s', for = '1s', {step}}}]", flaw)["rows"]
    reasons = " ".join(row["reasons"])
    assert row["verdict"] == verdict and reason in reasons and reasons.isprintable(), reasons


def test_carts_do_not_pass_on_a_client_without_cas(stage: Stage) -> None:
    row, = stage.run("length = '2s'", workload="cart")["rows"]
    assert row["verdict"] == "INCONCLUSIVE" and "unsupported" in row["client_errors"][0], row["reasons"]


def test_each_seed_gets_a_comparison_even_if_a_store_is_missing(stage: Stage) -> None:
    stage.start("length = '2s'", "missing", "--store", f"rift,{TOY}", "--repeat", "2").communicate(timeout=300)
    for seed in (1, 2):
        rows = json.loads((stage.top / f"out/seed-{seed}/results.json").read_text())["rows"]
        assert {row["keyspace"]: row["verdict"] == "SKIPPED" for row in rows} == {"bank": False, "carts": False, "plain": True}


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_nothing_outlives_an_interrupted_run_with_a_paused_node(stage: Stage, number: int) -> None:
    rift = stage.start("step = [{at = '0s', for = '10m', pause = 'n2'}]")
    wait_until(lambda: stage.process_states().count("T") == 2)
    rift.send_signal(number)
    assert rift.wait(timeout=60) == -number
    if number == signal.SIGKILL:
        wait_until(stage.is_clean)
    assert stage.is_clean()
