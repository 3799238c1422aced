"""Starts the clusters of the Python tests on loopback: node by node, or with `rift cluster up`."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import shlex
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable, Iterator, Sequence, TypeVar

import jsonschema

os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "0")  # see "fork" in docs/guides/clients.md

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
RIFT = BUILD / "rift"
PATIENCE = 60.0  # for what must happen, on a busy machine
T = TypeVar("T")
_port_holders = contextlib.ExitStack()


def eventually(look: Callable[[], T], what: str, period: float = 0.1) -> T:
    began = time.monotonic()
    while not (found := look()):
        waited = time.monotonic() - began
        assert waited < PATIENCE, f"not within {PATIENCE} s: {what}"
        time.sleep(period * min(1 + waited, 5))  # most looks start a process
    return found


def run(*command: object, **options: Any) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return str(done.stdout)


def reserve_port(port: int = 0) -> int:
    """No other test gets this port while this process lives, also if its server is down.

    The socket does not listen, so a server with SO_REUSEADDR can."""
    holder = _port_holders.enter_context(socket.socket())
    holder.bind(("127.0.0.1", port))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return int(holder.getsockname()[1])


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
        self.settings = {"id": str(number), "data": str(self.data), **settings}
        for key in ("listen", "peer_listen", "http"):
            self.settings.setdefault(key, f"127.0.0.1:{reserve_port()}")
        self.process: subprocess.Popen[str] | None = None

    def start(self, program: Path = RIFT, options: Sequence[str] = ()) -> None:
        """A later start has the ports of the first."""
        words = [word for key, value in self.settings.items() for word in ("--set", f"node.{key}={value}")]
        words += options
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
    def __init__(self, rift: Shell, addresses: list[str]) -> None:
        self.folder, self.addresses, self.endpoints = rift.folder, addresses, ",".join(addresses)
        #: As root.
        self.rift = rift
        #: With the authority's certificate, and nothing else.
        self.stranger = rift.setting(RIFT_TLS=str(self.folder / "authority")) if rift.variables.get("RIFT_TLS") else rift
        #: For programs that find the cluster themselves.
        self.environment = {**os.environ, **{name: value for name, value in rift.variables.items() if name != "HOME"}}
        #: The processes that running() has started.
        self.nodes: list[Node] = []

    def user(self, name: str, roles: str) -> Shell:
        return self.stranger.setting(RIFT_TOKEN=self.rift(f"auth add {name} {roles}").strip())

    def await_health(self) -> None:
        eventually(lambda: self.rift.attempt("doctor").returncode == 0, "rift doctor finds no problem")

    def counter(self, name: str) -> int:
        return sum(int(node["counters"].get(name, 0)) for node in self.rift.json("status")["nodes"])

    def lead(self, keyspace: str, node: str) -> None:
        """Makes `node` the leader. After a fault, that is refused until it has caught up."""
        eventually(lambda: self.rift.attempt(f"members transfer {keyspace} {node}").returncode == 0, f"{node} leads {keyspace}")


@contextlib.contextmanager
def running(folder: Path, count: int = 3, is_closed: bool = False, program: Path = RIFT, **settings: str) -> Iterator[Cluster]:
    """Starts each node with `rift serve` and these settings."""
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
        addresses = [node.address for node in nodes]
        root = Shell(folder, RIFT_ENDPOINTS=",".join(addresses), RIFT_TLS=str(folder / "root-tls") if is_closed else "")
        cluster = Cluster(root, addresses)
        cluster.nodes = nodes
        cluster.rift(f"cluster init {cluster.endpoints}")
        cluster.await_health()
        yield cluster
    finally:
        for node in nodes:
            node.stop(kill=True)


class LocalCluster(Cluster):
    """A cluster of `rift cluster up`, whose links, disks and clocks a test can disturb."""

    def __init__(self, rift: Shell) -> None:
        status = rift.json("cluster status")
        super().__init__(rift, [node["listen"] for node in status["nodes"]])
        self.folder = Path(status["dir"])
        self.by_name = {node["node"]: node for node in status["nodes"]}

    def pid(self, name: str) -> int:
        return int(LocalCluster(self.rift).by_name[name]["pid"])

    def control(self, do: str, **fields: object) -> None:
        with socket.socket(socket.AF_UNIX) as supervisor:
            supervisor.connect(str(self.folder / "control.sock"))
            supervisor.sendall(json.dumps({"do": do, **fields}).encode() + b"\n")
            answer = json.loads(supervisor.makefile().readline())
        assert answer["ok"], answer

    def set_links(self, do: str, among: list[str] | None = None, touching: str | None = None, **fields: object) -> None:
        for sender, receiver in itertools.permutations(among or self.by_name, 2):
            if touching in (None, sender, receiver):
                self.control(do, **{"from": sender, "to": receiver}, **fields)

    def logs(self) -> str:
        return "".join((self.folder / name / "log").read_text() for name in self.by_name)


@contextlib.contextmanager
def cluster_up(flags: str, program: Path = RIFT, **variables: str) -> Iterator[LocalCluster]:
    with tempfile.TemporaryDirectory(prefix="rift-") as folder:  # the path of a socket must be short
        rift = Shell(Path(folder), **variables)
        try:
            started = rift.call(str(program), "cluster", "up", *flags.split())
            assert started.returncode == 0, started.stderr
            yield LocalCluster(rift)
        except BaseException:
            rift.attempt("cluster down")
            raise
        rift("cluster down")
