"""Finds the program `rift`, and runs a cluster with it."""
from __future__ import annotations

import contextlib
import importlib.metadata
import json
import os
import shutil
import signal
import sys
import tempfile
from pathlib import Path
from typing import Iterator, Mapping

from riftkv.testing._cluster import Cluster, ClusterError
from riftkv.testing._process import spawn, stop

# These variables describe another cluster than that of the test.
HIDDEN = ("RIFT_CLUSTER", "RIFT_ENDPOINTS", "RIFT_HISTORY", "RIFT_HISTORY_NODE", "RIFT_TLS", "RIFT_TOKEN", "RIFT_TOKEN_FILE",
          "RIFT_REGION")


@contextlib.contextmanager
def local_cluster(nodes: int | None = None, *, regions: bool | str = False, round_trip: float | None = None) -> Iterator[Cluster]:
    """Runs a new cluster on loopback, and removes it with its data at the end.

    Meanwhile RIFT_ENDPOINTS and RIFT_HISTORY are set. So the SDKs find this cluster and record
    their calls, in this process and in its children.

    nodes       default: 3, or 3 in each region
    regions     True for us, eu and asia, or a string such as "home=3,far=2"; the cluster then has the
                keyspaces bank (cp) and carts (ap)
    round_trip  between any two regions, in seconds
    """
    flags = ["--regions" if regions is True else f"--regions={regions}"] if regions else []
    if nodes is not None or not regions:
        flags.append(f"--nodes={3 if nodes is None else nodes}")
    if round_trip is not None:
        flags.append(f"--round-trip={round(round_trip * 1000)}ms")
    program = _find_program()
    with _variables(dict.fromkeys(HIDDEN)), _running(program, flags) as home:
        with contextlib.closing(Cluster(program, home)) as cluster, _variables(cluster.environment):
            yield cluster


def _find_program() -> str:
    named = os.environ.get("RIFT_BINARY")
    for candidate in [named] if named else [*_programs_of_wheel(), "rift"]:
        if found := shutil.which(candidate):
            return os.path.abspath(found)
    cause = f"RIFT_BINARY is {named}, which is not a program" if named else "the program `rift` was not found"
    raise ClusterError(f"{cause}. Install the wheel that contains it (riftkv-*-manylinux_*.whl, from `scripts/package wheel`), "
                       "put `rift` on PATH, or set RIFT_BINARY to its path")


def _programs_of_wheel() -> list[str]:
    return [str(file.locate()) for package in importlib.metadata.distributions(name="riftkv")
            for file in package.files or [] if file.name == "rift"]


def _set_variables(values: Mapping[str, str | None]) -> None:
    for name, value in values.items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value


@contextlib.contextmanager
def _variables(values: Mapping[str, str | None]) -> Iterator[None]:
    before = {name: os.environ.get(name) for name in values}
    try:
        _set_variables(values)
        yield
    finally:
        _set_variables(before)


@contextlib.contextmanager
def _running(program: str, flags: list[str]) -> Iterator[Path]:
    """Yields the XDG_STATE_HOME of a cluster that is ready."""
    command = [sys.executable, "-I", "-S", str(Path(__file__).with_name("_watchdog.py")), str(os.getpid()),
               program, "cluster", "up", "--foreground", "--faults", "-o", "json", *flags]
    with open(os.devnull) as nothing, tempfile.TemporaryFile("w+") as errors:
        reading, writing = os.pipe()
        with open(reading) as output:
            # Only the watchdog keeps this end open, so its exit ends the output.
            with open(writing, "w"):
                watchdog = spawn(command, os.environ, (nothing.fileno(), writing, errors.fileno()))
            try:
                home, line = output.readline(), output.readline()
                report = json.loads(line) if line.startswith("{") else {}
                if report.get("event") != "ready":
                    errors.seek(0)
                    raise ClusterError(f"{program} did not start a cluster: {report.get('why', line)}\n{errors.read()}".strip())
                yield Path(json.loads(home))
            finally:
                stop(watchdog, signal.SIGTERM)
