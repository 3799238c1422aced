"""A cluster of `rift cluster up`, whose links, disks and clocks a test can disturb."""

import contextlib
import itertools
import json
import socket
import tempfile
from pathlib import Path

from conftest import RIFT, Shell, eventually


class LocalCluster:
    def __init__(self, rift):
        self.rift = rift
        status = rift.json("cluster status")
        self.folder = Path(status["dir"])
        self.nodes = {node["node"]: node for node in status["nodes"]}
        self.endpoints = ",".join(node["listen"] for node in status["nodes"])

    def control(self, do, **fields):
        with socket.socket(socket.AF_UNIX) as supervisor:
            supervisor.connect(str(self.folder / "control.sock"))
            supervisor.sendall(json.dumps({"do": do, **fields}).encode() + b"\n")
            answer = json.loads(supervisor.makefile().readline())
        assert answer["ok"], answer

    def set_links(self, do, among=None, touching=None, **fields):
        for sender, receiver in itertools.permutations(among or self.nodes, 2):
            if touching in (None, sender, receiver):
                self.control(do, **{"from": sender, "to": receiver}, **fields)

    def await_health(self):
        eventually(lambda: self.rift.attempt("doctor").returncode == 0, "rift doctor finds no problem")

    def logs(self):
        return "".join((self.folder / name / "log").read_text() for name in self.nodes)


@contextlib.contextmanager
def local_cluster(nodes=3, program=RIFT, **variables):
    """Every node has a replica of `bank` (cp) and `carts` (ap, at MAJORITY)."""
    with tempfile.TemporaryDirectory() as folder:  # the path of a socket must be short
        rift = Shell(Path(folder), **variables)
        try:
            started = rift.call(str(program), "cluster", "up", "--faults", "--nodes", str(nodes))
            assert started.returncode == 0, started.stderr
            rift(f"keyspace create bank --mode cp --copies {nodes}")
            rift(f"keyspace create carts --mode ap --copies {nodes} --partitions 2 --read majority --write majority")
            cluster = LocalCluster(rift)
            cluster.await_health()
            yield cluster
        finally:
            rift.attempt("cluster down")
