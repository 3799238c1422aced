"""What the examples share.

They run against a local cluster of five nodes (`rift cluster up`), and split it into a minority
side, n1 and n2, and a majority side. They call the program `rift` for that. A program of your own
needs none of this, only riftkv.connect().
"""
import atexit
import json
import subprocess
import sys

import riftkv


def rift(words: str) -> str:
    """Runs a `rift` command and returns its output. Ends the example if it fails."""
    try:
        return subprocess.check_output(["rift", *words.split()], text=True)
    except (OSError, subprocess.CalledProcessError):
        sys.exit(f"`rift {words}` failed. Is rift in PATH, and has `rift cluster up` been run?")


class Keyspace:
    """A fresh keyspace with a replica on every node. It is dropped when the example ends."""

    def __init__(self, name: str, mode: str, partitions: int = 1) -> None:
        self._name = f"example_{name}"
        rift(f"keyspace create {self._name} --copies 5 --partitions {partitions} --mode {mode}")
        atexit.register(rift, f"keyspace drop {self._name}")
        atexit.register(rift, "net heal")
        if mode == "cp":
            list(self.large_side().scan(""))  # waits for the first leaders
            rift(f"members transfer {self._name} n5")  # puts them on the majority side

    def small_side(self) -> riftkv.Keyspace:
        """A client that reaches only n1. It has a short deadline, because n1 will lose its quorum."""
        return self._at(0, deadline=3)

    def small_side_once(self) -> riftkv.Keyspace:
        """Asks n1 once, and waits for its refusal. A short deadline could leave the outcome unknown."""
        return self._at(0, deadline=20, attempts=1)

    def large_side(self) -> riftkv.Keyspace:
        """A client that reaches only n5."""
        return self._at(4, deadline=20)

    def converge(self) -> None:
        """Waits until all replicas agree."""
        rift(f"converge {self._name}")

    def _at(self, index: int, deadline: float, attempts: int = 0) -> riftkv.Keyspace:
        address = json.loads(rift("cluster status -o json"))["nodes"][index]["listen"]
        retry = riftkv.Retry(attempts_max=attempts)
        return riftkv.connect(address, pinned=True, deadline=deadline, retry=retry).keyspace(self._name)


def split() -> None:
    rift("net cut n1,n2 / n3,n4,n5")
    print("-- the network is partitioned: n1, n2 | n3, n4, n5")


def heal() -> None:
    rift("net heal")
    print("-- the network is healed")
