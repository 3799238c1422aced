"""How the cost of an operation grows with keys, value size, partitions, clients and nodes.

Each point runs on a fresh cluster. The usual load is: three nodes, one cp partition, 10,000 keys of
100 bytes, 64 operations in flight on one stream. The series of keys has 1,024 in flight; large
values have fewer keys; clients use calls, at least one each. The gets follow the writing of all
keys at once, so their CPU includes what is left of its compactions.
All of it takes about ten minutes and 10 GB of disk.
"""
from __future__ import annotations

import argparse
import functools
import json
import time
from dataclasses import replace
from pathlib import Path
from typing import Callable

import programs
import servers
from loads import Figures, Load, by_grpc

USUAL = Load(shape="pipe")
# For each series: its points, and the load at a point.
SERIES: dict[str, tuple[list[int], Callable[[int], Load]]] = {
    "keys": ([10**4, 10**5, 10**6, 10**7], lambda n: replace(USUAL, keys=n, in_flight=1024)),
    "value_size": ([16, 100, 4096, 65536, 2**20], lambda n: replace(USUAL, value_size=n, keys=min(10_000, 2**27 // n))),
    "partitions": ([1, 4, 16, 64], lambda n: replace(USUAL, partitions=n)),
    "ap_partitions": ([1, 16, 64], lambda n: replace(USUAL, mode="ap", partitions=n)),
    "clients": ([1, 16, 256, 1024], lambda n: replace(USUAL, shape="unary", clients=n, in_flight=max(n, 64))),
    "nodes": ([3, 5, 7], lambda n: USUAL),
}
IDLE_SECONDS = 10


def measure_point(rift: Path, series: str, point: int, seconds: float) -> Figures:
    load = SERIES[series][1](point)
    with servers.running(functools.partial(servers.start_rift, rift=rift, nodes=point if series == "nodes" else 3)) as nodes:
        # The gets come first, because they write every key before they begin.
        found: Figures = {verb: by_grpc(nodes, rift, "rift", replace(load, verb=verb), seconds) for verb in ("get", "put")}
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


def measure_idle(rift: Path) -> Figures:
    with servers.running(functools.partial(servers.start_rift, rift=rift)) as nodes:
        servers.create_keyspace(nodes, rift, "idle", "cp", 1)
        before = nodes.cpu_seconds()
        time.sleep(IDLE_SECONDS)
        return {"percent_of_a_core": 100 * (nodes.cpu_seconds() - before) / IDLE_SECONDS / 3, "memory_mb": nodes.memory_mb()}


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_scale", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=[*SERIES, "idle"], help="this series; may be repeated")
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--seconds", type=float, default=4, help="of each run, without its warm-up; default: 4")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    rift = (options.rift or programs.built("rift")).resolve()
    result: Figures = {"schema": "rift.bench_scale/1", "series": {}}
    if "idle" in (options.only or ["idle"]):
        result["idle"] = measure_idle(rift)
        print("an idle node: {percent_of_a_core:.1f} % of a core, {memory_mb:.0f} MB".format(**result["idle"]))
    print(f"{'':<23}{'puts/s':>9}{'CPU us':>9}{'gets/s':>9}{'CPU us':>9}{'node MB':>9}{'start s':>9}")
    for series in [name for name in SERIES if name in (options.only or SERIES)]:
        for point in SERIES[series][0]:
            print(f"{series:<14}{point:>9}", end="", flush=True)
            found = result["series"].setdefault(series, {})[point] = measure_point(rift, series, point, options.seconds)
            print(*(f"{found[verb]['ops_per_s']:>9.0f}{found[verb]['cpu_us']:>9.1f}" for verb in ("put", "get")),
                  f"{found['memory_mb']:>9.0f}", f"{found['start_s']:>9.1f}" if "start_s" in found else "", sep="")
            if options.output:
                options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
