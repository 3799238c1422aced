"""RiftKV beside etcd and Redis, and beside what gRPC and RocksDB cost by themselves.

One system runs at a time, on fresh servers, in rounds of changing order. Every figure is the median
over the rounds. docs/results/performance.md explains the method.
Exit code 1: RiftKV is behind etcd or the build of --against, an election came in between, or a run failed.
"""
from __future__ import annotations

import argparse
import functools
import json
import os
import re
import statistics
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Callable, Dict, List

import against
import programs
import servers
from loads import Figures, Load, by_grpc, by_redis, by_rocksdb, told

IN_FLIGHT = (1, 64, 256, 1024)
CALLS = [Load(verb, "unary", n) for verb in ("put", "get") for n in IN_FLIGHT]
STREAMS = [Load(verb, "pipe", n) for verb in ("put", "get") for n in IN_FLIGHT[1:]]
AP = [Load("put", "pipe", 64, "ap", partitions) for partitions in (1, 16)]
LOADS = {"rift": CALLS + STREAMS + AP, "etcd": CALLS, "redis": CALLS + STREAMS,
         "empty": [Load("get", "unary", n) for n in IN_FLIGHT], "rocksdb": [Load("put", "pipe", n) for n in IN_FLIGHT]}
QUICK = "^(rift (put_unary|put_pipe|get_unary)|etcd (put|get)_unary)$"

Rounds = List[Dict[str, Dict[str, Figures]]]  # by system, then by the name of the load


@dataclass(frozen=True)
class Ratio:
    """A figure of RiftKV, divided by the best one among the loads that match `theirs`."""

    ours: str
    system: str
    theirs: str
    aim: float  # appears only in the JSON
    required: float = 0.0  # a lower ratio fails the run
    figure: str = "ops_per_s"  # for a latency, the aim is an upper bound


RATIOS = {
    "cp_put_unary": Ratio("put_unary", "etcd", "put_unary", 3, required=1),
    "cp_put_unary_p99": Ratio("put_unary", "etcd", "put_unary", 0.5, figure="p99_us"),
    "cp_put_pipe": Ratio("put_pipe", "etcd", "put_unary", 4.5, required=1),
    "cp_put_pipe_1024": Ratio("put_pipe@1024", "etcd", "put_unary.*", 5),
    "get_unary": Ratio("get_unary", "etcd", "get_unary", 2, required=1),
    "get_unary_of_empty": Ratio("get_unary", "empty", "get_unary", 0.75),
    "get_pipe_1024": Ratio("get_pipe@1024", "etcd", "get_unary.*", 9),
    "ap_16_of_1": Ratio("ap16_put_pipe", "rift", "ap1_put_pipe", 0.9),
    "ap_16_of_cp": Ratio("ap16_put_pipe", "rift", "put_pipe", 1),
    "put_alone_p50": Ratio("put_unary@1", "etcd", "put_unary@1", 0.7, figure="p50_us"),
}


def measure(system: str, loads: list[Load], options: argparse.Namespace) -> dict[str, Figures]:
    rift = options.rift
    floors = functools.partial(programs.floors, rift)
    starts: dict[str, Callable[[servers.Servers], None]] = {
        "etcd": lambda these: servers.start_etcd(these, programs.etcd(), rift),
        "redis": lambda these: servers.start_redis(these, programs.redis()),
        "empty": lambda these: servers.start_empty(these, floors()),
        "rocksdb": lambda these: None}

    def one(these: servers.Servers, load: Load) -> Figures:
        if system == "redis":
            return by_redis(these, load, options.seconds)
        if system == "rocksdb":
            return by_rocksdb(these, floors(), load, options.seconds)
        if load.verb == "get" and load.in_flight == 1:  # it would write its keys one at a time
            by_grpc(these, rift, system, replace(load, in_flight=256), 0.3)
            load = replace(load, has_keys=True)
        return by_grpc(these, rift, system, load, options.seconds)

    with servers.running(starts.get(system, lambda these: servers.start_rift(these, rift))) as these:
        return {load.name: told(system, load, one(these, load)) for load in loads}


def median(rounds: Rounds, system: str, load: str, figure: str) -> float:
    return float(statistics.median(one[system][load][figure] for one in rounds))


def ratios_of(rounds: Rounds) -> dict[str, Figures]:
    """Those whose loads have run."""
    found = {}
    for name, ratio in RATIOS.items():
        theirs = [load for load in rounds[0].get(ratio.system, {}) if re.fullmatch(ratio.theirs, load)]
        if not theirs or ratio.ours not in rounds[0].get("rift", {}):
            continue
        best = max(theirs, key=lambda load: median(rounds, ratio.system, load, "ops_per_s"))
        each = [one["rift"][ratio.ours][ratio.figure] / one[ratio.system][best][ratio.figure] for one in rounds]
        middle = statistics.median(each)
        found[name] = {"median": middle, "rounds": each, "required": ratio.required, "met": middle >= ratio.required,
                       "aim": ratio.aim, "aim_met": middle >= ratio.aim if ratio.figure == "ops_per_s" else middle <= ratio.aim}
        for figure in ("ops_per_s", "p99_us"):
            found[name][f"{ratio.system}_{figure}"] = median(rounds, ratio.system, best, figure)
            found[name][f"rift_{figure}"] = median(rounds, "rift", ratio.ours, figure)
    return found


def print_tables(rounds: Rounds, ratios: dict[str, Figures]) -> None:
    print(f"{'':<32}{'ops/s':>9}{'p50 us':>9}{'p99 us':>9}{'CPU us/op':>11}")
    for load, system in sorted((load, system) for system, loads in rounds[0].items() for load in loads):
        rate, p50, p99, cpu = (median(rounds, system, load, f) for f in ("ops_per_s", "p50_us", "p99_us", "cpu_us"))
        print(f"{load:<23}{system:<9}{rate:>9.0f}{p50:>9.0f}{p99:>9.0f}{cpu:>11.1f}")
    for name, row in ratios.items():
        verdict = "" if row["met"] else f"   BELOW the required {row['required']}"
        print(f"{name:<23}{row['median']:>6.2f}x ({min(row['rounds']):.2f} to {max(row['rounds']):.2f}){verdict}")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/bench_compare", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="only RiftKV and etcd at 64 in flight: 2 minutes, not 15")
    parser.add_argument("--only", default="", metavar="REGEX", help="only the runs that match, such as 'rift put_'")
    parser.add_argument("--against", type=Path, metavar="RIFT",
                        help="compare with an earlier build instead, also at other sizes and rates")
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 101), metavar="N", help="default: 3")
    parser.add_argument("--seconds", type=float, default=4, help="of each run, without its warm-up; default: 4")
    parser.add_argument("--no-thresholds", action="store_true", help="measure only: a short run proves nothing")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    return parser.parse_args()


def main() -> int:
    options = parse()
    options.rift = (options.rift or programs.built("rift")).resolve()
    only = options.only or (QUICK if options.quick else "")
    if options.against:
        return against.compare(LOADS["rift"], only, options)
    plan = {system: chosen for system, loads in LOADS.items()
            if (chosen := [load for load in loads if re.search(only, f"{system} {load.name}")])}
    if not plan:
        raise programs.Failed(f"no run matches '{only}'; runs have names such as 'rift put_pipe@1024'")
    rounds: Rounds = []
    for number in range(options.rounds):
        programs.say(f"round {number + 1} of {options.rounds}")
        order = list(plan)[::-1 if number % 2 else 1]
        rounds.append({system: measure(system, plan[system], options) for system in order})
    ratios = ratios_of(rounds)
    elections = sum(int(run.get("elections", 0)) for one in rounds for runs in one.values() for run in runs.values())
    passed = elections == 0 and all(row["met"] for row in ratios.values())
    print_tables(rounds, ratios)
    etcd = programs.run(programs.etcd(), "--version").splitlines()[0] if "etcd" in plan else ""
    print(f"elections during the runs: {elections}\n{etcd}".strip())
    if options.output:
        result = {"schema": "rift.bench_compare/1", "passed": passed, "thresholds": not options.no_thresholds,
                  "elections": str(elections), "etcd": etcd, "cores": str(os.cpu_count()), "nodes": "3", "in_flight": "64",
                  "value_size": "100", "seconds": f"{options.seconds:g}", "ratios": ratios, "rounds": rounds}
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0 if passed or options.no_thresholds else 1


if __name__ == "__main__":
    programs.exit_with(main)
