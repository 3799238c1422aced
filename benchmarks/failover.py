"""The outage after kill -9 of the leader, on RiftKV and on etcd. It needs `scripts/setup --test`.

Each round starts five fresh nodes of each system in turn, with default settings and direct
connections. The same client serves both: every 4 ms it sends a put to the next follower, without
waiting for earlier answers. So no timeout or backoff of a client adds to the outage, which lasts
from the kill until a put that was sent after it is acknowledged.
`rift bench failover` measures through the C++ SDK instead, and also checks the history.
"""
from __future__ import annotations

import argparse
import contextlib
import http.client
import itertools
import json
import random
import statistics
import time
from functools import partial
from pathlib import Path
from typing import Callable, NamedTuple

import grpc
from riftkv.v1 import kv_pb2

import programs
import servers
from programs import Failed

NODES = 5
PERIOD = 0.004
WARM_UP_PUTS = 100
PATIENCE = 30.0
KEYSPACE, KEY, VALUE = "bench", b"key", b"x" * 100


class Store(NamedTuple):
    start: Callable[[servers.Servers], None]
    leader: Callable[[servers.Servers], int]  # the index of its process
    method: str
    put: bytes
    is_done: Callable[[bytes], bool]


def rift_store(rift: Path) -> Store:
    def start(nodes: servers.Servers) -> None:
        servers.start_rift(nodes, rift, NODES)
        servers.create_keyspace(nodes, rift, KEYSPACE, "cp", 1)

    put = kv_pb2.Operation(keyspace=KEYSPACE, key=KEY, put=kv_pb2.PutOperation(value=VALUE))
    return Store(start, lambda nodes: servers.leaders_of(nodes, rift, KEYSPACE)[0] - 1, "/riftkv.v1.KvService/Execute",
                 kv_pb2.ExecuteRequest(operation=put).SerializeToString(),
                 lambda response: kv_pb2.ExecuteResponse.FromString(response).reply.outcome == kv_pb2.OUTCOME_DONE)


def etcd_leader(nodes: servers.Servers) -> int:
    for index, endpoint in enumerate(nodes.endpoints):
        with contextlib.closing(http.client.HTTPConnection(endpoint, timeout=PATIENCE)) as connection:
            connection.request("POST", "/v3/maintenance/status", "{}")
            status = json.load(connection.getresponse())
        if status.get("leader") == status["header"]["member_id"]:
            return index
    raise Failed("etcd has no leader")


def etcd_store(etcd: Path, rift: Path) -> Store:
    put = bytes([0x0A, len(KEY), *KEY, 0x12, len(VALUE), *VALUE])  # fields 1 and 2 of a PutRequest
    return Store(partial(servers.start_etcd, etcd=etcd, rift=rift, nodes=NODES), etcd_leader, "/etcdserverpb.KV/Put", put,
                 lambda response: True)


class Writer:
    """Sends puts at a fixed rate, on the channels in turn."""

    def __init__(self, store: Store, channels: list[grpc.Channel]) -> None:
        self._store = store
        self._methods = itertools.cycle([channel.unary_unary(store.method) for channel in channels])
        self._calls: list[grpc.Future] = []  # gRPC cancels a call that nothing refers to

    def until_acknowledged(self, puts: int) -> float:
        """Returns the time at which so many puts had succeeded. Those that were sent earlier do not count."""
        began = time.monotonic()
        times: list[float] = []

        def record(call: grpc.Future) -> None:
            if call.code() == grpc.StatusCode.OK and self._store.is_done(call.result()):
                times.append(time.monotonic())

        while len(times) < puts:
            if time.monotonic() > began + PATIENCE:
                raise Failed(f"{len(times)} puts were acknowledged in {PATIENCE:.0f} s")
            self._calls.append(next(self._methods).future(self._store.put))
            self._calls[-1].add_done_callback(record)
            time.sleep(PERIOD - time.monotonic() % PERIOD)
        return times[puts - 1]


def outage_ms(store: Store) -> float:
    with servers.running(store.start) as nodes, contextlib.ExitStack() as stack:
        channels = [stack.enter_context(grpc.insecure_channel(endpoint, [("grpc.enable_http_proxy", 0)]))
                    for endpoint in nodes.endpoints]
        Writer(store, channels).until_acknowledged(WARM_UP_PUTS)
        leader = store.leader(nodes)
        writer = Writer(store, channels[:leader] + channels[leader + 1:])
        writer.until_acknowledged(random.randint(10, 35))  # puts the kill out of step with the nodes' timers
        killed = time.monotonic()
        nodes.processes[leader].kill()
        resumed = writer.until_acknowledged(1)
    return 1000 * (resumed - killed)


def measure(stores: dict[str, Store], rounds: int) -> dict[str, list[float]]:
    outages: dict[str, list[float]] = {name: [] for name in stores}
    for number in range(rounds):
        for name in list(stores)[::-1 if number % 2 else 1]:
            outages[name].append(outage_ms(stores[name]))
            programs.say(f"  round {number + 1} of {rounds}: {name} {outages[name][-1]:.0f} ms")
    return outages


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_failover", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--against", type=Path, metavar="RIFT", help="also measure an earlier build")
    parser.add_argument("--no-etcd", action="store_true", help="measure only RiftKV")
    parser.add_argument("--rounds", type=programs.positive, default=15, metavar="N", help="default: 15")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    rift = (options.rift or programs.built("rift")).resolve(strict=True)
    stores, etcd = {"rift": rift_store(rift)}, ""
    if options.against:
        stores["old"] = rift_store(options.against.resolve(strict=True))
    if not options.no_etcd:
        stores["etcd"] = etcd_store(programs.etcd(), rift)
        etcd = programs.run(programs.etcd(), "--version").splitlines()[0]
    outages = measure(stores, options.rounds)
    ratios = {name: statistics.median(outages["rift"]) / statistics.median(each) for name, each in outages.items()}
    print(f"{'outage, ms':<12}{'median':>8}{'lowest':>8}{'highest':>9}{'rift to it':>12}")
    for name, each in outages.items():
        print(f"{name:<12}{statistics.median(each):>8.0f}{min(each):>8.0f}{max(each):>9.0f}{ratios[name]:>11.3f}x")
    if etcd:
        print(etcd)
    if options.output:
        result = {"schema": "rift.bench_outage/1", "etcd": etcd, "nodes": NODES, "outages_ms": outages, "ratios": ratios}
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
