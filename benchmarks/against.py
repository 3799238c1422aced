"""bench_compare --against: this build's costs, divided by those of an earlier build.

A machine's speed drifts. So the builds take turns, and only neighbouring runs are compared. Each
run has fresh servers, so that no compaction of one build disturbs the other.
"""
from __future__ import annotations

import argparse
import json
import re
import statistics
import subprocess
import time
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Callable

import programs
import redis_port
import repair
import servers
from loads import Figures, Load, by_grpc

Run = Callable[[Path, argparse.Namespace], Figures]
FIGURES = {"servers_cpu_us": "servers' CPU us/op", "p99_us": "p99 us", "ops_per_s": "ops/s"}
#: A build is behind if every round exceeds one of these ratios. Equal builds differ by almost as much.
NOISE = {"servers_cpu_us": 1.1, "p99_us": 1.25}
LOW_RATE = 500
STREAM = Load(shape="pipe")
DEFAULT_LOADS = ("put_unary", "put_pipe", "put_pipe@1024", "get_unary", "get_pipe", "ap16_put_pipe")


def by_bench(load: Load, rift: Path, options: argparse.Namespace) -> Figures:
    with servers.running(partial(servers.start_rift, rift=rift)) as nodes:
        if load.keys > STREAM.keys:  # gets write every key before they begin
            by_grpc(nodes, options.rift, "rift", replace(load, verb="get", in_flight=1024), 0.1)
            nodes.await_compactions()
        return by_grpc(nodes, options.rift, "rift", load, options.seconds)


def by_redis_port(mode: str, rift: Path, options: argparse.Namespace) -> Figures:
    addresses = servers.free_addresses(3)
    with servers.running(partial(servers.start_rift, rift=rift, each=[{"redis_listen": one} for one in addresses])) as nodes:
        given = argparse.Namespace(rift=rift, keys=STREAM.keys, seconds=options.seconds)
        port = redis_port.create_keyspace(nodes, addresses, redis_port.Keyspace(mode, "fsync"), given)
        return port.measure(redis_port.Case("fsync", "set", depth=16, is_hot=False), given)


def at_low_rate(rift: Path, options: argparse.Namespace) -> Figures:
    """Five nodes, ap at MAJORITY, as many puts as gets."""
    program = programs.repair_load(options.rift)
    with servers.running(partial(servers.start_rift, rift=rift, nodes=5)) as nodes:
        repair.Cluster(nodes, argparse.Namespace(rift=rift, load=program, value_size=STREAM.value_size))
        command = [str(program), "steady", ",".join(nodes.endpoints), repair.KEYSPACE, str(LOW_RATE)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as load:
            for phase, seconds in (("warm-up", 1 + options.seconds / 10), ("measured", options.seconds)):
                print(phase, file=load.stdin, flush=True)
                before = nodes.cpu_seconds()
                time.sleep(seconds)
            used = nodes.cpu_seconds() - before
            out = load.communicate()[0]
    if load.returncode != 0:
        raise programs.Failed("the load has failed")
    found = json.loads(out)["during"]
    if found["refused"] + found["unknown"] > 0:
        raise programs.Failed(f"low_rate has no speed to compare: {found}")
    return {"servers_cpu_us": 1e6 * used / found["operations"], "p99_us": 1000 * found["p99_ms"],
            "ops_per_s": found["operations"] / options.seconds}


FURTHER_RUNS: dict[str, Run] = {
    "cp16_put_pipe": partial(by_bench, replace(STREAM, partitions=16)),
    "million_keys_put": partial(by_bench, replace(STREAM, keys=10**6, in_flight=1024)),
    "mib_put": partial(by_bench, replace(STREAM, value_size=2**20, keys=128, in_flight=8)),
    "redis_set_cp": partial(by_redis_port, "cp"),
    "redis_set_ap": partial(by_redis_port, "ap"),
    "low_rate": at_low_rate,
}


def judge(pairs: list[dict[str, Figures]]) -> Figures:
    ratios = {figure: [pair["new"][figure] / pair["old"][figure] for pair in pairs] for figure in FIGURES}
    return {"pairs": pairs, "ratios": ratios, "is_behind": any(min(ratios[figure]) > most for figure, most in NOISE.items())}


def row_of(name: str, judged: Figures) -> str:
    cells = [f"{statistics.median(pair['new'][figure] for pair in judged['pairs']):>9.1f} "
             f"{statistics.median(each):.2f}x ({min(each):.2f}-{max(each):.2f})" for figure, each in judged["ratios"].items()]
    return f"{name:<18}{' '.join(cells)}" + ("  BEHIND" if judged["is_behind"] else "")


def compare(loads: list[Load], only: str, options: argparse.Namespace) -> int:
    runs: dict[str, Run] = {load.name: partial(by_bench, load) for load in loads if only or load.name in DEFAULT_LOADS}
    runs.update(FURTHER_RUNS)
    chosen = [name for name in runs if re.search(only, f"rift {name}")]
    if not chosen:
        raise programs.Failed(f"no run matches '{only}'; the runs are {', '.join(runs)}")
    builds = [("old", options.against.resolve()), ("new", options.rift)]
    print(f"Medians of this build, and their ratios to {options.against} (lowest-highest round)")
    print(f"{'':<17}", *(f"{title:>27}" for title in FIGURES.values()), flush=True)
    found = {}
    for name in chosen:
        pairs = []
        for number in range(options.rounds):
            pair = {}
            for side, rift in builds[::-1 if number % 2 else 1]:
                programs.say(f"  {name}: round {number + 1} of {options.rounds}, {side} build")
                pair[side] = runs[name](rift, options)
            pairs.append(pair)
        found[name] = judge(pairs)
        print(row_of(name, found[name]), flush=True)
        if options.output:
            options.output.write_text(json.dumps({"schema": "rift.bench_against/1", "runs": found}, indent=1) + "\n")
    return int(not options.no_thresholds and any(judged["is_behind"] for judged in found.values()))
