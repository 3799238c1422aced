"""What the tests of the SDKs share: local clusters, and the code on the pages of the guide."""
from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Iterator

import pytest

# The tests start programs while clients are open: see "fork" in docs/guides/clients.md.
os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")
os.environ.pop("RIFT_ENDPOINTS", None)  # the programs of the guide must find the cluster of the test

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
PATIENCE = 60.0  # for what must happen, on a busy machine
GUIDE_PRINTS = ["acct:ann 70\nacct:bob 30\n", "done\nnot_done\nput ann 50\nput ann 20\n"]  # in C++ and in Python


def run(*command: object, **options: Any) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return str(done.stdout)


def guide(language: str, index: int = 0, page: str = "clients") -> str:
    """A block of code on a page of docs/guides."""
    return str(re.findall(rf"^```{language}\n(.*?)^```", (TOP / f"docs/guides/{page}.md").read_text(), re.S | re.M)[index])


class Cluster:
    def __init__(self, state: str) -> None:
        #: For programs that call `rift` themselves.
        self.environment = {**os.environ, "XDG_STATE_HOME": state, "PATH": f"{BUILD}:{os.environ['PATH']}"}

    def rift(self, words: str) -> str:
        return run("rift", *words.split(), env=self.environment)

    def json(self, words: str) -> Any:
        return json.loads(self.rift(words + " -o json"))

    @property
    def addresses(self) -> list[str]:
        return [node["listen"] for node in self.json("cluster status")["nodes"]]

    def lead(self, keyspace: str, node: str) -> None:
        """Makes `node` the leader. After a fault, that is refused until it has caught up."""
        give_up = time.monotonic() + PATIENCE
        command = ["rift", "members", "transfer", keyspace, node]
        while subprocess.run(command, env=self.environment, capture_output=True).returncode != 0:
            assert time.monotonic() < give_up, f"{node} does not get to lead {keyspace}"
            time.sleep(0.2)


@contextlib.contextmanager
def running(nodes: int) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="rift-clients-") as state:
        cluster = Cluster(state)
        try:
            cluster.rift(f"cluster up --nodes {nodes}")
            cluster.rift("keyspace create bank --mode cp")
            yield cluster
        finally:
            cluster.rift("cluster down")


@pytest.fixture
def fresh() -> Iterator[Cluster]:
    """Three nodes with the cp keyspace `bank`, for one test."""
    with running(3) as cluster:
        yield cluster
