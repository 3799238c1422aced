"""Runs the built `rift check`."""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any, Iterable

TOP = Path(__file__).resolve().parents[2]
RIFT = Path(os.environ.get("RIFT_BUILD", TOP / "build/release")) / "rift"


def save(path: Path, events: Iterable[dict[str, Any]]) -> Path:
    path.write_text("".join(json.dumps(event) + "\n" for event in events))
    return path


def check(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([RIFT, "check", *arguments], capture_output=True, text=True)


def keyspaces(*arguments: str | Path) -> dict[str, Any]:
    done = check(*arguments, "-o", "json")
    assert done.returncode != 1, done.stdout + done.stderr
    return {one["keyspace"]: one for one in json.loads(done.stdout)["keyspaces"]}
