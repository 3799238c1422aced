"""The servers' CPU time for Lua scripts, on RiftKV and on Redis.

RiftKV has three nodes and a cp keyspace with fsync; the client talks to its leader. Redis has a
primary and two replicas with `appendfsync always`. The time is that of all three processes. The
systems take turns, and a ratio is the median over the rounds.

  bullmq  BullMQ's addBulk: a pipeline with one script for each job
  bull    Bull's addBulk: a MULTI with one script for each job
  chain   one script reads keys, each of which names the next
  steps   a MULTI of scripts, each of which follows that chain by one key
  wide    one script reads keys that it knows beforehand, but has not declared
  drain   one script pops each name from a list, and deletes that key

Exit code 1: the aim is missed, or a run of this build or of Redis failed.
"""
from __future__ import annotations

import argparse
import contextlib
import json
import os
import re
import statistics
import subprocess
import time
from pathlib import Path
from typing import Callable, Dict, List

import programs
import redis_port
import servers
from loads import Figures
from programs import Failed, run, say

CLIENT = programs.TOP / "tests/redis/add_bulk.js"
#: A MULTI of 10,000 scripts would exceed the limits of the port.
CASES = [f"{load}@{size * times}" for load, size in
         {"bullmq": 1000, "bull": 100, "chain": 1000, "steps": 200, "wide": 1000, "drain": 1000}.items() for times in (1, 10)]
AIM_CASE, AIM = "bullmq@1000", 8.0  # at most so many times the CPU of Redis
#: KEYS[1] is the prefix of all keys, and ARGV[1] the size. The last reply of each load is the size.
FILL = "for i = 0, ARGV[1] - 1 do redis.call('set', KEYS[1] .. i, i + 1) redis.call('rpush', KEYS[1], i) end"
SCRIPTS = {
    "chain": "local at = 0 for i = 1, ARGV[1] do at = redis.call('get', KEYS[1] .. at) end return at",
    "steps": "local at = redis.call('get', KEYS[1] .. (redis.call('get', KEYS[1] .. 'at') or 0)) "
             "redis.call('set', KEYS[1] .. 'at', at) return at",
    "wide": "local n = 0 for i = 0, ARGV[1] - 1 do n = n + redis.call('exists', KEYS[1] .. i) end return n",
    "drain": "local n = 0 for i = 1, ARGV[1] do n = n + redis.call('del', KEYS[1] .. redis.call('lpop', KEYS[1])) end return n",
}

Rounds = List[Dict[str, Figures]]  # by system


class System:
    """Running servers, and a client with the job queues."""

    def __init__(self, port: redis_port.Port, stack: contextlib.ExitStack) -> None:
        self.port = port
        self.client = stack.enter_context(subprocess.Popen(["node", str(CLIENT), servers.port_of(port.address), str(port.db)],
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(self.client.kill)
        for library in ("bullmq", "bull"):
            self.add_bulk(library, f"warm-{library}", 20)

    def add_bulk(self, library: str, queue: str, size: int) -> None:
        assert self.client.stdout
        print(library, queue, size, file=self.client.stdin, flush=True)
        if (said := self.client.stdout.readline().strip()) != "ok":
            raise Failed(said or "the client has ended")

    def ask(self, lines: str, last_reply: object) -> None:
        said = run("redis-cli", "-p", servers.port_of(self.port.address), "-n", self.port.db, input=lines)
        if (last := said.strip().rpartition("\n")[2]) != str(last_reply):
            raise Failed(last)

    def cpu_ms(self) -> float:
        these = self.port.servers
        return sum(sum(these.thread_nanoseconds(index).values()) for index in range(len(these.processes))) / 1e6

    def timed(self, work: Callable[[], None]) -> Figures:
        settle = 0.05  # replicas apply a write after its reply
        time.sleep(settle)
        before, began = self.cpu_ms(), time.monotonic()
        work()
        taken = time.monotonic() - began
        time.sleep(settle)
        return {"cpu_ms": self.cpu_ms() - before, "wall_ms": 1000 * taken}

    def measure(self, case: str, number: int) -> Figures:
        load, size = case.split("@")
        name = f"{load}-{size}-{number}-"
        if load not in SCRIPTS:
            return self.timed(lambda: self.add_bulk(load, name, int(size)))
        self.ask(f'eval "{FILL}" 1 {name} {size}\n', "")
        call = f'eval "{SCRIPTS[load]}" 1 {name} {size}\n'
        return self.timed(lambda: self.ask(f"multi\n{call * int(size)}exec\n" if load == "steps" else call, size))


def start_rift(rift: Path, stack: contextlib.ExitStack) -> System:
    addresses = servers.free_addresses(3)
    each = [{"redis_listen": address} for address in addresses]
    nodes = stack.enter_context(servers.running(lambda these: servers.start_rift(these, rift, each=each)))
    given = argparse.Namespace(rift=rift, keys=1)
    return System(redis_port.create_keyspace(nodes, addresses, redis_port.Keyspace("cp", "fsync"), given), stack)


def measure(case: str, systems: dict[str, System], count: int) -> Rounds:
    """The earlier build leaves a case once it has failed, or has taken over two seconds."""
    names = list(systems)
    rounds: Rounds = [{} for _ in range(count)]
    for number, found in enumerate(rounds):
        for name in names[::-1 if number % 2 else 1]:
            try:
                found[name] = systems[name].measure(case, number)
            except Failed as failure:
                if name != "old":
                    raise Failed(f"{case} on {name}: {failure}") from failure
                say(f"  {case} fails on the earlier build: {failure}")
            if name == "old" and (name not in found or found[name]["wall_ms"] > 2000):
                names.remove(name)
    return rounds


def ratios_to(other: str, rounds: Rounds) -> list[float]:
    return [one["rift"]["cpu_ms"] / one[other]["cpu_ms"] for one in rounds if other in one]


def row_of(case: str, rounds: Rounds) -> str:
    def median(system: str, figure: str) -> str:
        return f"{statistics.median(one[system][figure] for one in rounds if system in one):>9.1f}"

    row = f"{case:<13}{median('rift', 'wall_ms')}{median('rift', 'cpu_ms')}"
    for other in ("redis", "old"):
        if each := ratios_to(other, rounds):
            row += median(other, "cpu_ms") + f"{statistics.median(each):>7.2f}x ({min(each):.2f}-{max(each):.2f})".ljust(23)
    return row.rstrip()


def measure_all(cases: list[str], options: argparse.Namespace) -> dict[str, Rounds]:
    with contextlib.ExitStack() as stack:
        theirs = stack.enter_context(servers.running(lambda these: servers.start_redis(these, programs.redis())))
        systems = {"redis": System(redis_port.Port(theirs, theirs.endpoints[0]), stack),
                   "rift": start_rift((options.rift or programs.built("rift")).resolve(), stack)}
        if options.against:
            systems["old"] = start_rift(options.against.resolve(), stack)
        print(f"{'ms':<13}{'wall':>9}{'CPU':>9}{'Redis':>9}" + f"{'earlier':>32}" * ("old" in systems))
        found = {}
        for case in cases:
            found[case] = measure(case, systems, options.rounds)
            print(row_of(case, found[case]), flush=True)
    return found


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_scripts", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--against", type=Path, metavar="OLD_RIFT",
                        help="also measure this earlier build; only once where it fails or takes over two seconds")
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 101), metavar="N", help="default: 3")
    parser.add_argument("--only", default="", metavar="REGEX", help="the cases to run, such as 'chain@1000$'")
    parser.add_argument("--no-thresholds", action="store_true", help="measure only: a missed aim does not fail the run")
    parser.add_argument("-o", dest="output", type=Path, help="write all figures as JSON")
    options = parser.parse_args()
    if not (cases := [case for case in CASES if re.search(options.only, case)]):
        raise Failed(f"no case matches '{options.only}'; the cases are {', '.join(CASES)}")
    if not (CLIENT.parent / "node_modules").exists():
        raise Failed("BullMQ is not installed; run scripts/setup --test")
    version = run(programs.redis(), "--version").split(" sha=")[0]
    found = measure_all(cases, options)
    passed = AIM_CASE not in found or statistics.median(ratios_to("redis", found[AIM_CASE])) <= AIM
    if AIM_CASE in found:
        print(f"{AIM_CASE}: aim {AIM}x of {version}   {'met' if passed else 'missed'}")
    if options.output:
        result = {"schema": "rift.bench_scripts/1", "passed": passed, "redis": version, "cores": os.cpu_count(), "cases": found}
        options.output.parent.mkdir(parents=True, exist_ok=True)
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0 if passed or options.no_thresholds else 1


if __name__ == "__main__":
    programs.exit_with(main)
