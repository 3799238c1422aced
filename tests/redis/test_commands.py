"""Every command beside a real Redis 7.0. The results are the table of docs/guides/redis.md.

RIFT_REWRITE_GOLDEN=1 writes that table again. RIFT_REDIS_SEEDS=N runs N random mixes of 500 commands.
"""
from __future__ import annotations

import itertools
import os
import random
import time
from collections import defaultdict
from typing import Iterator

import pytest

from conftest import HERE, Cluster, check_manual, real_redis
from differential import Findings, Step, compare, read_cases
from random_mix import STRUCT_CALLS, random_steps, struct_step
from resp import Connection

#: Keyspaces that no other test uses. Each holds the same data as that database of Redis.
MIRRORS = {"cp": 10, "lww": 11, "counter": 12, "set": 13, "siblings": 14}
CASES = list(read_cases((HERE / "cases.txt").read_text().replace("$SOON", str(int(time.time()) + 100_000))))
HEADING = "## Commands\n"
PREFACE = """
A test sends each command to RiftKV and to Redis 7.0, compares the replies, and writes this table.
*no*: the command is refused with `UNSUPPORTED`. *partly*: some of its forms are refused. Reading a
data type that the keyspace does not support returns an empty result or `WRONGTYPE`. Unlisted
commands fail as unknown commands.

"""


class Pair:
    """RiftKV and Redis."""

    def __init__(self, rift_port: int, redis_port: int) -> None:
        self.ports = rift_port, redis_port
        self._runs = itertools.count()

    def run(self, steps: list[Step], db: int, protocol: int, findings: Findings) -> None:
        """On new connections, and with keys that no earlier run has used."""
        prefix = f"{next(self._runs)}:"
        steps = [step._replace(words=[word.replace("@", prefix) for word in step.words]) for step in steps]
        with Connection(self.ports[0], db, protocol) as rift, Connection(self.ports[1], db, protocol) as redis:
            compare(steps, rift, redis, findings)

    def command_names(self) -> list[str]:
        with Connection(self.ports[0]) as rift:
            return sorted(name.upper() for name in rift.must("COMMAND", "LIST"))


@pytest.fixture(scope="module")
def pair(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pair]:
    for policy, db in MIRRORS.items():
        cluster.create(f"mirror-{policy}", policy, db)
    with real_redis(tmp_path_factory.mktemp("redis")) as port:
        yield Pair(cluster.ports["n2"], port)


@pytest.fixture(scope="module")
def findings(pair: Pair) -> dict[str, Findings]:
    found = {policy: Findings() for policy in MIRRORS}
    for policy, protocol, case in itertools.product(MIRRORS, (2, 3), CASES):
        pair.run(case, MIRRORS[policy], protocol, found[policy])
    return found


def check(found: Findings, policy: str) -> None:
    if found.mismatches:
        pytest.fail("\n".join(found.mismatches[:40]))
    assert policy != "cp" or not found.refused


@pytest.mark.parametrize("policy", MIRRORS)
def test_the_cases_are_equal_or_refused(findings: dict[str, Findings], policy: str) -> None:
    check(findings[policy], policy)


@pytest.mark.parametrize("policy", MIRRORS)
def test_a_random_mix_is_equal_or_refused(pair: Pair, policy: str) -> None:
    found = Findings()
    for seed in range(int(os.environ.get("RIFT_REDIS_SEEDS", 8))):
        pair.run(random_steps(seed, 500, policy == "cp"), MIRRORS[policy], 2 + seed % 2, found)
    check(found, policy)


def test_a_random_mix_is_equal_across_cp_partitions(cluster: Cluster, pair: Pair) -> None:
    cluster.create("mirror-wide", "cp", 15, "--partitions 3")
    found = Findings()
    for seed in range(int(os.environ.get("RIFT_REDIS_SEEDS", 8)) // 2):
        pair.run([step for step in random_steps(seed, 500, True) if step.name != "EVAL"], 15, 2 + seed % 2, found)
    cluster.rift("keyspace drop mirror-wide --yes")  # other tests use its database number
    check(found, "cp")


def test_struct_is_equal_for_random_formats(pair: Pair) -> None:
    found = Findings()
    for seed in range(int(os.environ.get("RIFT_REDIS_SEEDS", 8))):
        rng = random.Random(seed)
        pair.run([Step(["script", "load", STRUCT_CALLS]), *(struct_step(rng) for _ in range(100))], MIRRORS["cp"], 2, found)
    check(found, "cp")


@pytest.mark.usefixtures("findings")
@pytest.mark.parametrize("policy", MIRRORS)
def test_a_whole_scan_finds_the_same_keys(pair: Pair, policy: str) -> None:
    def scan(port: int, *options: str) -> set[str]:
        with Connection(port, MIRRORS[policy]) as client:
            cursor, keys = client.must("SCAN", 0, *options)
            while cursor != "0":
                cursor, more = client.must("SCAN", cursor, *options)
                keys += more
        return set(keys)

    for options in (), ("COUNT", "7", "MATCH", "*:[ab]"), ("TYPE", "set"), ("TYPE", "string"):
        assert scan(pair.ports[0], *options) == scan(pair.ports[1], *options), options


def test_each_command_has_the_arity_and_keys_of_redis(pair: Pair) -> None:
    with Connection(pair.ports[0]) as rift, Connection(pair.ports[1]) as redis:
        for name in set(pair.command_names()) - {"RIFT.LEVEL"}:
            (ours,), (theirs,) = rift.must("COMMAND", "INFO", name), redis.must("COMMAND", "INFO", name)
            if name in ("ZRANK", "ZREVRANK"):  # after 7.0, Redis added the option WITHSCORE
                theirs[1] = abs(theirs[1])
            assert ours[:2] + ours[3:6] == theirs[:2] + theirs[3:6]
            if theirs[1] not in (1, -1):
                assert rift.ask(name) == redis.ask(name)


@pytest.mark.parametrize("protocol", [2, 3])
def test_subscribers_get_the_same_messages(pair: Pair, protocol: int) -> None:
    def heard(port: int) -> list[object]:
        with Connection(port, protocol=protocol) as subscriber, Connection(port) as publisher:
            subscriber.must("SUBSCRIBE", "same.a")
            subscriber.must("PSUBSCRIBE", "same.[ab]")
            receivers = [publisher.must("PUBLISH", f"same.{letter}", "\0\r\n") for letter in "acb"]
            return [receivers, *(subscriber.read() for _ in range(3))]
    assert heard(pair.ports[0]) == heard(pair.ports[1])


def test_the_manual_has_the_table_of_the_results(pair: Pair, findings: dict[str, Findings]) -> None:
    rows = defaultdict(list)
    for name in pair.command_names():
        rows[tuple(findings[policy].verdict(name) for policy in MIRRORS)].append(f"`{name}`")
    lines = [["commands", "cp", *(f"ap `{policy}`" for policy in list(MIRRORS)[1:])], ["---"] * (1 + len(MIRRORS))]
    lines += [[" ".join(rows[verdicts]), *verdicts] for verdicts in sorted(rows, reverse=True)]
    check_manual(HEADING, PREFACE + "".join(f"| {' | '.join(line)} |\n" for line in lines))
