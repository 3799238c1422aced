"""The systems that are measured, as processes on loopback."""
from __future__ import annotations

import contextlib
import json
import os
import random
import socket
import subprocess
import tempfile
import time
from collections import Counter
from pathlib import Path
from typing import Callable, Iterator

from programs import WORK, Failed, run

PATIENCE = 120.0  # for a server to start


def free_addresses(count: int) -> list[str]:
    """Their ports are free now, and below those that the kernel gives to outgoing connections."""
    ceiling = min(int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0]), 32768)
    found: list[str] = []
    for port in random.sample(range(10000, max(ceiling, 12000)), 2000):
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind(("127.0.0.1", port))
            found.append(f"127.0.0.1:{port}")
        if len(found) == count:
            return found
    raise Failed("not enough free ports")


def port_of(address: str) -> str:
    return address.rpartition(":")[2]


def listens(address: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", int(port_of(address)))) == 0


class Servers:
    """Processes with a folder of their own."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.endpoints: list[str] = []
        self.processes: list[subprocess.Popen[bytes]] = []
        self._commands: list[list[str]] = []

    def start(self, endpoint: str, *command: object) -> None:
        self.endpoints.append(endpoint)
        self._commands.append([str(word) for word in command])
        self.processes.append(self._spawn(len(self.processes)))

    def restart(self, index: int) -> None:
        """Kills the process, so that it must recover, and starts it again."""
        self.processes[index].kill()
        self.processes[index].wait()
        self.processes[index] = self._spawn(index)

    def stop(self, index: int) -> None:
        """Lets the process end in order."""
        self.processes[index].terminate()
        self.processes[index].wait()

    def resume(self, index: int, *flags: str) -> None:
        """Starts a process that has ended, with further flags."""
        self.processes[index] = self._spawn(index, *flags)

    def _spawn(self, index: int, *flags: str) -> subprocess.Popen[bytes]:
        with open(self.folder / f"{index}.log", "ab") as log:
            # The server ends with this process, whatever ends that.
            command = ["setpriv", "--pdeathsig", "KILL", *self._commands[index], *flags]
            return subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def pin(self) -> None:
        """Spreads the running processes over the cores. A kernel may otherwise crowd them all onto one."""
        cores = sorted(os.sched_getaffinity(0))
        for index, process in enumerate(self.processes):
            for thread in Path(f"/proc/{process.pid}/task").glob("*"):
                with contextlib.suppress(ProcessLookupError):  # the thread has ended
                    os.sched_setaffinity(int(thread.name), {cores[index % len(cores)]})

    def check_alive(self) -> None:
        for index, process in enumerate(self.processes):
            if process.poll() is not None:
                log = (self.folder / f"{index}.log").read_text(errors="replace")
                raise Failed(f"{self._commands[index][0]} has ended with {process.returncode}: {log[-500:]}")

    def until_it_works(self, attempt: Callable[[], object]) -> None:
        give_up = time.monotonic() + PATIENCE
        while True:
            try:
                attempt()
                return
            except (Failed, OSError):
                self.check_alive()
                if time.monotonic() > give_up:
                    raise
                time.sleep(0.05)

    def await_ports(self) -> None:
        for endpoint in self.endpoints:
            self.until_it_works(lambda: socket.create_connection(("127.0.0.1", int(port_of(endpoint)))).close())

    def cpu_seconds(self) -> float:
        fields = [Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split() for process in self.processes]
        return sum(int(of_one[11]) + int(of_one[12]) for of_one in fields) / os.sysconf("SC_CLK_TCK")

    def thread_nanoseconds(self, index: int) -> Counter[str]:
        """The CPU time of one process so far, by the names of its threads."""
        used: Counter[str] = Counter()
        for thread in Path(f"/proc/{self.processes[index].pid}/task").iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                used[(thread / "comm").read_text().strip()] += int((thread / "schedstat").read_text().split()[0])
        return used

    def await_compactions(self) -> None:
        """Returns once RocksDB's threads have been idle for two seconds."""
        def used() -> int:
            return sum(time for index in range(len(self.processes))
                       for thread, time in self.thread_nanoseconds(index).items() if thread.startswith("rocksdb"))
        before = None
        while (now := used()) != before:
            before = now
            time.sleep(2)

    def memory_mb(self) -> float:
        """The resident memory of the largest process."""
        pages = max(int(Path(f"/proc/{process.pid}/statm").read_text().split()[1]) for process in self.processes)
        return pages * os.sysconf("SC_PAGE_SIZE") / 1e6


@contextlib.contextmanager
def running(bring_up: Callable[[Servers], None]) -> Iterator[Servers]:
    """The servers and their data are gone when the block ends."""
    WORK.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=WORK) as folder:
        servers = Servers(Path(folder))
        try:
            bring_up(servers)
            yield servers
        finally:
            for process in servers.processes:
                process.kill()
                process.wait()


def start_rift(servers: Servers, rift: Path, nodes: int = 3, shards: int | None = None, founders: int | None = None,
               more: dict[str, str] | None = None, each: list[dict[str, str]] | None = None) -> None:
    """The first `founders` form the cluster, by default all. `more` are further settings of all nodes, `each` of each."""
    addresses = free_addresses(2 * nodes)
    for n, (listen, peer) in enumerate(zip(addresses[:nodes], addresses[nodes:]), 1):
        settings = {"id": n, "data": servers.folder / f"n{n}", "listen": listen, "peer_listen": peer, "log_level": "warn"}
        settings.update({**(more or {}), **(each[n - 1] if each else {})})
        if shards:
            settings["shards"] = shards
        servers.start(listen, rift, "serve", *(f"--set=node.{key}={value}" for key, value in settings.items()))
    servers.await_ports()
    run(rift, "cluster", "init", ",".join(servers.endpoints[:founders]))


def create_keyspace(servers: Servers, rift: Path, name: str, mode: str, partitions: int) -> None:
    """With a copy on every node."""
    at = ["--endpoints", ",".join(servers.endpoints)]
    made = run(rift, "keyspace", "create", name, "--mode", mode, "--partitions", partitions,
               "--copies", len(servers.endpoints), "-o", "json", *at)
    keyspace = next(each for each in json.loads(made)["keyspaces"] if each["name"] == name)
    first_owners = [partition["owners"][0] for partition in keyspace["partitions"]]

    # After ten calm seconds, the first owners would take over by themselves, perhaps during a run.
    def spread_leaders() -> None:
        leaders = leaders_of(servers, rift, name)
        for number, (leader, first) in enumerate(zip(leaders, first_owners)):
            if leader != first:
                run(rift, "members", "transfer", f"{name}/{number}", f"n{first}", *at)
        if leaders != first_owners:
            raise Failed(f"the leaders of {name} are {leaders}, not {first_owners}")

    if mode == "cp":
        servers.until_it_works(spread_leaders)


def leaders_of(servers: Servers, rift: Path, keyspace: str) -> list[int]:
    """The node that leads each partition."""
    status = json.loads(run(rift, "status", "-o", "json", "--endpoints", ",".join(servers.endpoints)))
    leaders = [leader for each in status["keyspaces"] if each["name"] == keyspace for leader in each["leaders"]]
    if not leaders or not all(leaders):
        raise Failed(f"{keyspace} lacks a leader")
    return leaders


def start_etcd(servers: Servers, etcd: Path, rift: Path, nodes: int = 3) -> None:
    addresses = free_addresses(2 * nodes)
    cluster = ",".join(f"n{n}=http://{peer}" for n, peer in enumerate(addresses[nodes:]))
    for n, (client, peer) in enumerate(zip(addresses[:nodes], addresses[nodes:])):
        servers.start(client, etcd, "--name", f"n{n}", "--data-dir", servers.folder / f"n{n}",
                      "--listen-client-urls", f"http://{client}", "--advertise-client-urls", f"http://{client}",
                      "--listen-peer-urls", f"http://{peer}", "--initial-advertise-peer-urls", f"http://{peer}",
                      "--initial-cluster", cluster, "--log-level", "error")
    servers.until_it_works(lambda: run(rift, "bench", "--target", "etcd", "--shape", "unary", "--duration", "100ms",
                                       "--warmup", "0s", "--endpoints", ",".join(servers.endpoints)))


def start_redis(servers: Servers, redis: Path) -> None:
    """A primary that syncs before it answers, and two replicas, for which it does not wait."""
    addresses = free_addresses(3)
    for n, address in enumerate(addresses):
        (servers.folder / f"n{n}").mkdir()
        servers.start(address, redis, "--bind", "127.0.0.1", "--port", port_of(address), "--dir", servers.folder / f"n{n}",
                      "--save", "", "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", 0,
                      *(["--replicaof", "127.0.0.1", port_of(addresses[0])] if n > 0 else []))

    def check_replicas() -> None:
        if run("redis-cli", "-p", port_of(addresses[0]), "info", "replication").count("state=online") < 2:
            raise Failed("the replicas of Redis do not follow")

    servers.until_it_works(check_replicas)


def start_empty(servers: Servers, floors: Path) -> None:
    (address,) = free_addresses(1)
    servers.start(address, floors, "grpc", address)
    servers.await_ports()
