"""SET and GET by redis-benchmark on RiftKV and on Redis, and the same calls through gRPC.

RiftKV has three nodes, and Redis a primary with two replicas. 64 clients talk to one node, on cp the
leader. Each sends one command at a time, or 16 in a pipeline. The hot cases use one key, as
redis-benchmark does by default; the others use many. ap runs at level ONE. fsync stands
beside `appendfsync always`, and wal beside `everysec`. gRPC has as many operations in flight: as
calls, or on its stream, to the nodes that the SDK chooses. The systems take turns, and a ratio is
the median over the rounds.
Exit code 1: on ap, the port has less than half of Redis's rate or less than gRPC's; or a run failed.
"""
from __future__ import annotations

import argparse
import csv
import itertools
import json
import os
import re
import statistics
from pathlib import Path
from typing import Dict, List, NamedTuple

import programs
import servers
from loads import Figures, Load, by_grpc, children_cpu_seconds
from programs import run, say
from servers import Servers, port_of

CLIENTS = 64
VALUE_BYTES = 100
PARTITIONS = {"ap": 16, "cp": 1}  # the defaults
APPENDFSYNC = {"fsync": "always", "wal": "everysec"}
#: The least ratio of the Redis port on ap to each of these.
AIMS = {"redis": 0.5, "grpc": 1.0}

Rounds = List[Dict[str, Dict[str, Figures]]]  # by the name of the case, then by system


class Case(NamedTuple):
    durability: str
    verb: str
    depth: int  # of a pipeline
    is_hot: bool  # one key, which is the default of redis-benchmark

    @property
    def name(self) -> str:
        """Such as set_fsync, set_wal@16, get or hot_get@16."""
        return ("hot_" * self.is_hot + self.verb + f"_{self.durability}" * (self.verb == "set")
                + f"@{self.depth}" * (self.depth > 1))


class Keyspace(NamedTuple):
    mode: str
    durability: str

    def load(self, case: Case, keys: int) -> Load:
        return Load("put" if case.verb == "set" else "get", "unary" if case.depth == 1 else "pipe", CLIENTS * case.depth,
                    self.mode, PARTITIONS[self.mode], value_size=VALUE_BYTES, keys=1 if case.is_hot else keys,
                    suffix=f"_{self.durability}")


# Reads do not depend on the durability.
CASES = [Case(durability, verb, depth, is_hot) for is_hot in (True, False) for depth in (16, 1)
         for durability, verb in (("fsync", "set"), ("wal", "set"), ("fsync", "get"))]
#: The position is the number of the database.
KEYSPACES = [Keyspace(mode, durability) for mode in PARTITIONS for durability in APPENDFSYNC]


class Port(NamedTuple):
    """One database of RiftKV or of Redis."""

    servers: Servers
    address: str
    db: int = 0

    def benchmark(self, case: Case, count: int, keys: int) -> Figures:
        """redis-benchmark fails at the first reply that is an error."""
        servers_before, client_before = self.servers.cpu_seconds(), children_cpu_seconds()
        out = run("redis-benchmark", "-p", port_of(self.address), "--dbnum", self.db, "-t", case.verb, "-c", CLIENTS,
                  "-P", case.depth, "-n", count, "-d", VALUE_BYTES, "-r", 1 if case.is_hot else keys, "--csv")
        row = next(csv.DictReader(out.splitlines()))
        servers_cpu_us = 1e6 * (self.servers.cpu_seconds() - servers_before) / count
        return {"ops_per_s": float(row["rps"]), "p50_us": 1000 * float(row["p50_latency_ms"]),
                "p99_us": 1000 * float(row["p99_latency_ms"]),
                "servers_cpu_us": servers_cpu_us,
                "cpu_us": servers_cpu_us + 1e6 * (children_cpu_seconds() - client_before) / count}

    def measure(self, case: Case, options: argparse.Namespace) -> Figures:
        """redis-benchmark takes a count, not a time: the warm-up finds it."""
        least = CLIENTS * max(4 * case.depth, 32)
        rate = self.benchmark(case, least, options.keys)["ops_per_s"]
        return self.benchmark(case, max(least, round(rate * options.seconds)), options.keys)

    def fill(self, keys: int) -> None:
        """Writes every key that redis-benchmark reads."""
        run("redis-cli", "-p", port_of(self.address), "-n", self.db, "--pipe",
            input="".join(f"SET key:{number:012} {'x' * VALUE_BYTES}\r\n" for number in range(keys)))


def create_keyspace(nodes: Servers, addresses: list[str], keyspace: Keyspace, options: argparse.Namespace) -> Port:
    name, db = keyspace.load(CASES[0], options.keys).keyspace, KEYSPACES.index(keyspace)
    at = ["--endpoints", ",".join(nodes.endpoints)]
    levels = ["--read", "one", "--write", "one"] if keyspace.mode == "ap" else []
    made = run(options.rift, "keyspace", "create", name, "--mode", keyspace.mode, "--partitions", PARTITIONS[keyspace.mode],
               "--durability", keyspace.durability, "--redis-db", db, *levels, "-o", "json", *at)
    # The first owner would take the lead by itself, perhaps during a run.
    first = next(int(each["partitions"][0]["owners"][0]) for each in json.loads(made)["keyspaces"] if each["name"] == name)
    if keyspace.mode == "cp":
        nodes.until_it_works(lambda: run(options.rift, "members", "transfer", name, f"n{first}", *at))
    port = Port(nodes, addresses[first - 1], db)
    nodes.until_it_works(lambda: port.fill(options.keys))
    return port


def measure(case: Case, ports: dict[Keyspace, Port], redis: Port, options: argparse.Namespace) -> dict[str, Figures]:
    for address in redis.servers.endpoints:
        run("redis-cli", "-e", "-p", port_of(address), "config", "set", "appendfsync", APPENDFSYNC[case.durability])
    found = {"redis": redis.measure(case, options)}
    for keyspace, port in ports.items():
        if keyspace.durability == case.durability:
            found[keyspace.mode] = port.measure(case, options)
            load = keyspace.load(case, options.keys)
            found[f"{keyspace.mode}_grpc"] = by_grpc(port.servers, options.rift, "rift", load, options.seconds)
    say(f"  {case.name:<18}" + "".join(f"  {system} {figures['ops_per_s']:.0f}" for system, figures in found.items()))
    return found


def measure_all(options: argparse.Namespace) -> Rounds:
    addresses = servers.free_addresses(3)
    each = [{"redis_listen": address} for address in addresses]
    with servers.running(lambda these: servers.start_rift(these, options.rift, each=each)) as nodes, \
            servers.running(lambda these: servers.start_redis(these, programs.redis())) as theirs:
        ports = {keyspace: create_keyspace(nodes, addresses, keyspace, options) for keyspace in KEYSPACES}
        redis = Port(theirs, theirs.endpoints[0])
        redis.fill(options.keys)
        rounds: Rounds = []
        for number in range(options.rounds):
            say(f"round {number + 1} of {options.rounds}")
            rounds.append({case.name: measure(case, ports, redis, options) for case in options.cases})
        return rounds


def ratios_of(rounds: Rounds) -> dict[str, Figures]:
    found = {}
    for mode, case, other in itertools.product(PARTITIONS, rounds[0], AIMS):
        theirs = "redis" if other == "redis" else f"{mode}_grpc"
        each = [one[case][mode]["ops_per_s"] / one[case][theirs]["ops_per_s"] for one in rounds]
        row: Figures = {"median": statistics.median(each), "rounds": each}
        if mode == "ap":
            row.update(aim=AIMS[other], aim_met=row["median"] >= AIMS[other])
        found[f"{mode}_{case}_of_{other}"] = row
    return found


def print_tables(rounds: Rounds, ratios: dict[str, Figures], has_thresholds: bool) -> None:
    print(f"{'':<27}{'ops/s':>9}{'p50 us':>9}{'p99 us':>9}{'CPU us/op':>11}")
    for case, systems in rounds[0].items():
        for system in systems:
            rate, p50, p99, cpu = (statistics.median(one[case][system][figure] for one in rounds)
                                   for figure in ("ops_per_s", "p50_us", "p99_us", "cpu_us"))
            print(f"{case:<18}{system:<9}{rate:>9.0f}{p50:>9.0f}{p99:>9.0f}{cpu:>11.1f}")
    for name, row in ratios.items():
        verdict = f"   BELOW the required {row['aim']}" if has_thresholds and not row.get("aim_met", True) else ""
        print(f"{name:<30}{row['median']:>6.2f}x ({min(row['rounds']):.2f} to {max(row['rounds']):.2f}){verdict}")


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_redis", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 101), metavar="N", help="default: 3")
    parser.add_argument("--seconds", type=float, default=1, help="of each run, without its warm-up; default: 1")
    parser.add_argument("--only", default="", metavar="REGEX", help="only the cases that match, such as '^set_fsync'")
    parser.add_argument("--keys", type=int, default=10_000, help="default: 10000")
    parser.add_argument("--no-thresholds", action="store_true", help="measure only: a low ratio does not fail the run")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    options.cases = [case for case in CASES if re.search(options.only, case.name)]
    if not options.cases:
        raise programs.Failed(f"no case matches '{options.only}'; the cases are {', '.join(case.name for case in CASES)}")
    options.rift = (options.rift or programs.built("rift")).resolve()
    version = run(programs.redis(), "--version").split(" sha=")[0]
    rounds = measure_all(options)
    ratios = ratios_of(rounds)
    passed = all(row.get("aim_met", True) for row in ratios.values())
    print_tables(rounds, ratios, not options.no_thresholds)
    if options.output:
        result = {"schema": "rift.bench_redis/1", "passed": passed, "redis": version, "cores": os.cpu_count(),
                  "clients": CLIENTS, "value_size": VALUE_BYTES, "keys": options.keys, "seconds": options.seconds,
                  "ratios": ratios, "rounds": rounds}
        options.output.parent.mkdir(parents=True, exist_ok=True)
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0 if passed or options.no_thresholds else 1


if __name__ == "__main__":
    programs.exit_with(main)
