"""Users' programs as the load of an experiment, starting with those of the guide."""
from __future__ import annotations

import ast
import json
import os
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
from clusters import BUILD, TOP

PAGE = (TOP / "docs/guides/test-your-program.md").read_text()
FILES = dict(re.findall(r"Save\sthis\sas\s`(\S+)`:\n\n```\w+\n(.*?)^```", PAGE, re.S | re.M))
REDIS, SDK, GRPC, CART = re.findall(r'command = "(.*?)"', PAGE)
MIXED = f"python3 '{TOP}/tests/clients/mixed_load.py'"


def experiment(home: Path, command: str, text: str = FILES["shop.toml"]) -> subprocess.CompletedProcess[str]:
    for name, content in {**FILES, "shop.toml": text.replace(REDIS, command)}.items():
        (home / name).write_text(content)
    environment = {**os.environ, "XDG_STATE_HOME": str(home), "TMPDIR": str(home), "PYTHONPATH": str(TOP / "clients/python"),
                   "PYTHONDONTWRITEBYTECODE": "1", "PATH": f"{BUILD}:{Path(sys.executable).parent}:{os.environ['PATH']}"}
    return subprocess.run(re.findall(r"^\$ (rift chaos .*)", PAGE, re.M)[0].split(), cwd=home, env=environment,
                          capture_output=True, text=True, timeout=300)


def rows_of(home: Path, command: str, text: str = FILES["shop.toml"]) -> Any:
    done = experiment(home, command, text)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads((home / "out/results.json").read_text())["rows"]


def own_counts(home: Path) -> dict[str, str]:
    counts: Counter[str] = Counter()
    for output in home.glob("out/programs/*.out"):
        counts.update(ast.literal_eval(output.read_text()))
    assert counts["done"] > 0
    return {"ok": str(counts["done"]), "not_done": str(counts["not_done"]), "unknown": str(counts["unknown"])}


@pytest.mark.parametrize("command", [REDIS, SDK, GRPC, MIXED + " pipe {grpc}"], ids=["redis", "sdk", "grpc", "pipe"])
def test_the_report_counts_what_the_program_counts(tmp_path: Path, command: str) -> None:
    [row] = rows_of(tmp_path, command)
    assert (row["verdict"], row["linearizable"], row["not_checked"]) == ("PASS", True, {})
    assert row["outcomes"] == own_counts(tmp_path)


def test_printed_operations_count_once_and_name_the_lost_items(tmp_path: Path) -> None:
    [row] = rows_of(tmp_path, "sleep 6; " + CART, FILES["shop.toml"].replace('"cp"', '"ap"'))
    printed = sum(output.read_text().count('"invoke"') for output in tmp_path.glob("out/programs/*.out"))
    assert sum(map(int, row["outcomes"].values())) == printed
    assert row["verdict"] == "EXPECTED" and "tea-n" in str(row["lost_elements"])
    assert int(row["sides"]["minority"]["ok"]) > 0, "the cut must wait for programs that start slowly"


def test_unchecked_commands_are_named_and_cause_no_false_verdict(tmp_path: Path) -> None:
    more = "".join(f'[[keyspace]]\nname = "{merge}"\nmode = "ap"\nmerge = "{merge}"\n' for merge in ("lww", "set", "counter"))
    more += '[[step]]\nat = "6s"\nfor = "2s"\nkill = "leader"\n'
    bank, *merged = rows_of(tmp_path, MIXED + " redis {redis_port}", FILES["shop.toml"] + more)
    assert (bank["verdict"], bank["linearizable"]) == ("PASS", True)
    assert {"APPEND", "HSET", "EVALSHA", "STRLEN"} <= set(bank["not_checked"])
    for row in merged:
        assert row["verdict"] in ("PASS", "EXPECTED") and int(row["operations"]) > 0


def test_a_write_behind_the_back_of_the_recording_fails_the_run(tmp_path: Path) -> None:
    done = experiment(tmp_path, "RIFT_HISTORY= rift put --ks bank orders 1000000 && " + REDIS)
    assert done.returncode == 4, done.stdout + done.stderr


@pytest.mark.parametrize("command, message", [
    ("python3 shopp.py {redis}", "can't open file"),
    ("rift put --ks bank a 1; sleep 2; echo out of tea >&2; exit 9", "out of tea"),
    ("RIFT_ENDPOINTS={grpc} " + SDK, "pass {endpoint} to an SDK"),
    ("rift put --ks bank a 1 --via {grpc}", "pass {endpoint} to an SDK"),
], ids=["typo", "later", "sdk", "rift"])
def test_a_failing_program_stops_the_run_with_its_error(tmp_path: Path, command: str, message: str) -> None:
    done = experiment(tmp_path, command, FILES["shop.toml"].replace('"12s"', '"10m"'))
    assert done.returncode == 1 and "exited with status" in done.stderr and message in done.stderr, done.stderr
