"""What the tests of the built-in recipes share."""

from __future__ import annotations

import contextlib
import json
import os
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


def processes_of(scratch: str) -> list[str]:
    """Returns the status of each process whose working directory is in `scratch`."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.readlink(process / "cwd").startswith(scratch):
                found.append((process / "status").read_text())
    return found


@contextlib.contextmanager
def running(directory: Path, *arguments: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
    """Yields `rift chaos run` and its TMPDIR. Afterwards, no process or file may be left there."""
    with tempfile.TemporaryDirectory() as scratch:
        command = [str(BUILD / "rift"), "chaos", "run", *arguments, "--out", "out"]
        variables = {**os.environ, "TMPDIR": scratch}
        with subprocess.Popen(
            command, cwd=directory, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, process_group=0
        ) as rift:
            try:
                yield rift, scratch
            finally:
                rift.terminate()
        assert processes_of(scratch) == []
        assert os.listdir(scratch) == []


class Run:
    """A finished run. `rows` maps each level to its results."""

    def __init__(self, directory: Path, experiment: str, store: str, seed: int = 1) -> None:
        with running(directory, experiment, "--store", store, "--seed", str(seed)) as (rift, _):
            print(rift.communicate(timeout=5 * PATIENCE)[0])
        results = json.loads((directory / "out/results.json").read_text())
        jsonschema.validate(results, json.loads((TOP / "docs/schemas/results.json").read_text()))
        self.status = rift.returncode
        self.faults = results.get("faults")
        self.rows: dict[str, Any] = {row["keyspace"]: row for row in results["rows"]}
