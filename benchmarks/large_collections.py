"""What a Redis command costs in a large collection, divided by its cost in one of 100 elements.

One client sends one command at a time to the leader of three nodes, for random elements. The cost
is the servers' CPU time. Each LPUSH goes with an RPOP, so that the list keeps its size.
Exit code 1: a ratio exceeds 3.
"""
from __future__ import annotations

import argparse
import random
import statistics
import time
from functools import partial
from pathlib import Path
from typing import Iterable

import programs
import redis_port
import servers

SMALL = 100
RATIO_MAX = 3
FILLS = {"HSET hash": "{0:08} {1:08}", "RPUSH list": "{0:08}", "ZADD zset": "{0} {0:08}", "SADD set": "{0:08}"}
COMMANDS = ["HSET hash{0} {1:08} {2:08}", "LPUSH list{0} {1:08}\nRPOP list{0}", "ZADD zset{0} {2} {1:08}",
            "ZRANK zset{0} {1:08}", "SISMEMBER set{0} {1:08}"]


def send(port: redis_port.Port, lines: Iterable[str]) -> None:
    replies = programs.run("redis-cli", "-p", servers.port_of(port.address), "-n", port.db, input="\n".join(lines) + "\n")
    if not all(reply.isdigit() for reply in replies.split()):
        raise programs.Failed(next(line for line in replies.splitlines() if line and not line.isdigit()))


def fill(port: redis_port.Port, size: int) -> None:
    for command, element in FILLS.items():
        programs.say(f"  {command} with {size} elements")
        send(port, (f"{command}{size} " + " ".join(element.format(n, n) for n in range(first, min(first + 2000, size)))
                    for first in range(0, size, 2000)))


def cost_us(port: redis_port.Port, command: str, size: int, count: int) -> float:
    lines = [command.format(size, random.randrange(size), random.randrange(size)) for _ in range(count)]
    before = port.servers.cpu_seconds()
    send(port, lines)
    return 1e6 * (port.servers.cpu_seconds() - before) / count


def main() -> int:
    parser = argparse.ArgumentParser("scripts/bench_collections", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--elements", type=int, default=10**6, help="default: 1000000")
    parser.add_argument("--commands", type=int, default=1000, help="in each of three rounds; default: 1000")
    options = parser.parse_args()
    options.rift, options.keys = (options.rift or programs.built("rift")).resolve(), 1
    addresses, sizes, ratios = servers.free_addresses(3), (SMALL, options.elements), []
    with servers.running(partial(servers.start_rift, rift=options.rift, each=[{"redis_listen": a} for a in addresses])) as nodes:
        port = redis_port.create_keyspace(nodes, addresses, redis_port.Keyspace("cp", "fsync"), options)
        for size in sizes:
            fill(port, size)
        nodes.await_compactions()
        print(f"{'CPU us':<10}{SMALL:>9}{options.elements:>10}{'ratio':>7}")
        for command in COMMANDS:
            rounds = [[cost_us(port, command, size, options.commands) for size in sizes] for _ in range(3)]
            small, large = (statistics.median(costs) for costs in zip(*rounds))
            ratios.append(large / small)
            print(f"{command.split()[0]:<10}{small:>9.0f}{large:>10.0f}{ratios[-1]:>7.2f}", flush=True)
        began = time.monotonic()
        send(port, [f"DEL zset{options.elements}"])
        print(f"DEL of the large sorted set: {1000 * (time.monotonic() - began):.0f} ms; {nodes.memory_mb():.0f} MB per node")
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    programs.exit_with(main)
