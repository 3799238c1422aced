"""What moves, comparisons and deletes cost an ap keyspace, on real nodes. Exit code 1: a limit was missed.

moves  Five nodes under a steady load at MAJORITY: n6 joins, n2 leaves, n3 dies and is replaced. No request
       may be refused, nothing lost, and the p99 meanwhile may be twice that of the calm time before.
       For the calm time, the median of five parts counts, so that one stall cannot flatter the ratio.
       Each node is pinned to a core, in turn.
idle   Three nodes with equal keys and no load: the CPU time and the TCP payload that each node sends and
       receives, above those of the same cluster with comparisons an hour apart. Limits: 1 % of a core, 10 kB/s.
size   Three nodes after many puts and deletes of few keys, once the tombstones are gone. The limit, twice the
       living keys and values, is for the records: all that the tables of ap hold, which a compaction would keep.
       The table files also hold overwritten records until then, and the folder the write-ahead log; RocksDB's
       settings bound both, whatever the number of writes. Both are shown.

All of it takes about fifteen minutes and 3 GB of disk.
"""
from __future__ import annotations

import argparse
import functools
import json
import re
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Callable

import programs
import servers
from loads import Figures
from programs import Failed, positive, run

KEYSPACE = "carts"
P99_RATIO_MAX = 2.0
IDLE_PERCENT_MAX = 1.0
IDLE_BYTES_PER_S_MAX = 10_000
SIZE_RATIO_MAX = 2.0
PHASES = ("before", "n6 joins", "n2 leaves", "n3 is replaced")
AP_TABLES = ("state_ap", "hint", "ledger")


class Cluster:
    """Running nodes with one ap keyspace of three copies."""

    def __init__(self, nodes: servers.Servers, options: argparse.Namespace) -> None:
        self.nodes = nodes
        self.options = options
        self.ask("keyspace", "create", KEYSPACE, "--mode", "ap", "--read", "majority", "--write", "majority")
        # The owners may not reach each other yet.
        nodes.until_it_works(lambda: self.write(100, 100))

    def ask(self, *words: object) -> Any:
        """An operator's commands would run on another machine, so here they get a low priority."""
        command = [self.options.rift, *words, "-o", "json", "--endpoints", self.nodes.endpoints[0]]
        return json.loads(run("nice", "-n", 10, *command))

    def write(self, keys: int, operations: int, delete_percent: int = 0) -> Figures:
        written: Figures = json.loads(run(self.options.load, "write", ",".join(self.nodes.endpoints), KEYSPACE, keys,
                                          operations, self.options.value_size, delete_percent))
        return written

    def replicas(self) -> list[Figures]:
        """The ap replicas of all nodes."""
        status = json.loads(run(self.options.rift, "status", "-o", "json", "--endpoints", ",".join(self.nodes.endpoints)))
        return [replica for node in status["nodes"] for replica in node.get("replicas", []) if replica["mode"] == "ap"]

    def wait_until(self, what: str, is_reached: Callable[[], bool], seconds: float = 600) -> None:
        give_up = time.monotonic() + seconds
        while not is_reached():
            if time.monotonic() > give_up:
                raise Failed(f"not within {seconds:.0f} s: {what}")
            time.sleep(1)  # each look starts a process, which the clients would feel

    def are_all_owners(self) -> bool:
        return "3 of 3 replicas available; tolerates 1 more" in self.ask("status")["keyspaces"][-1]["what_can_fail"]


def change_members(cluster: Cluster, newcomer: str, begin_phase: Callable[[str], None]) -> None:
    nodes = cluster.nodes
    begin_phase("n6 joins")
    cluster.ask("members", "add", newcomer, "--rebalance")
    begin_phase("n2 leaves")
    cluster.ask("members", "remove", "n2")
    nodes.stop(1)
    begin_phase("n3 is replaced")
    time.sleep(0.5)  # so that the puts which meet the kill were due in this phase
    nodes.processes[2].kill()
    nodes.processes[2].wait()
    shutil.rmtree(nodes.folder / "n3")
    nodes.resume(2)
    cluster.wait_until("n3 listens", lambda: servers.listens(nodes.endpoints[2]))
    nodes.pin()
    cluster.ask("members", "replace", "n3")
    cluster.wait_until("n3 has caught up", cluster.are_all_owners)


def measure_moves(options: argparse.Namespace) -> Figures:
    with servers.running(functools.partial(servers.start_rift, rift=options.rift, nodes=6, founders=5,
                                           more={"repair_rate": options.repair_rate})) as nodes:
        cluster = Cluster(nodes, options)
        cluster.write(options.move_keys, options.move_keys)
        command = [options.load, "steady", ",".join(nodes.endpoints[:5]), KEYSPACE, str(options.rate)]
        nodes.pin()
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as load:
            def begin_phase(name: str) -> None:
                print(name, file=load.stdin, flush=True)
            time.sleep(options.seconds / 10)  # the warm-up
            begin_phase("before")
            time.sleep(options.seconds / 2)
            change_members(cluster, nodes.endpoints[5], begin_phase)
            out = load.communicate()[0]
        if load.returncode != 0:
            raise Failed("the load has failed")
    found: Figures = json.loads(out)
    before, during = found["phases"]["before"], found["during"]
    found["p99_ratio"] = during["p99_ms"] / found["calm_p99_ms"]
    # Only a put that was on its way to n3 when it died may be left without an answer.
    unknown = sum(found["phases"][name]["unknown"] for name in PHASES[:-1])
    refused = before["refused"] + during["refused"]
    found["holds"] = found["p99_ratio"] <= P99_RATIO_MAX and refused + unknown + found["lost"] + found["stale"] == 0
    for name in PHASES:
        print("moves  {:<15} p99 {p99_ms:6.2f} ms of {operations} operations, {refused} refused, {unknown} unknown"
              .format(name, **found["phases"][name]))
    print(f"moves  p99 {during['p99_ms']:.2f} ms during the changes, {found['p99_ratio']:.2f} times the usual "
          f"{found['calm_p99_ms']:.2f} ms; {found['lost']} lost, {found['stale']} stale", *found["complaints"], sep="\n       ")
    return found


def tcp_bytes(pid: int) -> int:
    """The payload that the open connections of a process have sent and received."""
    sockets = [line for line in run("ss", "-tinpHO", "state", "established").splitlines() if f"pid={pid}," in line]
    return sum(int(count) for line in sockets for count in re.findall(r"bytes_(?:sent|received):(\d+)", line))


def idle_cost(cluster: Cluster, seconds: float) -> Figures:
    """The mean of the nodes. The first half of the time is for compactions and first comparisons to end."""
    nodes = cluster.nodes

    def used() -> tuple[float, int, int]:
        cpu = sum(sum(nodes.thread_nanoseconds(index).values()) for index in range(len(nodes.processes)))
        return time.monotonic(), cpu, sum(tcp_bytes(process.pid) for process in nodes.processes)

    def comparisons() -> int:
        return sum(int(replica["counters"].get("comparisons", 0)) for replica in cluster.replicas())

    compared = comparisons()
    time.sleep(seconds / 2)
    first = used()
    time.sleep(seconds)
    took, cpu, sent = (after - before for before, after in zip(first, used()))
    return {"percent_of_a_core": cpu / 1e7 / took / len(nodes.processes), "bytes_per_s": sent / took / len(nodes.processes),
            "comparisons": comparisons() - compared}


def measure_idle(options: argparse.Namespace) -> Figures:
    found: Figures = {}
    with servers.running(functools.partial(servers.start_rift, rift=options.rift)) as nodes:
        cluster = Cluster(nodes, options)
        cluster.write(options.idle_keys, options.idle_keys)
        # Both begin with a start, so that they differ in nothing else.
        runs: dict[str, list[str]] = {"usual": [], "hourly": ["--set=node.compare_every=1h"]}
        for name, flags in runs.items():
            for index in range(len(nodes.processes)):
                nodes.stop(index)
            for index in range(len(nodes.processes)):
                nodes.resume(index, *flags)
            nodes.await_ports()
            cluster.wait_until("the nodes have started", cluster.are_all_owners)
            found[name] = idle_cost(cluster, options.seconds)
            print("idle   {:<7} {percent_of_a_core:.2f} % of a core, {bytes_per_s:.0f} B/s, {comparisons} comparisons in all"
                  .format(name, **found[name]))
    found.update({name: found["usual"][name] - found["hourly"][name] for name in ("percent_of_a_core", "bytes_per_s")})
    found["holds"] = (found["usual"]["comparisons"] > 0 and found["percent_of_a_core"] < IDLE_PERCENT_MAX
                      and found["bytes_per_s"] < IDLE_BYTES_PER_S_MAX)
    print("idle   comparing {} keys costs a node {percent_of_a_core:.2f} % of a core and {bytes_per_s:.0f} B/s"
          .format(options.idle_keys, **found))
    return found


def measure_size(options: argparse.Namespace) -> Figures:
    quick = {"purge_after": options.purge_after, "compare_every": "1s"}
    with servers.running(functools.partial(servers.start_rift, rift=options.rift, more=quick)) as nodes:
        cluster = Cluster(nodes, options)
        found = cluster.write(options.size_keys, options.writes, delete_percent=50)
        cluster.wait_until("the tombstones are gone", lambda: cluster.ask("tombstones")["keyspaces"][0]["tombstones"] == "0")
        nodes.stop(0)
        store = nodes.folder / "n1/store"
        found["folder_bytes"] = sum(file.stat().st_size for file in store.rglob("*") if file.is_file())
        found["tables"] = json.loads(run(options.load, "tables", store))
    for name in ("record_bytes", "file_bytes"):
        found[name] = sum(found["tables"][table][name] for table in AP_TABLES)
    found["ratio"] = found["record_bytes"] / found["living_bytes"]
    found["holds"] = found["ratio"] <= SIZE_RATIO_MAX
    print("size   {living_keys} living keys of {living_bytes} B; on n1 the records have {record_bytes} B, "
          "{ratio:.2f} times that; table files {file_bytes} B, folder {folder_bytes} B".format(**found))
    return found


PARTS = {"moves": measure_moves, "idle": measure_idle, "size": measure_size}


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_repair", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=list(PARTS), help="this part; may be repeated")
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    for flag, default, about in (("--rate", 500, "moves: operations a second"),
                                 ("--move-keys", 30_000, "moves: keys that are there before"),
                                 ("--idle-keys", 1_000_000, "idle: keys"),
                                 ("--size-keys", 10_000, "size: keys"),
                                 ("--writes", 10_000_000, "size: puts and deletes, half of each"),
                                 ("--value-size", 100, "bytes of a value"),
                                 ("--seconds", 60, "of each idle measurement; the calm time of moves is half of it")):
        parser.add_argument(flag, type=positive, default=default, help=f"{about}; default: {default}")
    parser.add_argument("--repair-rate", default="16MiB", help="moves: node.repair_rate; default: 16MiB")
    parser.add_argument("--purge-after", default="5s", help="size: node.purge_after; default: 5s")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    options.rift = (options.rift or programs.built("rift")).resolve()
    options.load = programs.repair_load(options.rift)
    result: Figures = {name: measure(options) for name, measure in PARTS.items() if name in (options.only or PARTS)}
    if options.output:
        options.output.parent.mkdir(parents=True, exist_ok=True)
        options.output.write_text(json.dumps({"schema": "rift.bench_repair/1", **result}, indent=1) + "\n")
    missed = [name for name, found in result.items() if not found["holds"]]
    print(f"missed a limit: {', '.join(missed)}" if missed else "all limits hold")
    return 1 if missed else 0


if __name__ == "__main__":
    programs.exit_with(main)
