"""`rift check` on reads that must see a write, by their maximum staleness or their level."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from checker import RIFT, check, keyspaces, save

EXPERIMENT = """
length = "4s"
region = [{name = "us", nodes = 2}, {name = "eu", nodes = 2}]
round_trip = {us.eu = "80ms"}
keyspace = [
  {name = "bank", mode = "cp", copies = 3},
  {name = "carts", mode = "ap", copies = 4, read = "local_majority", write = "local_majority"},
  {name = "sets", mode = "ap", copies = 4, merge = "set"},
  {name = "sums", mode = "ap", copies = 4, merge = "counter"},
]
load = [
  {keyspace = "bank", clients = 1, rate = 10, keys = 2, max_staleness = "1s"},
  {keyspace = "carts", clients = 1, rate = 10, keys = 2},
  {keyspace = "sets", workload = "cart", clients = 1, rate = 10, keys = 2, level = "each_majority"},
  {keyspace = "sums", workload = "counter", clients = 1, rate = 10, keys = 2, level = "local_majority"},
]
"""


def operation(second: int, f: str, value: object, **more: Any) -> dict[str, Any]:
    time = second * 10**9
    return {"process": 0, "type": "ok", "f": f, "value": ["k", value], "ks": "a", "start": time, "time": time, **more}


def note(f: str, *nodes: str) -> dict[str, Any]:
    where = {"value": [nodes]} if nodes else {"value": [], "ks": "a"}
    return {"process": "nemesis", "type": "info", "time": 0, "f": f, **where}


@pytest.mark.parametrize("bound, code, text", [
    (2000, 0, "0 missed one"),
    (1999, 4, "2.000 s before it began (operations 2, 3)"),
    *[(bad, 1, "integer number of milliseconds") for bad in (-1, "1s", 1.5, 2**62)],
])
def test_a_read_is_held_to_its_bound(bound: object, code: int, text: str, tmp_path: Path) -> None:
    events = [operation(1, "write", "x"), operation(2, "write", "y"), operation(4, "read", "x", max_staleness_ms=bound)]
    done = check(save(tmp_path / "h", events))
    assert done.returncode == code
    assert text in done.stdout + done.stderr
    assert check("--in-order", save(tmp_path / "h", [
        {"process": 0, "type": "invoke", "f": "read", "value": ["k", None], "max_staleness_ms": bound}])).returncode == 1


@pytest.mark.parametrize("level, node, has_notes, verdict", [
    ("local_majority", "n2", True, "FAIL"),
    ("local_majority", "n3", True, "EXPECTED"),
    ("local_majority", "n2", False, "EXPECTED"),
    ("each_majority", "n3", False, "FAIL"),
    ("majority", "n3", False, "EXPECTED"),
    ("majority", "n3", True, "FAIL"),
])
def test_levels_overlap_as_far_as_the_history_says(level: str, node: str, has_notes: bool, verdict: str,
                                                   tmp_path: Path) -> None:
    events = [operation(1, "write", "x", level=level, node="n1", version="5.1.1.1"),
              operation(2, "read", None, level=level, node=node)]
    if has_notes:
        events += [note("promises_overlap"), note("local_counts_as local_majority"), note("region us", "n1", "n2")]
    assert keyspaces(save(tmp_path / "h", events))["a"]["verdict"] == verdict


@pytest.mark.parametrize("f, written, got, verdict", [
    ("add", "milk", ["milk"], "PASS"),
    ("add", "milk", [], "FAIL"),
    ("incr", 2, 2, "PASS"),
    ("incr", 2, 0, "FAIL"),
    ("incr", 2, 999, "FAIL"),
])
def test_bounds_cover_sets_and_counters(f: str, written: object, got: object, verdict: str, tmp_path: Path) -> None:
    events = [operation(1, f, written), operation(4, "read", got, max_staleness_ms=100)]
    assert keyspaces(save(tmp_path / "h", events))["a"]["verdict"] == verdict


def test_unjudged_reads_are_listed(tmp_path: Path) -> None:
    events = [operation(1, "write", "x"), *(operation(at, "read", "x", max_staleness_ms=2000) for at in (2, 9))]
    text = check(save(tmp_path / "h", events)).stdout
    assert "1 read with max_staleness" in text and "at ONE" not in text
    text = check("--mode", "ap", save(tmp_path / "h", [*events, note("promises_overlap")])).stdout
    assert "3 operations without an ap version" in text


def test_an_experiment_vouches_only_for_what_it_checked(tmp_path: Path) -> None:
    (tmp_path / "short.toml").write_text("""
        length = "6s"
        region = [{name = "us", nodes = 2}, {name = "eu", nodes = 1}]
        round_trip = {us.eu = "10ms"}
        keyspace = [{name = "bank", mode = "cp", leader_region = "us"}]
        load = [{clients = 1, rate = 5, keys = 2, max_staleness = "1h"},
                {workload = "counter", clients = 1, rate = 5, max_staleness = "2h"}]
        step = [{at = "1s", for = "4s", cut = "eu / rest"}]
        expect.bank.minority = "refused"
    """)
    done = subprocess.run([RIFT, "chaos", "run", "short.toml", "--on", "sim", "--seed", "1", "-o", "json"],
                          cwd=tmp_path, capture_output=True, text=True)
    [row] = json.loads(done.stdout)["rows"]
    assert "cannot check refusals of reads: the cut is shorter than max_staleness" in row["reasons"]
    assert {one["stale"] for one in row["by_region"] if one.get("max_staleness_ms") == "7200000"} == {None}


def test_the_history_of_an_experiment_says_enough(tmp_path: Path) -> None:
    (tmp_path / "two.toml").write_text(EXPERIMENT)
    done = subprocess.run([RIFT, "chaos", "run", "two.toml", "--on", "sim", "--seed", "1", "--out", "out", "-o", "json"],
                          cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    path = tmp_path / "out/history.jsonl"
    judged = keyspaces(path)
    for row in json.loads(done.stdout)["rows"]:
        assert row["visibility"] == judged[row["keyspace"]]["visibility"]
        assert int(row["visibility"]["judged"]) > 20
        regions = [one for one in row["by_region"] if one["region"]]
        assert sum(int(one.get("stale", 0)) for one in regions) == int(row["stale_reads"])
        assert sum(int(one.get("lost", 0)) for one in regions) == int(row["losses"]["total"])

    events = [json.loads(line) for line in path.read_text().splitlines()]
    for event in events:
        if (event["f"], event["type"]) == ("read", "ok"):
            event.update(value=[event["value"][0], None], version="", revision="0")
    for one in keyspaces(save(path, events)).values():
        assert (one["verdict"], one["visibility"]["missed"]) == ("FAIL", one["visibility"]["judged"])
