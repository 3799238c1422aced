"""Workers behind a real HAProxy, with the configuration of the guide. RIFT_REDIS_JOBS adds more kinds of them."""
from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
from pathlib import Path
from typing import Iterator

import pytest

from clusters import TOP, reserve_port
from conftest import NODES, Cluster, guide_block, wait_until
from resp import PATIENCE, Connection
from test_programs import QUEUES, program

TOOLS = TOP / "build/tools"
NAMES = list(QUEUES) if "RIFT_REDIS_JOBS" in os.environ else ["rq", "bullmq"]
JOBS = 3


def node_behind(port: int) -> str | None:
    with contextlib.suppress(ConnectionError), Connection(port) as client:
        return str(re.findall(r"rift_node:(\w+)", client.must("INFO", "server"))[0])
    return None


@pytest.fixture
def proxy(cluster: Cluster, tmp_path: Path) -> Iterator[int]:
    if (TOP / "build/env").exists():
        pytest.skip("conda-forge has no HAProxy")
    haproxy = TOOLS / "usr/sbin/haproxy"
    environment = {"LD_LIBRARY_PATH": ":".join(map(str, TOOLS.glob("usr/lib/*-linux-*")))}
    assert haproxy.exists(), "run scripts/setup --test"
    port = reserve_port()
    changes = {r"bind \S+": f"bind 127.0.0.1:{port}", r"keyspace=\w+": "keyspace=cp"}
    for node in json.loads(cluster.rift("cluster status -o json"))["nodes"]:
        changes[rf"{node['node']} \S+ port \d+"] = f"{node['node']} {node['redis']} port {node['http'].rpartition(':')[2]}"
    config = guide_block("Failover")
    for pattern, replacement in changes.items():
        config, count = re.subn(pattern, replacement, config)
        assert count == 1, pattern
    (tmp_path / "haproxy.cfg").write_text(config)
    log = tmp_path / "haproxy.log"
    with log.open("w") as errors, subprocess.Popen([str(haproxy), "-f", "haproxy.cfg"], cwd=tmp_path, env=environment,
                                                   stderr=errors) as process:
        try:
            wait_until("HAProxy leads to n1", lambda: process.poll() is not None or node_behind(port) == "n1")
            assert process.poll() is None, f"HAProxy has exited: {log.read_text()}"
            yield port
        finally:
            process.kill()
            print(log.read_text())


def test_workers_go_on_when_their_node_is_killed_or_cut_off(cluster: Cluster, proxy: int, tmp_path: Path) -> None:
    def run_jobs() -> None:
        for name in NAMES:
            with program(name, "producer", proxy, tmp_path, JOBS) as producer:
                assert producer.wait(PATIENCE) == 0, name

    def blocked(node: str) -> int:
        with cluster.connect(node) as client:
            return int(re.findall(r"blocked_clients:(\d+)", client.must("INFO"))[0])

    def await_workers_on(*nodes: str) -> None:
        wait_until(f"the workers wait on {nodes}", lambda: sum(map(blocked, nodes)) == len(NAMES))

    def times_down(node: str) -> int:
        return (tmp_path / "haproxy.log").read_text().count(f"riftkv/{node} is DOWN")

    cluster.lead("cp", "n1")
    with contextlib.ExitStack() as stack:
        for name in NAMES:
            stack.enter_context(program(name, "worker", proxy, tmp_path))
        await_workers_on("n1")
        before = times_down("n1")
        cluster.rift("cluster kill n1")
        try:
            # At that instant, shutdown-sessions also closes a new connection that is trying n1.
            wait_until("HAProxy gives up n1", lambda: times_down("n1") > before)
            await_workers_on("n2", "n3")
            run_jobs()
        finally:
            cluster.mend("cluster restart n1")

        wait_until("HAProxy uses n1 again", lambda: node_behind(proxy) == "n1")
        await_workers_on(*NODES)
        *others, busiest = sorted(NODES, key=blocked)
        cluster.lead("cp", busiest)
        cluster.rift(f"net cut {busiest} / {','.join(others)}")
        try:
            await_workers_on(*others)
            run_jobs()
        finally:
            cluster.mend("net heal")
    assert sorted(map(int, (tmp_path / "ran").read_text().split())) == sorted([*range(JOBS)] * 2 * len(NAMES))
