"""One cluster of three nodes for all tests. A test that breaks something mends it again."""
from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest

from resp import PATIENCE, Connection

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[1]
RIFT = Path(os.environ.get("RIFT_BUILD", TOP / "build/release")) / "rift"
NODES = ("n1", "n2", "n3")
#: The database of each keyspace. An ap keyspace is named after its merge policy.
DB = {"cp": 0, "lww": 1, "counter": 2, "set": 3}


def run(*command: object, **options: Any) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=2 * PATIENCE, **options)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return str(done.stdout)


def wait_until(what: str, holds: Callable[[], object]) -> None:
    give_up = time.monotonic() + PATIENCE
    while not holds():
        assert time.monotonic() < give_up, f"waited in vain until {what}"
        time.sleep(0.02)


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


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@contextlib.contextmanager
def real_redis(folder: Path) -> Iterator[int]:
    """Yields its port."""
    port = free_port()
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


class Cluster:
    def __init__(self, state: str) -> None:
        self._environment = {**os.environ, "XDG_STATE_HOME": state}
        self.ports: dict[str, int] = {}

    def rift(self, words: str) -> str:
        return run(RIFT, *words.split(), env=self._environment)

    def start(self, count: int = 3) -> None:
        nodes = json.loads(self.rift(f"cluster up --nodes {count} -o json"))["nodes"]
        self.ports = {node["node"]: int(node["redis"].rpartition(":")[2]) for node in nodes}

    def pid(self, name: str) -> int:
        return next(int(node["pid"]) for node in json.loads(self.rift("cluster status -o json"))["nodes"] if node["node"] == name)

    def connect(self, node: str, keyspace: str = "cp") -> Connection:
        return Connection(self.ports[node], DB[keyspace])

    def create(self, name: str, policy: str, db: int) -> None:
        self.rift(f"keyspace create {name} --redis-db {db} --mode " + ("cp" if policy == "cp" else f"ap --merge {policy}"))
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

    def lead(self, node: str) -> None:
        """Makes `node` the leader of cp. After a fault, that is refused until it has caught up."""
        command = [str(RIFT), "members", "transfer", "cp", node]
        wait_until(f"{node} leads", lambda: subprocess.run(command, env=self._environment, capture_output=True).returncode == 0)


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="rift-redis-") as state:
        three = Cluster(state)
        try:
            three.start()
            for name, db in DB.items():
                three.create(name, name, db)
            yield three
        finally:
            three.rift("cluster down")
