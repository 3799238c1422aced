"""`rift check` on list-append transactions."""

from __future__ import annotations

import json
import random
import subprocess
from pathlib import Path
from typing import Any

import jsonschema
import pytest
from checker import RIFT, TOP, check, keyspaces, save
from random_histories import Event
from random_transactions import LEVELS, draw_transactions


def done(value: Any, start: int = 0, f: str = "txn") -> Event:
    return {"process": 0, "type": "ok", "f": f, "value": value, "start": start, "time": start + 9}


@pytest.mark.parametrize("kept, gravest", list(zip(LEVELS, [None, "G0-realtime", "G2", "G-single"])))
def test_a_store_fails_exactly_the_levels_above_its_own(kept: str, gravest: str | None, tmp_path: Path) -> None:
    path = save(tmp_path / "history", draw_transactions(random.Random(1), kept, 1500))
    for promised in LEVELS:
        result = json.loads(check(path, "--isolation", promised, "-o", "json").stdout)
        judged = result["keyspaces"][0]
        is_broken = LEVELS.index(promised) < LEVELS.index(kept)
        assert judged["verdict"] == ("FAIL" if is_broken else "EXPECTED" if gravest else "PASS")
        assert next((one["name"] for one in judged["isolation"]["anomalies"] if one["cycle"]), None) == gravest
    jsonschema.validate(result, json.loads((TOP / "docs/schemas/check.json").read_text()))


def test_a_last_line_that_is_cut_off_is_named(tmp_path: Path) -> None:
    path = save(tmp_path / "history", [APPEND, READ])
    assert "cut off" not in check(path).stderr
    path.write_text(path.read_text()[:-9])
    told = check(path, "-o", "json")
    assert "line 2 is cut off" in told.stderr and json.loads(told.stdout)["operations"] == "1"


def test_an_experiment_names_the_level_that_it_checked(tmp_path: Path) -> None:
    told = subprocess.check_output([RIFT, "chaos", "run", "transactions", "--on", "sim"], cwd=tmp_path, text=True)
    assert "isolation level checked: strict-serializable\n" in told


APPEND, READ = done([["append", "x", 1]]), done([["r", "x", [1]]])
FRESH, STALE = done([["r", "x", [1]]], 20), done([["r", "x", []]], 20)
AT_ONE = {**done(["x", []], 20, "read"), "level": "one"}
NOTE = {"process": "nemesis", "type": "info", "time": 0, "f": "promises_isolation serializable"}


@pytest.mark.parametrize("events, status, said", [
    ([APPEND, READ, FRESH], 0, "PASS"),
    ([{name: event[name] for name in event if name != "f"} for event in (APPEND, READ, FRESH)], 0, "PASS"),
    ([APPEND, FRESH], 2, "use more clients"),
    ([APPEND, READ, FRESH, AT_ONE], 0, "PASS"),
    ([APPEND, READ, FRESH, AT_ONE, {**NOTE, "f": "promises_order"}], 4, "stale read"),
    ([APPEND, READ, FRESH, {**AT_ONE, "value": ["x", [9]]}], 4, "garbage-read"),
    ([done([["append", "x", "a b"]]), done(["x", ["a b"]], 20, "read")], 2, "no single word"),
    ([APPEND, APPEND, READ], 2, "its own element"),
    ([APPEND, READ, done(["x", None], 10, "delete"), STALE], 2, "is no append"),
    ([APPEND, done(["x", 2], 5, "append"), done(["x", [1, 2]], 20, "read")], 0, "PASS"),
    ([APPEND, done(["x", []], 20, "read")], 4, "stale read"),
    ([APPEND, READ, done(["", 1], 0, "write"), done(["", None], 20, "read")], 4, "register"),
    ([APPEND, READ, STALE], 4, "T1 had ended before T3 began"),
    ([APPEND, READ, STALE, NOTE], 0, "which serializable allows"),
    ([done([["r", "\x1b[2J", [1]]])], 4, "which nobody appended"),
    ([done([["r", "x", []], ["w", "x", 1]])], 1, "step 2 of the txn"),
    ([done([["r", 1, []], ["r", "1", []]])], 1, "one key or two"),
    ([{**APPEND, "type": "invoke"}, {name: READ[name] for name in READ if name != "start"}], 1, "does not match"),
])
def test_a_history_gets_its_verdict_or_a_way_out(events: list[Event], status: int, said: str, tmp_path: Path) -> None:
    result = check(save(tmp_path / "history", events))
    assert (result.returncode, said in result.stdout + result.stderr) == (status, True), result.stdout + result.stderr
    assert "\x1b" not in result.stdout


def test_the_export_has_the_steps(tmp_path: Path) -> None:
    path = save(tmp_path / "history", [APPEND, {**APPEND, "type": "fail"}, READ])
    exported = json.loads(check(path, "--as", "porcupine").stdout)
    assert [one["Input"]["steps"] for one in exported] == [APPEND["value"], READ["value"]]


def test_writes_without_a_revision_fit_the_reads_that_have_one(tmp_path: Path) -> None:
    """A transaction across partitions may be answered before its writes have their revisions."""
    rng, events = random.Random(1), list[Event]()
    for key in range(100):
        value, revision = None, 0
        for step in range(12):
            f = rng.choice(["write", "read", "read" if value is None else "delete"])
            if f != "read":
                value, revision = rng.choice("ab") if f == "write" else None, revision + rng.randint(1, 3)
            events.append(done([key, value], rng.randrange(9) + 8 * step, f))
            if revision and (f == "read" or rng.random() < 0.5):
                events[-1].update(version=str(revision), revision=str(revision))
    assert keyspaces(save(tmp_path / "history", events))[""]["verdict"] == "PASS"
