"""What the tests of operations share: nodes as processes on loopback, open or closed."""

from __future__ import annotations

import contextlib
import json
import os
import shlex
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Callable, Iterator, TypeVar

import jsonschema
import pytest

os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")  # see "fork" in docs/guides/clients.md
KEPT = ("RIFT_BUILD", "RIFT_EARLIER", "RIFT_OLD", "RIFT_OLD_SOURCE")
for variable in [name for name in os.environ if name.startswith("RIFT_") and name not in KEPT]:
    del os.environ[variable]

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
RIFT = BUILD / "rift"
PATIENCE = 60.0  # for what must happen, on a busy machine
T = TypeVar("T")


def eventually(look: Callable[[], T], what: str) -> T:
    give_up = time.monotonic() + PATIENCE
    while not (found := look()):
        assert time.monotonic() < give_up, f"not within {PATIENCE} s: {what}"
        time.sleep(0.1)
    return found


class Shell:
    """Runs `rift` in one folder, with some variables."""

    def __init__(self, folder: Path, **variables: str) -> None:
        self.folder = folder
        self.variables = {
            "HOME": str(folder),
            "XDG_STATE_HOME": str(folder),
            "PATH": f"{BUILD}:{os.environ['PATH']}",
            **variables,
        }

    def setting(self, **variables: str) -> Shell:
        return Shell(self.folder, **{**self.variables, **variables})

    def call(self, *command: str, **options: Any) -> subprocess.CompletedProcess[str]:
        if "input" not in options:
            options["stdin"] = subprocess.DEVNULL
        return subprocess.run(
            command,
            cwd=self.folder,
            env={**os.environ, **self.variables},
            capture_output=True,
            text=True,
            timeout=4 * PATIENCE,
            **options,
        )

    def attempt(self, words: str, **options: Any) -> subprocess.CompletedProcess[str]:
        return self.call(str(RIFT), *shlex.split(words), **options)

    def __call__(self, words: str, **options: Any) -> str:
        done = self.attempt(words, **options)
        assert done.returncode == 0, f"rift {words} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
        return done.stdout

    def refused(self, words: str, status: int = 2) -> str:
        done = self.attempt(words)
        assert done.returncode == status, f"rift {words} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def json(self, words: str) -> Any:
        """Also checks the answer against its file in docs/schemas, if that has its name."""
        answer = json.loads(self(words + " -o json"))
        schema = TOP / "docs/schemas" / (answer["schema"].removeprefix("rift.").partition("/")[0] + ".json")
        if schema.exists():
            jsonschema.validate(answer, json.loads(schema.read_text()))
        return answer


class Node:
    def __init__(self, folder: Path, number: int, **settings: str) -> None:
        self.data = folder / f"n{number}"
        self.log = folder / f"n{number}.log"
        self.settings = {"id": str(number), "data": str(self.data), "http": "127.0.0.1:0", **settings}
        self.process: subprocess.Popen[str] | None = None

    def start(self, program: Path = RIFT) -> None:
        """A later start has the ports of the first."""
        words = [word for key, value in self.settings.items() for word in ("--set", f"node.{key}={value}")]
        with self.log.open("a") as log:
            self.process = subprocess.Popen([str(program), "serve", *words], stdout=subprocess.PIPE, stderr=log, text=True)
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        assert line, self.log.read_text()
        self.settings.update(
            {key: value for key, value in json.loads(line).items() if value and key.endswith(("listen", "http"))}
        )

    def stop(self, kill: bool = False) -> None:
        if self.process is not None:
            self.process.kill() if kill else self.process.terminate()
            self.process.communicate()
        self.process = None

    def port(self, key: str = "listen") -> int:
        return int(self.settings[key].rpartition(":")[2])

    @property
    def address(self) -> str:
        return f"127.0.0.1:{self.port()}"


class Cluster:
    def __init__(self, folder: Path, nodes: list[Node], is_closed: bool) -> None:
        self.folder, self.nodes = folder, nodes
        self.endpoints = ",".join(node.address for node in nodes)
        #: As root.
        self.rift = Shell(folder, RIFT_ENDPOINTS=self.endpoints, RIFT_TLS=str(folder / "root-tls") if is_closed else "")
        #: With the authority's certificate, and nothing else.
        self.stranger = self.rift.setting(RIFT_TLS=str(folder / "authority") if is_closed else "")

    def user(self, name: str, roles: str) -> Shell:
        return self.stranger.setting(RIFT_TOKEN=self.rift(f"auth add {name} {roles}").strip())

    def await_health(self) -> None:
        eventually(lambda: self.rift.attempt("doctor").returncode == 0, "rift doctor finds no problem")

    def counter(self, name: str) -> int:
        return sum(int(node["counters"].get(name, 0)) for node in self.rift.json("status")["nodes"])


@contextlib.contextmanager
def running(folder: Path, count: int = 3, is_closed: bool = False, program: Path = RIFT, **settings: str) -> Iterator[Cluster]:
    folder.mkdir(exist_ok=True)
    nodes = [Node(folder, number, **settings) for number in range(1, count + 1)]
    if is_closed:
        for words in ["certs init", "certs client root", *(f"certs node n{number}" for number in range(1, count + 1))]:
            Shell(folder)(words)
        (folder / "authority").mkdir()
        shutil.copy(folder / "riftkv-ca/ca.crt", folder / "authority")
    try:
        for number, node in enumerate(nodes, 1):
            if is_closed:
                node.settings["tls"] = str(folder / f"n{number}-tls")
            node.start(program)
        cluster = Cluster(folder, nodes, is_closed)
        cluster.rift(f"cluster init {cluster.endpoints}")
        cluster.await_health()
        yield cluster
    finally:
        for node in nodes:
            node.stop(kill=True)


@pytest.fixture(scope="session")
def closed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three closed nodes with `bank` (cp, Redis database 0) and `carts` (ap, 1), for all tests."""
    with running(tmp_path_factory.mktemp("closed"), is_closed=True, redis_listen="127.0.0.1:0", slow_after="200ms") as cluster:
        cluster.rift("keyspace create bank --mode cp --redis-db 0")
        cluster.rift("keyspace create carts --mode ap --partitions 2 --redis-db 1")
        cluster.await_health()
        yield cluster
