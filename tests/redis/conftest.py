"""One cluster of three nodes for all tests. A test that breaks something mends it again."""
from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

import clusters
from clusters import TOP, LocalCluster, cluster_up, eventually, reserve_port
from resp import PATIENCE, Connection

HERE = Path(__file__).resolve().parent
NODES = ("n1", "n2", "n3")
#: The database of each keyspace. An ap keyspace is named after its merge policy.
DB = {"cp": 0, "lww": 1, "counter": 2, "set": 3}


def run(*command: object, **options: Any) -> str:
    return clusters.run(*command, timeout=2 * PATIENCE, **options)


def wait_until(what: str, holds: Callable[[], object]) -> None:
    eventually(holds, what, period=0.02)


def check_manual(heading: str, section: str) -> None:
    page = TOP / "docs/guides/redis.md"
    before, _, rest = page.read_text().partition(heading)
    written, next_heading, after = rest.partition("\n## ")
    if os.environ.get("RIFT_REWRITE_GOLDEN"):
        page.write_text(before + heading + section + next_heading + after)
    else:
        assert written == section, "run this test with RIFT_REWRITE_GOLDEN=1"


def guide_block(heading: str) -> str:
    """The first code block under this heading of the guide."""
    section = (TOP / "docs/guides/redis.md").read_text().partition(f"## {heading}\n")[2]
    return str(re.findall(r"(?s)```\w+\n(.*?)```", section)[0])


@contextlib.contextmanager
def real_redis(folder: Path) -> Iterator[int]:
    """Yields its port."""
    port = reserve_port()
    # Called redis-server, this program of redis-tools is the server.
    program = shutil.which("redis-check-rdb")
    assert program, "run scripts/setup --test"
    log = folder / "log"
    with log.open("w") as output, subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""],
                                                   executable=program, cwd=folder, stdout=output) as server:
        try:
            wait_until("Redis has started", lambda: "Ready to accept" in log.read_text() or server.poll() is not None)
            assert server.poll() is None, log.read_text()
            yield port
        finally:
            server.kill()


class Cluster(LocalCluster):
    """Adds what the clients of Redis need."""

    def __init__(self, started: LocalCluster) -> None:
        super().__init__(started.rift)
        self.ports = {name: int(node["redis"].rpartition(":")[2]) for name, node in self.by_name.items()}

    def connect(self, node: str, keyspace: str = "cp") -> Connection:
        return Connection(self.ports[node], DB[keyspace])

    def create(self, name: str, policy: str, db: int, options: str = "") -> None:
        mode = "cp" if policy == "cp" else f"ap --merge {policy}"
        self.rift(f"keyspace create {name} --redis-db {db} --mode {mode} {options}")
        self.await_service(db)

    def await_service(self, db: int) -> None:
        """Returns when every node reaches all copies."""
        def serves(port: int) -> bool:
            try:
                with Connection(port, db) as client:
                    client.must("RIFT.LEVEL", "all")
                    client.must("EXISTS", "any")
            except (AssertionError, ConnectionError):
                return False
            return True
        wait_until(f"all nodes serve database {db}", lambda: all(map(serves, self.ports.values())))

    def mend(self, words: str) -> None:
        self.rift(words)
        for db in DB.values():
            self.await_service(db)


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    with cluster_up("--nodes 3") as started:
        three = Cluster(started)
        for name, db in DB.items():
            three.create(name, name, db)
        yield three
