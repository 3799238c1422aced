"""Drives a local cluster through `rift` and the control socket (docs/reference/control.md)."""
from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import shlex
import socket
import subprocess
import time
from pathlib import Path
from typing import Any, Iterable, Iterator

from riftkv._blocking import Client, Keyspace, connect
from riftkv._clock import monotonic, monotonic_ns
from riftkv._values import Level
from riftkv.testing._explain import UNRECORDED, explain
from riftkv.testing._process import run

PATIENCE = 60.0  # for what must happen, on a busy machine
POLL_PERIOD = 0.1
CALL_DEADLINE = 30.0
#: The response to the request "faults", for a `rift` that is too old to know it. It never changes.
EARLIER_FAULTS: dict[str, Any] = {
    "links": {"cut": [], "reset": [], "delay": ["ms", "jitter_ms"], "loss": ["share"], "limit": ["mbit"]},
    "nodes": {"kill": [], "pause": [], "restart": [], "power_loss": [], "clock": ["ms"], "disk": ["trouble", "ms"]}}
ALWAYS_UNCHECKED = "the cluster's final state"  # the guide says so, and no test needs the reminder


class ClusterError(Exception):
    """The cluster did not start, refused a command, or did not reach a state in time."""


class Cluster:
    """A running cluster, from local_cluster() or the fixture `rift_cluster`.

    Any thread may create and use clients. One thread at a time may call the other methods.
    """

    def __init__(self, program: str, home: Path) -> None:
        self._program = program
        self._home = home
        self._clients: list[Client] = []
        self._keyspaces: set[str] = set()
        self._unchecked: set[str] = set()  # those of sets and siblings
        #: What the last assert_linearizable() has left out, such as scans.
        self.not_checked: list[str] = []
        #: The cluster directory, with the logs n1/log, n2/log, ...
        self.directory = home / "rift/default"
        #: The file in which clients record their calls.
        self.history = home / "history.jsonl"
        self.history.touch()
        self._faults = EARLIER_FAULTS
        with contextlib.suppress(ClusterError):
            self._faults = self.control("faults")
        status = self.control("status")
        self._addresses = {node["node"]: node for node in status["nodes"]}
        #: The names "n1", "n2", ...
        self.nodes: tuple[str, ...] = tuple(self._addresses)
        #: The nodes of each region; empty without regions.
        self.regions: dict[str, tuple[str, ...]] = {
            region["name"]: tuple(region["nodes"]) for region in status.get("regions", [])}
        #: The client addresses of all nodes, separated by commas.
        self.endpoints = ",".join(node["listen"] for node in self._addresses.values())
        #: The variables with which a program finds this cluster and records its calls.
        self.environment = {"RIFT_ENDPOINTS": self.endpoints, "RIFT_HISTORY": str(self.history)}

    def create_keyspace(self, name: str, mode: str = "cp", **options: str | int | bool) -> Keyspace:
        """Returns the new keyspace, on a new client.

        The options are the flags of `rift keyspace create`, such as copies=5 or atomic=True.
        Unless a node is down or cut off, this waits until all replicas are ready.
        """
        options = {"mode": mode, "deadline": f"{PATIENCE:g}s", **options}
        flags = ["--" + option.replace("_", "-") + ("" if value is True else f"={_flag_value(value)}")
                 for option, value in options.items() if value is not False]
        self.rift("keyspace", "create", name, *flags)
        self._keyspaces.add(name)
        if options.get("merge") in ("set", "siblings"):
            self._unchecked.add(name)
        status = self.control("status")
        if not status["cuts"] and all(node["state"] == "running" for node in status["nodes"]):
            self._await_ready()
        return self.client().keyspace(name)

    def client(self, node: str | None = None, *, deadline: float = CALL_DEADLINE, **options: Any) -> Client:
        """Returns a new client. The options are those of connect().

        `node` pins it to that node, or to the first node of that region. Only a pinned client is in a
        region: the others reach every node, without a delay and across cuts.
        """
        if os.environ.get("RIFT_HISTORY") != str(self.history):
            raise ClusterError("this client would not be recorded, because RIFT_HISTORY has changed; "
                               "keep that variable, and use one cluster at a time")
        endpoints = self.endpoints if node is None else self.endpoint(node)
        client = connect(endpoints, pinned=node is not None, deadline=deadline, **options)
        self._clients.append(client)
        return client

    def endpoint(self, node: str) -> str:
        """The address for a client that is pinned to `node`. Faults call such clients "c"."""
        return self._address(node, "client_proxy")

    def redis_url(self, node: str = "n1", db: int = 0) -> str:
        """The URL of the keyspace that was created with redis_db=db. Its calls are not recorded."""
        return f"redis://{self._address(node, 'redis')}/{db}"

    def leader(self, keyspace: str, *, partition: int = 0, other_than: str | None = None, wait: float = PATIENCE) -> str:
        """Waits until a cp keyspace has a leader, and returns its name.

        A leader that was just cut off may not have stepped down yet: pass it as `other_than`.
        """
        for status in self._poll_status(wait):
            leaders = {one["name"]: one["leaders"] for one in status["keyspaces"]}
            if not leaders:
                continue
            if partition not in range(len(leaders.get(keyspace, []))):
                raise ClusterError(f"there is no cp keyspace '{keyspace}' with a partition {partition}")
            if (leader := f"n{leaders[keyspace][partition]}") not in ("n0", other_than):
                return leader
        raise ClusterError(f"{keyspace} has no {'other ' if other_than else ''}leader after {wait:g} s")

    def cut(self, group: str | Iterable[str], *others: str | Iterable[str], one_way: bool = False) -> None:
        """Partitions the network between groups of nodes, or between one group and all other nodes.

        A group is a node, a region or a list of them. `one_way` blocks only what the first group sends.
        """
        groups = [self._group(one) for one in (group, *others)]
        if not others:
            groups.append([node for node in self.nodes if node not in groups[0]])
        self.control("cut", groups=" / ".join(map(",".join, groups)), one_way=one_way)

    def delay(self, sender: str, receiver: str, seconds: float, *, jitter: float = 0.0) -> None:
        """Adds latency in one direction."""
        self.control("delay", **{"from": sender}, to=receiver, ms=seconds * 1000, jitter_ms=jitter * 1000)

    def kill(self, node: str | Iterable[str]) -> None:
        """Sends SIGKILL to a node, a region or a list of them."""
        self._signal("kill", node)

    def start(self, node: str | Iterable[str]) -> None:
        """Starts a killed node with its data and addresses."""
        self._signal("start", node)

    def pause(self, node: str | Iterable[str]) -> None:
        """Sends SIGSTOP, and returns when the node has stopped."""
        self._signal("pause", node)

    def resume(self, node: str | Iterable[str]) -> None:
        """Sends SIGCONT."""
        self._signal("resume", node)

    def heal(self) -> None:
        """Ends all network faults, starts or resumes all nodes, and waits until they are ready."""
        self.control("heal")
        faults = [(fault, amounts[0]) for fault, amounts in self._faults["links"].items() if amounts]
        for link, (fault, amount) in itertools.product(self.control("show")["links"], faults):
            self.control(fault, **{"from": link["from"], "to": link["to"], amount: 0})
        for node in self.control("status")["nodes"]:
            if node["state"] != "running":
                self.control("resume" if node["state"] == "paused" else "start", node=node["node"])
        self._await_ready()

    def assert_linearizable(self, *keyspaces: str | Keyspace) -> None:
        """Raises AssertionError unless `rift check --mode cp` gives each keyspace a PASS.

        The default is every keyspace that create_keyspace() has made or a client has used.
        Afterwards, `not_checked` names what a PASS does not cover.
        """
        __tracebackhide__ = True
        history = self.history.read_bytes().split(b"\n")[:-1]  # a client may be writing a line
        report = self._check(history)
        judged = {one["keyspace"]: one for one in report["keyspaces"]}
        problems: list[str] = []
        named = [one.name if isinstance(one, Keyspace) else one for one in keyspaces]
        left_out = (ALWAYS_UNCHECKED, *(f"{name}: " for name in judged if named and name not in named))
        self.not_checked = [phrase for phrase in report["not_checked"] if not phrase.startswith(left_out)]
        for name in named or sorted({*self._keyspaces, *judged}) or ["the cluster"]:
            if name in self._unchecked:
                problems.append(f"{name}: sets and siblings cannot be checked. Pass the other keyspaces by name.")
            elif name not in judged:
                problems.append(f"{name}: no operation was recorded under this name. {UNRECORDED}")
            elif judged[name]["verdict"] != "PASS":
                problems += explain(judged[name], history)
            elif not self._is_read_since_last_fault(name, history):
                problems.append(f"{name}: no read was served since the last fault began. End the test with one.")
        if problems:
            raise AssertionError("\n".join(["the history does not show linearizability", *problems]))

    def rift(self, *arguments: str) -> str:
        """Runs `rift` on this cluster, and returns its output. Raises ClusterError if it fails."""
        done = self._run(*arguments)
        if done.returncode != 0:
            raise _failure(done)
        return done.stdout.decode(errors="replace")

    def control(self, do: str, **fields: object) -> dict[str, Any]:
        """Sends one request to the control socket, and returns the response."""
        try:
            with socket.socket(socket.AF_UNIX) as supervisor, supervisor.makefile("rb") as lines:
                supervisor.settimeout(PATIENCE)
                supervisor.connect(str(self.directory / "control.sock"))
                supervisor.sendall(json.dumps({"do": do, **fields}).encode() + b"\n")
                response = json.loads(lines.readline())
        except (OSError, json.JSONDecodeError) as error:
            raise ClusterError(f"{do}: the cluster's supervisor does not respond: {error}") from None
        if not response["ok"]:
            raise ClusterError(f"{do}: {response['why']}")
        amounts = self._faults["links"].get(do, self._faults["nodes"].get(do))
        if do == "stop" or amounts == [] or any(fields.get(name) not in (None, 0, "none") for name in amounts or []):
            self._record("shutdown" if do == "stop" else do)  # in a history, "stop" ends a fault
        return response

    def close(self) -> None:
        """Closes the clients of this object. local_cluster() calls it before it stops the nodes."""
        while self._clients:
            self._clients.pop().close()

    def _address(self, node: str, kind: str) -> str:
        return self._addresses[self._known(self.regions.get(node, [node])[0])][kind]

    def _known(self, node: str) -> str:
        if node not in self.nodes:
            raise ClusterError(f"there is no node {node!r}; the nodes are {', '.join(self.nodes)}")
        return node

    def _group(self, names: str | Iterable[str]) -> list[str]:
        """Expands regions to their nodes. Keeps "c" (the pinned clients) and "rest"."""
        listed = names.split(",") if isinstance(names, str) else names
        return [node if node in ("c", "rest") else self._known(node)
                for name in listed for node in self.regions.get(name.strip(), [name.strip()])]

    def _signal(self, do: str, nodes: str | Iterable[str]) -> None:
        for node in map(self._known, self._group(nodes)):
            self.control(do, node=node)

    def _record(self, fault: str) -> None:
        """Makes the checker demand evidence from the time after the fault.

        Its end is not recorded. Otherwise the verdict on a test that kills a node, starts it and
        then reads would depend on how long the start took.
        """
        event = {"time": monotonic_ns(), "process": "nemesis", "type": "info", "f": fault, "value": [], "injected": True}
        with self.history.open("a", encoding="utf-8") as history:
            history.write(json.dumps(event) + "\n")

    @staticmethod
    def _is_read_since_last_fault(keyspace: str, history: list[bytes]) -> bool:
        """The checker takes faults without an end for one fault, so it cannot tell this."""
        for event in map(json.loads, reversed(history)):
            if event.get("injected"):
                return False
            if event["type"] == "ok" and event.get("ks") == keyspace and event["f"] in ("read", "cas", "incr", "lock"):
                return True
        return True

    def _run(self, *arguments: str, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        variables = {**os.environ, **self.environment, "XDG_STATE_HOME": str(self._home), "RIFT_CLUSTER": "default"}
        return run([self._program, *arguments], variables, stdin)

    def _check(self, history: list[bytes]) -> dict[str, Any]:
        """Returns the checker's report."""
        if all(json.loads(line)["process"] == "nemesis" for line in history):
            return {"keyspaces": [], "not_checked": []}
        done = self._run("check", "--mode", "cp", "-o", "json", "-", stdin=_from_zero(b"\n".join([*history, b""])))
        if done.returncode not in (0, 2, 4):  # PASS, INCONCLUSIVE, FAIL
            raise _failure(done)
        return json.loads(done.stdout)

    def _poll_status(self, wait: float) -> Iterator[dict[str, Any]]:
        until = monotonic() + wait
        while True:
            done = self._run("status", "-o", "json")  # also has a report if no node responds
            if not done.stdout:
                raise _failure(done)
            yield json.loads(done.stdout)
            if monotonic() >= until:
                return
            time.sleep(POLL_PERIOD)

    def _await_ready(self) -> None:
        if not any(map(_is_ready, self._poll_status(PATIENCE))):
            raise ClusterError(f"the cluster is not ready after {PATIENCE:g} s:\n{self.rift('status')}")


def _flag_value(value: str | int) -> str:
    return value.name.lower() if isinstance(value, Level) else str(value)


def _from_zero(history: bytes) -> bytes:
    """Counts the times from the first event. The recorded ones count from the machine's boot."""
    moment = re.compile(rb'("(?:time|scheduled)": ?)(\d+)')
    first = min((int(found[2]) for found in moment.finditer(history)), default=0)
    return moment.sub(lambda found: b"%s%d" % (found[1], int(found[2]) - first), history)


def _failure(done: subprocess.CompletedProcess[bytes]) -> ClusterError:
    output = (done.stdout + done.stderr).decode(errors="replace").strip()
    return ClusterError(f"`rift {shlex.join(done.args[1:])}` exited with {done.returncode}: {output}")


def _is_ready(status: dict[str, Any]) -> bool:
    """Whether all nodes are connected and have the same map, and the replicas have caught up."""
    nodes, keyspaces = status["nodes"], status["keyspaces"]
    return (all(node.get("ready") and len(node["reaches"]) >= len(nodes) for node in nodes)
            and len({node["map_epoch"] for node in nodes}) == 1
            and bool(keyspaces)
            and all(all(one["leaders"]) and one["tolerated_failures"] >= (one["copies"] - 1) // 2 for one in keyspaces))
