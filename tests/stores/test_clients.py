"""Each recipe's client against three real nodes, without `rift` and its proxies."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import socket
import subprocess
import tempfile
import tomllib
from pathlib import Path
from typing import Any, Iterator

import pytest
from runs import RECIPES, STORES, eventually


class Cluster:
    def __init__(self, name: str, directory: Path, cleanup: contextlib.ExitStack) -> None:
        self.cleanup = cleanup
        recipe = tomllib.loads((RECIPES / name / "recipe.toml").read_text())
        self.levels = [level["name"] for level in recipe["level"]]
        ports = {port: [self.reserve_port() for _ in range(3)] for port in recipe["ports"]}
        self.servers, self.clients = [], []
        for node in range(3):
            (directory / str(node)).mkdir()
            variables = {"RECIPE": str(RECIPES / name), "NODE": str(node + 1), "NODES": "3", "DIR": str(directory / str(node))}
            for port, numbers in ports.items():
                own = numbers[node]
                variables |= {f"LISTEN_{port}": own, f"ADVERTISE_{port}": own, f"ALL_{port}": " ".join(numbers)}
            self.servers += [self.start(f"exec >>log 2>&1\n{command}", variables) for command in recipe["start"]]
            self.clients.append(self.start(recipe["client"], variables))
        eventually(lambda: self.ask("setup")["type"] == "ok")
        eventually(lambda: all(self.ask("status", node).get("value", {}).get("ready") for node in range(3)))

    def reserve_port(self) -> str:
        """The kernel gives the port to no other test, but a server with SO_REUSEADDR can listen."""
        holder = self.cleanup.enter_context(socket.socket())
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return str(holder.getsockname()[1])

    def start(self, command: str, variables: dict[str, str]) -> subprocess.Popen[str]:
        paths = {"PATH": f"{STORES}/bin:{os.environ['PATH']}", "PYTHONPATH": str(RECIPES), "PYTHONDONTWRITEBYTECODE": "1"}
        pipes: dict[str, Any] = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        process = subprocess.Popen(["sh", "-c", command], cwd=variables["DIR"], env=paths | variables, **pipes)
        self.cleanup.enter_context(process)
        self.cleanup.callback(process.kill)
        return process

    def ask(self, f: str, node: int = 0, **fields: Any) -> dict[str, Any]:
        client = self.clients[node]
        assert client.stdout is not None
        request = {"id": 7, "type": "invoke", "f": f, "level": self.levels[0], "timeout_ms": 20_000, **fields}
        print(json.dumps(request), file=client.stdin, flush=True)
        reply = json.loads(client.stdout.readline())
        assert reply.pop("id") == 7
        return reply

    def done(self, f: str, node: int = 0, **fields: Any) -> Any:
        reply = self.ask(f, node, **fields)
        assert reply["type"] == "ok", reply
        return reply["value"]


@pytest.fixture(scope="module", params=["etcd", "redis", "mongodb"])
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    with contextlib.ExitStack() as cleanup:
        directory = cleanup.enter_context(tempfile.TemporaryDirectory())
        yield Cluster(request.param, Path(directory), cleanup)


def mismatch(found: str | None) -> dict[str, Any]:
    return {"type": "fail", "error": "condition", "value": found}


def test_cas_distinguishes_absent_from_empty(cluster: Cluster) -> None:
    assert cluster.ask("cas", key="c", expected="", value="1") == mismatch(None)
    cluster.done("cas", key="c", expected=None, value="")
    assert cluster.ask("cas", key="c", expected=None, value="1") == mismatch("")
    cluster.done("cas", key="c", expected="", value="$é\n")
    assert cluster.done("read", 1, key="c") == "$é\n"
    for _ in range(2):
        cluster.done("delete", key="c")
        assert cluster.done("read", 2, key="c") is None


def test_levels_have_separate_keys_on_every_replica(cluster: Cluster) -> None:
    for level in cluster.levels:
        assert [cluster.done("incr", level=level, key="a/b", delta=delta) for delta in (5, -7)] == ["5", "-2"]
        eventually(lambda: all(cluster.done("dump", node, level=level).get("a/b") == "-2" for node in range(3)))


def test_a_lock_ends_with_its_holder_or_its_lease(cluster: Cluster) -> None:
    cluster.done("lock", key="l", value="a", ttl_ms=600_000)
    assert cluster.ask("lock", 1, key="l", value="b", ttl_ms=1000)["error"] == "condition"
    assert cluster.ask("unlock", 1, key="l", value="b") == mismatch("a")
    cluster.done("unlock", key="l", value="a")
    cluster.done("lock", 1, key="l", value="b", ttl_ms=1000)
    eventually(lambda: cluster.ask("lock", key="l", value="c", ttl_ms=1000)["type"] == "ok")


def test_one_node_leads(cluster: Cluster) -> None:
    eventually(lambda: sum(cluster.done("status", node)["leader"] for node in range(3)) == 1)


def test_an_unknown_operation_is_unsupported(cluster: Cluster) -> None:
    assert cluster.ask("scan") == {"type": "fail", "error": "unsupported"}


def test_a_write_that_times_out_is_unknown(cluster: Cluster) -> None:
    """This comes last, because it leaves the servers paused."""
    eventually(lambda: cluster.ask("write", key="t", value="1", timeout_ms=1000)["type"] == "ok")
    for server in cluster.servers:
        server.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, server.pid, os.WSTOPPED)
    assert cluster.ask("write", key="t", value="2", timeout_ms=1000)["type"] == "info"
    for client in cluster.clients:
        client.communicate(timeout=60)
        assert client.returncode == 0
