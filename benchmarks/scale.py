"""How the cost of an operation grows with keys, value size, partitions, clients and nodes.

Each point runs on a fresh cluster. The usual load is: three nodes, one cp partition, 10,000 keys of
100 bytes, 64 operations in flight on one stream. The series of keys has 1,024 in flight; large
values have fewer keys; clients use calls, at least one each. The series of keys waits until the
compactions after loading have ended.
The series of shards has one node, eight partitions and three million keys. "threads"
says what each thread of a node costs.
All of it takes about fifteen minutes and 10 GB of disk.
"""
from __future__ import annotations

import argparse
import functools
import json
import time
from dataclasses import replace
from pathlib import Path
from typing import Any, Callable

import programs
import servers
from loads import (PARTITIONS_MAX, Figures, Load, by_grpc, by_several_keyspaces, create_idle_partitions, ensure_keyspace,
                   while_idle, write_keys)

USUAL = Load(shape="pipe")
# For each series: its points, and the load at a point.
SERIES: dict[str, tuple[list[int], Callable[[int], Load]]] = {
    "keys": ([10**4, 10**5, 10**6, 10**7], lambda n: replace(USUAL, keys=n, in_flight=1024)),
    "value_size": ([16, 100, 4096, 65536, 2**20], lambda n: replace(USUAL, value_size=n, keys=min(10_000, 2**27 // n))),
    "partitions": ([1, 4, 16, 64, 256], lambda n: replace(USUAL, partitions=n)),
    "ap_partitions": ([1, 16, 64, 256], lambda n: replace(USUAL, mode="ap", partitions=n)),
    "clients": ([1, 16, 256, 1024], lambda n: replace(USUAL, shape="unary", clients=n, in_flight=max(n, 64))),
    "nodes": ([3, 5, 7], lambda n: USUAL),
    "shards": ([1, 2], lambda n: replace(USUAL, partitions=8, keys=3 * 10**6, in_flight=1024)),
}
QUICK = {"keys": [10**4, 10**6], "value_size": [100, 4096, 65536, 2**20], "partitions": [1, 16, 64], "clients": [1, 64]}
IDLE_SECONDS = 10
# Few keys for the gets, because their writing is counted too.
LOADS_BY_THREAD = [Load(in_flight=1024), replace(USUAL, in_flight=1024), USUAL, Load(verb="get", keys=1000),
                   replace(USUAL, verb="get", keys=1000, in_flight=1024)]


def measure_point(rift: Path, series: str, point: int, seconds: float) -> Figures:
    load = SERIES[series][1](point)
    clusters: dict[str, dict[str, Any]] = {"nodes": {"nodes": point}, "shards": {"nodes": 1, "shards": point}}
    with servers.running(functools.partial(servers.start_rift, rift=rift, **clusters.get(series, {}))) as nodes:
        found: Figures = {}
        if series == "keys":
            write_keys(nodes, rift, load)
            load = replace(load, has_keys=True)
        # The gets come first, because they write every key before they begin.
        for verb in ("get", "put"):
            if load.partitions > PARTITIONS_MAX:
                found[verb] = by_several_keyspaces(nodes, rift, replace(load, verb=verb), seconds)
            else:
                found[verb] = by_grpc(nodes, rift, "rift", replace(load, verb=verb), seconds)
        found["memory_mb"] = nodes.memory_mb()
        if series == "keys":
            found["start_s"] = time_restart(nodes, rift, load)
    return found


def time_restart(nodes: servers.Servers, rift: Path, load: Load) -> float:
    """From kill -9 until the node answers a linearizable read."""
    begin = time.monotonic()
    nodes.restart(0)
    nodes.until_it_works(lambda: programs.run(rift, "get", "--ks", load.keyspace, "bench/start", "--via", "n1",
                                              "--endpoints", ",".join(nodes.endpoints)))
    return time.monotonic() - begin


def measure_idle(rift: Path, partitions: int) -> Figures:
    with servers.running(functools.partial(servers.start_rift, rift=rift)) as nodes:
        create_idle_partitions(nodes, rift, partitions)
        return while_idle(nodes, IDLE_SECONDS)


def measure_threads(rift: Path, load: Load, seconds: float) -> list[dict[str, float]]:
    """For each node, the busiest first: the microseconds of CPU per operation in each of its threads."""
    with servers.running(functools.partial(servers.start_rift, rift=rift)) as nodes:
        ensure_keyspace(nodes, rift, load)
        before = [nodes.thread_nanoseconds(index) for index in range(3)]
        cpu_us = by_grpc(nodes, rift, "rift", load, seconds)["servers_cpu_us"]
        used = [nodes.thread_nanoseconds(index) - before[index] for index in range(3)]
    total = sum(sum(node.values()) for node in used)
    return [{thread: cpu_us * time / total for thread, time in sorted(node.items())}
            for node in sorted(used, key=lambda node: -sum(node.values()))]


def print_threads(rift: Path, seconds: float) -> Figures:
    found = {load.name: measure_threads(rift, load, seconds) for load in LOADS_BY_THREAD}
    for name, nodes in found.items():
        for role, threads in zip(("leader", "follower", "follower"), nodes):
            print(f"{name:<16}{role:<10}", *(f"{thread} {us:.1f} " for thread, us in threads.items() if us >= 0.1))
    return found


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_scale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=[*SERIES, "idle", "threads"], help="this series; may be repeated")
    parser.add_argument("--quick", action="store_true", help="fewer points; without --only, also fewer series")
    parser.add_argument("--idle-partitions", type=programs.positive, default=1, metavar="N", help="default: 1")
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--seconds", type=float, default=4, help="of each run, without its warm-up; default: 4")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    chosen = options.only or (["threads", *QUICK] if options.quick else ["idle", "threads", *SERIES])
    rift = (options.rift or programs.built("rift")).resolve()
    result: Figures = {"schema": "rift.bench_scale/1", "series": {}}
    if "idle" in chosen:
        result["idle"] = measure_idle(rift, options.idle_partitions)
        print("an idle node: {percent_of_a_core:.1f} % of a core, {memory_mb:.0f} MB".format(**result["idle"]))
    if "threads" in chosen:
        result["threads"] = print_threads(rift, options.seconds)
    if options.output:
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    print(f"{'':<23}{'puts/s':>9}{'CPU us':>9}{'gets/s':>9}{'CPU us':>9}{'node MB':>9}{'start s':>9}")
    for series in [name for name in SERIES if name in chosen]:
        for point in QUICK[series] if options.quick and series in QUICK else SERIES[series][0]:
            print(f"{series:<14}{point:>9}", end="", flush=True)
            found = result["series"].setdefault(series, {})[point] = measure_point(rift, series, point, options.seconds)
            print(*(f"{found[verb]['ops_per_s']:>9.0f}{found[verb]['cpu_us']:>9.1f}" for verb in ("put", "get")),
                  f"{found['memory_mb']:>9.0f}", f"{found['start_s']:>9.1f}" if "start_s" in found else "", sep="")
            if options.output:
                options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
