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
from loads import IDLE_PARTITIONS, SIZED, STREAM, Figures, Load, by_grpc, create_idle_partitions, while_idle, write_keys

Run = Callable[[Path, argparse.Namespace], Figures]
FIGURES = {"servers_cpu_us": "servers' CPU us/op", "p99_us": "p99 us", "ops_per_s": "ops/s"}
#: Figures that only some runs have.
REMARKS = {"cpu_to_one_partition": "CPU to that of one partition", "percent_of_a_core": "% of a core per node"}
#: A build is behind if every round exceeds one of these ratios. Equal builds differ by almost as much.
NOISE = {"servers_cpu_us": 1.1, "p99_us": 1.25}
LOW_RATE = 500
DEFAULT_LOADS = ("put_unary", "put_pipe", "put_pipe@1024", "get_unary", "get_pipe", "ap16_put_pipe")


def by_bench(load: Load, rift: Path, options: argparse.Namespace) -> Figures:
    with servers.running(partial(servers.start_rift, rift=rift)) as nodes:
        if load.keys > STREAM.keys:
            write_keys(nodes, options.rift, load)
        return by_grpc(nodes, options.rift, "rift", load, options.seconds)


def by_16_partitions(rift: Path, options: argparse.Namespace) -> Figures:
    """One partition follows on the same servers, as a yardstick."""
    with servers.running(partial(servers.start_rift, rift=rift)) as nodes:
        many, one = (by_grpc(nodes, options.rift, "rift", replace(STREAM, partitions=n), options.seconds) for n in (16, 1))
    return {**many, "cpu_to_one_partition": many["servers_cpu_us"] / one["servers_cpu_us"]}


def by_idle_partitions(rift: Path, options: argparse.Namespace) -> Figures:
    with servers.running(partial(servers.start_rift, rift=rift)) as nodes:
        create_idle_partitions(nodes, rift, IDLE_PARTITIONS)
        return while_idle(nodes, options.seconds)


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
    "cp16_put_pipe": by_16_partitions,
    **{name: partial(by_bench, load) for name, load in SIZED.items()},
    "redis_set_cp": partial(by_redis_port, "cp"),
    "redis_set_ap": partial(by_redis_port, "ap"),
    "low_rate": at_low_rate,
    f"idle{IDLE_PARTITIONS}": by_idle_partitions,
}


def judge(pairs: list[dict[str, Figures]]) -> Figures:
    ratios = {figure: [pair["new"][figure] / pair["old"][figure] for pair in pairs]
              for figure in FIGURES if figure in pairs[0]["new"]}
    is_behind = any(min(each) > NOISE[figure] for figure, each in ratios.items() if figure in NOISE)
    return {"pairs": pairs, "ratios": ratios, "is_behind": is_behind}


def row_of(name: str, judged: Figures) -> str:
    def median(side: str, figure: str) -> float:
        return float(statistics.median(pair[side][figure] for pair in judged["pairs"]))

    cells = [f"{median('new', figure):>9.1f} {statistics.median(each):.2f}x ({min(each):.2f}-{max(each):.2f})"
             for figure, each in judged["ratios"].items()]
    remarks = [f"\n  {title}: {median('new', figure):.2f}; old build: {median('old', figure):.2f}"
               for figure, title in REMARKS.items() if figure in judged["pairs"][0]["new"]]
    return f"{name:<18}{' '.join(cells)}" + ("  BEHIND" if judged["is_behind"] else "") + "".join(remarks)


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
