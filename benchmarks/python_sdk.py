"""Measures the Python SDK beside redis-py on the Redis port: puts of 100 bytes, three nodes, one cp partition.

The loads are one blocking put at a time (lone), 64 asyncio tasks, 64 threads, and put_all, for which
redis-py uses a pipeline. A machine's speed drifts, so the clients take turns, and a ratio compares
the runs of one round.
"""
from __future__ import annotations

import argparse
import json
import os
import statistics
from functools import partial
from pathlib import Path

import programs
import servers
from loads import Figures
from programs import TOP, positive, positive_seconds, run

LOADS = ("lone", "tasks", "threads", "put_all")
FIGURES = {"ops_per_s": "puts/s", "client_cpu_us": "client's CPU us", "switches": "thread switches"}


def create_keyspace(nodes: servers.Servers, rift: Path) -> int:
    """Returns the index of its leader: the first owner, which would otherwise take over during a run."""
    at = ["--endpoints", ",".join(nodes.endpoints)]
    made = run(rift, "keyspace", "create", "bench", "--mode", "cp", "--partitions", 1, "--redis-db", 0, "-o", "json", *at)
    first = next(int(each["partitions"][0]["owners"][0]) for each in json.loads(made)["keyspaces"] if each["name"] == "bench")
    nodes.until_it_works(lambda: run(rift, "members", "transfer", "bench", f"n{first}", *at))
    return first - 1


def measure(library: str, addresses: str, sdk: Path, options: argparse.Namespace) -> Figures:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("RIFT_")}
    return json.loads(run(options.python, "-B", TOP / "benchmarks/python_load.py", library, addresses, options.seconds,
                          *options.only, env={**environment, "PYTHONPATH": str(sdk)}))


def report(rounds: list[dict[str, Figures]]) -> None:
    others = sorted(set(rounds[0]) - {"SDK"})
    print("Medians; CPU and switches are per put. Then the SDK's ratio to each other client (lowest-highest round)")
    print(f"{'':<25}{'SDK':>9}" + "".join(f"{other:>12}{'':<22}" for other in others).rstrip())
    for load in rounds[0]["SDK"]:
        for figure, title in FIGURES.items():
            found = {client: [one[client][load][figure] for one in rounds] for client in rounds[0]}
            row = f"{load:<9}{title:<16}{statistics.median(found['SDK']):>9.1f}"
            for other in others:
                ratios = [ours / theirs for ours, theirs in zip(found["SDK"], found[other]) if figure != "switches"]
                cell = f"{statistics.median(ratios):.2f}x ({min(ratios):.2f}-{max(ratios):.2f})" if ratios else ""
                row += f"{statistics.median(found[other]):>12.1f} {cell:<21}"
            print(row.rstrip())


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench_python", description=__doc__)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--against", type=Path, metavar="DIR", help="clients/python of an earlier version")
    parser.add_argument("--python", default=f"{os.environ.get('RIFT_PYTHON_DIR', '/usr/bin')}/python3",
                        help="an interpreter with grpcio, protobuf and redis; default: %(default)s")
    parser.add_argument("--only", nargs="+", choices=LOADS, default=LOADS, help="default: all loads")
    parser.add_argument("--rounds", type=positive, default=3, help="default: 3")
    parser.add_argument("--seconds", type=positive_seconds, default=0.7, help="of each run; default: 0.7")
    parser.add_argument("--output", type=Path, help="also write every round to this file, as JSON")
    options = parser.parse_args()
    if options.against and not (options.against / "riftkv/aio.py").exists():
        parser.error(f"{options.against} does not contain the package riftkv")
    rift, ports, sdk = (options.rift or programs.built("rift")).resolve(), servers.free_addresses(3), TOP / "clients/python"
    with servers.running(partial(servers.start_rift, rift=rift, each=[{"redis_listen": one} for one in ports])) as nodes:
        endpoints = ",".join(nodes.endpoints)
        clients = {"redis-py": ("redis", ports[create_keyspace(nodes, rift)], sdk), "SDK": ("sdk", endpoints, sdk)}
        if options.against:
            clients["earlier"] = ("sdk", endpoints, options.against)
        rounds = []
        for number in range(options.rounds):
            programs.say(f"  round {number + 1} of {options.rounds}")
            rounds.append({name: measure(*clients[name], options) for name in list(clients)[::-1 if number % 2 else 1]})
    report(rounds)
    if options.output:
        options.output.write_text(json.dumps({"schema": "rift.bench_python/1", "rounds": rounds}, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
