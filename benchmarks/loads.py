"""One measured run against each kind of system. All return the same figures."""
from __future__ import annotations

import csv
import json
import re
import resource
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Dict

from programs import Failed, run, say
from servers import Servers, create_keyspace, port_of

#: At least ops_per_s, p50_us, p99_us, and cpu_us: per operation, of client and servers together.
Figures = Dict[str, Any]
PARTITIONS_MAX = 64  # of one keyspace
IDLE_PARTITIONS = 1275
SETTLING_SECONDS = 25  # until new groups have spread their leaders and dropped their logs


@dataclass(frozen=True)
class Load:
    verb: str = "put"
    shape: str = "unary"  # one call for each operation; pipe: batches on a stream
    in_flight: int = 64
    mode: str = "cp"  # ap runs at level ONE
    partitions: int = 1
    clients: int = 1
    value_size: int = 100
    keys: int = 10_000
    suffix: str = ""  # tells keyspaces of the same mode and size apart
    has_keys: bool = False  # gets need not write them first

    @property
    def name(self) -> str:
        """Such as put_unary, put_pipe@1024 or ap16_put_pipe."""
        keyspace = "" if self.keyspace == "cp1" else f"{self.keyspace}_"
        return f"{keyspace}{self.verb}_{self.shape}" + ("" if self.in_flight == 64 else f"@{self.in_flight}")

    @property
    def keyspace(self) -> str:
        return f"{self.mode}{self.partitions}{self.suffix}"


STREAM = Load(shape="pipe")
SIZED = {"million_keys_put": replace(STREAM, keys=10**6, in_flight=1024),
         "mib_put": replace(STREAM, value_size=2**20, keys=128, in_flight=8)}
NAMES = f"[cpN_|apN_](put|get)_(unary|pipe)[@IN_FLIGHT], {', '.join(SIZED)}"


def named(name: str) -> Load:
    if name in SIZED:
        return SIZED[name]
    parts = re.fullmatch(r"(?:(cp|ap)([1-9]\d*)_)?(put|get)_(unary|pipe)(?:@([1-9]\d*))?", name)
    if not parts:
        raise Failed(f"there is no load '{name}'; the loads are {NAMES}")
    mode, partitions, verb, shape, in_flight = parts.groups()
    return Load(verb, shape, int(in_flight or 64), mode or "cp", int(partitions or 1))


def told(system: str, load: Load, figures: Figures) -> Figures:
    say(f"  {system:<8} {load.name:<22} {figures['ops_per_s']:>8.0f} ops/s  p50 {figures['p50_us']:>7.0f} us  "
        f"p99 {figures['p99_us']:>7.0f} us  CPU {figures['cpu_us']:>6.1f} us/op")
    return figures


def ensure_keyspace(servers: Servers, rift: Path, load: Load) -> None:
    if f'"{load.keyspace}"' not in run(rift, "keyspace", "ls", "-o", "json", "--endpoints", ",".join(servers.endpoints)):
        create_keyspace(servers, rift, load.keyspace, load.mode, load.partitions)


def by_grpc(servers: Servers, rift: Path, target: str, load: Load, seconds: float) -> Figures:
    """`rift bench` against RiftKV, etcd or the empty service."""
    at = ["--endpoints", ",".join(servers.endpoints)]
    if target == "rift":
        ensure_keyspace(servers, rift, load)
    flags = {"target": target, "verb": load.verb, "shape": load.shape, "mode": load.mode, "ks": load.keyspace,
             "level": "one" if load.mode == "ap" else "majority", "in-flight": load.in_flight, "clients": load.clients,
             "value-size": load.value_size, "keys": load.keys, "duration": f"{round(seconds * 1000)}ms",
             "warmup": f"{round(seconds * 250)}ms", "pids": ",".join(str(process.pid) for process in servers.processes)}
    if load.has_keys:
        at.append("--no-preload")
    figures: Figures = json.loads(run(rift, "bench", "-o", "json", *at, *(f"--{k}={v}" for k, v in flags.items())))
    servers.check_alive()
    if int(figures["errors"]["not_done"]) + int(figures["errors"]["unknown"]) > 0:
        raise Failed(f"{target} {load.name} has no speed to compare: {figures['errors']}")
    if int(figures["elections"]) > 0:
        say(f"  {target} {load.name}: {figures['elections']} elections came in between")
    return {**figures, "cpu_us": figures["client_cpu_us"] + figures["servers_cpu_us"]}


def write_keys(servers: Servers, rift: Path, load: Load) -> None:
    """Gets write every key before they begin. `rift bench` fails if its time is too short for one answer."""
    by_grpc(servers, rift, "rift", replace(load, verb="get", shape="pipe", in_flight=max(load.in_flight, 16)), 0.5)
    if load.keys > STREAM.keys:
        servers.await_compactions()


def create_idle_partitions(servers: Servers, rift: Path, count: int) -> None:
    """In as few cp keyspaces as possible, with a replica on every node."""
    for first in range(0, count, PARTITIONS_MAX):
        run(rift, "keyspace", "create", f"idle{first}", "--mode", "cp", "--partitions", min(PARTITIONS_MAX, count - first),
            "--copies", len(servers.endpoints), "--endpoints", ",".join(servers.endpoints))
    say(f"  {count} partitions settle for {SETTLING_SECONDS} s")
    time.sleep(SETTLING_SECONDS)


def while_idle(servers: Servers, seconds: float) -> Figures:
    """There are no operations, so servers_cpu_us is per node and second."""
    nodes = range(len(servers.processes))
    before = [servers.thread_nanoseconds(index) for index in nodes]
    time.sleep(seconds)
    servers.check_alive()
    used = sum(sum((servers.thread_nanoseconds(index) - before[index]).values()) for index in nodes)
    cpu_us = used / 1000 / seconds / len(nodes)
    return {"servers_cpu_us": cpu_us, "percent_of_a_core": cpu_us / 10**4, "memory_mb": servers.memory_mb()}


def by_several_keyspaces(servers: Servers, rift: Path, load: Load, seconds: float) -> Figures:
    """For more partitions than a keyspace can have. Each keyspace has a client, and its share of the load.

    The clients measure at nearly the same time, but not exactly: the figures are a little too good.
    """
    count = load.partitions // PARTITIONS_MAX
    share = replace(load, partitions=PARTITIONS_MAX, in_flight=load.in_flight // count,
                    keys=load.keys // count)
    shares = [replace(share, suffix=f"_{n}") for n in range(count)]
    for share in shares:
        ensure_keyspace(servers, rift, share)
    with ThreadPoolExecutor(count) as pool:
        runs = list(pool.map(lambda share: by_grpc(servers, rift, "rift", share, seconds), shares))
    # Each client has divided the servers' whole CPU time by its own operations.
    servers_cpu_us = 1 / sum(1 / one["servers_cpu_us"] for one in runs)
    return {"ops_per_s": sum(one["ops_per_s"] for one in runs),
            **{name: max(one[name] for one in runs) for name in ("p50_us", "p99_us")},
            "cpu_us": servers_cpu_us + sum(one["client_cpu_us"] for one in runs) / count}


def children_cpu_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def by_redis(servers: Servers, load: Load, seconds: float) -> Figures:
    """unary: one connection for each operation in flight. pipe: one connection that pipelines."""
    connections, depth = (load.in_flight, 1) if load.shape == "unary" else (1, load.in_flight)

    def run_for(count: int) -> Figures:
        before = servers.cpu_seconds() + children_cpu_seconds()
        out = run("redis-benchmark", "-p", port_of(servers.endpoints[0]), "-t", "set" if load.verb == "put" else "get",
                  "-c", connections, "-P", depth, "-n", count, "-d", load.value_size, "-r", load.keys, "--csv")
        row = next(csv.DictReader(out.splitlines()))
        return {"ops_per_s": float(row["rps"]), "p50_us": 1000 * float(row["p50_latency_ms"]),
                "p99_us": 1000 * float(row["p99_latency_ms"]),
                "cpu_us": 1e6 * (servers.cpu_seconds() + children_cpu_seconds() - before) / count}

    run("redis-benchmark", "-p", port_of(servers.endpoints[0]), "-t", "set", "-P", 64, "-n", 10 * load.keys,
        "-d", load.value_size, "-r", load.keys)
    warm_up = run_for(500 * load.in_flight)  # redis-benchmark takes a count, not a time
    return run_for(round(warm_up["ops_per_s"] * seconds))


def by_rocksdb(servers: Servers, floors: Path, load: Load, seconds: float) -> Figures:
    figures: Figures = json.loads(run(floors, "rocksdb", servers.folder / load.name, load.in_flight, seconds))
    return figures
