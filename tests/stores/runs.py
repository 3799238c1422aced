"""What the tests of the built-in recipes share."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Iterator

import jsonschema

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
STORES = Path(os.environ.get("RIFT_STORES", BUILD.parent / "stores"))
RECIPES = TOP / "chaos/stores/recipes"
PATIENCE = 120.0  # for what must happen, on a busy machine


def eventually(holds: Callable[[], object]) -> None:
    give_up = time.monotonic() + PATIENCE
    while not holds():
        assert time.monotonic() < give_up, f"not within {PATIENCE} s"
        time.sleep(0.1)


def processes_of(scratch: str) -> dict[int, str]:
    """Returns the status of each process whose working directory is in `scratch`."""
    found = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.readlink(process / "cwd").startswith(scratch):
                found[int(process.name)] = (process / "status").read_text()
    return found


def shared_memory() -> set[str]:
    """Returns PostgreSQL's POSIX segments, and the System V segments that no process uses."""
    rows = [line.split() for line in Path("/proc/sysvipc/shm").read_text().splitlines()[1:]]
    return {row[1] for row in rows if row[6] == "0"} | {path.name for path in Path("/dev/shm").glob("PostgreSQL.*")}


@contextlib.contextmanager
def running(directory: Path, *arguments: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """Yields `rift chaos run` and its TMPDIR. Afterwards, no process or file may be left there."""
    with tempfile.TemporaryDirectory() as scratch:
        os.chmod(scratch, 0o711)  # for a recipe's `user`
        segments = shared_memory()
        command = [str(BUILD / "rift"), "chaos", "run", *arguments, "--out", "out"]
        variables = {**os.environ, "TMPDIR": scratch}
        with subprocess.Popen(
            command, cwd=directory, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, process_group=0
        ) as rift:
            try:
                yield rift, scratch
            finally:
                rift.terminate()
        assert processes_of(scratch) == {}
        assert os.listdir(scratch) == []
        assert shared_memory() <= segments


class Run:
    """A finished run. `rows` maps each level to its results."""

    def __init__(self, directory: Path, experiment: str, store: str, seed: int = 1, *options: str,
                 extra_seconds: float = 0) -> None:
        with running(directory, experiment, "--store", store, "--seed", str(seed), *options) as (rift, scratch):
            output = rift.communicate(timeout=5 * PATIENCE + extra_seconds)[0]
            print(output)
            # After a FAIL of RiftKV, `rift` keeps the nodes' data and says where.
            kept = re.search(rf"logs are kept in ({re.escape(scratch)}/\S+)", output)
            if kept and store == "rift" and rift.returncode == 4:
                shutil.rmtree(kept[1])
        results = json.loads((directory / "out/results.json").read_text())
        jsonschema.validate(results, json.loads((TOP / "docs/schemas/results.json").read_text()))
        self.status = rift.returncode
        self.faults = results.get("faults")
        self.rows: dict[str, Any] = {row["keyspace"]: row for row in results["rows"]}


def assert_promises_kept(run: Run, network: str = "proxies") -> None:
    for row in run.rows.values():
        assert row["verdict"] in ("PASS", "EXPECTED"), row["reasons"]
        if network == "proxies":
            assert any("no TCP connection went around" in reason for reason in row["reasons"])
        if "linearizable" in row["promises"]:
            assert (row["linearizable"], row["stale_reads"], row["broken_objects"]) == (True, "0", [])
        if "durable" in row["promises"]:
            assert row["losses"]["total"] == row["losses"].get("overwritten", "0")
    assert run.status == 0


def items_lost_to_the_cut(row: dict[str, Any]) -> list[str]:
    return [item["name"] for item in row["lost_elements"] if item["acknowledged"] and item.get("cause") == "partition"]
