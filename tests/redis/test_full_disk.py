"""Workers can drain the collections that have filled the disk."""
from __future__ import annotations

from typing import Iterator

import pytest

from clusters import cluster_up
from conftest import Cluster, wait_until
from resp import Connection

SHRINKING = ["LPOP l", "RPOP l 2", "BLPOP l 1", "LREM l 0 m5", "LTRIM l 0 1", "HDEL h m1", "SREM s m1", "SPOP s",
             "ZREM z m1", "ZPOPMIN z", "ZREMRANGEBYRANK z 0 3", "XDEL x 3-0", "XTRIM x MAXLEN 2"]
GROWING = ["RPUSH l new", "HSET h new v", "SADD s new", "ZADD z 1 new", "XADD x * f v"]


@pytest.fixture
def alone() -> Iterator[Cluster]:
    with cluster_up("--nodes 1 --faults") as started:
        one = Cluster(started)
        one.create("cp", "cp", 0)
        yield one


def fill(client: Connection, size: int) -> None:
    members = [f"m{i}" for i in range(size)]
    client.must("RPUSH", f"l{size}", *members)
    client.must("SADD", f"s{size}", *members)
    client.must("HSET", f"h{size}", *(word for member in members for word in (member, "v")))
    client.must("ZADD", f"z{size}", *(word for member in members for word in ("1", member)))
    for i in range(1, 6):
        client.must("XADD", f"x{size}", f"{i}-0", "f", "v" * size)


def test_collections_shrink_on_a_full_disk(alone: Cluster) -> None:
    sizes = (20, 2000)  # packed into the value, and in pages
    with alone.connect("n1") as client:
        for size in sizes:
            fill(client, size)
        for first in range(0, 2000, 200):
            client.must("HSET", "wide", *(word for i in range(first, first + 200) for word in (str(i), "v" * 3500, f"{i}!", "0")))
        alone.rift("cluster disk n1 full")
        wait_until("puts are refused", lambda: client.ask("SET", "k", "v").is_error("REFUSED"))
        assert "too full" in client.ask("HDEL", "wide", *(f"{i}!" for i in range(2000))).value
        for size in sizes:
            for command in GROWING + SHRINKING:
                name, key, *rest = command.split()
                reply = client.ask(name, f"{key}{size}", *rest)
                assert reply.is_error("REFUSED") if command in GROWING else reply.value and not reply.is_error(), (command, reply)
        assert client.must("DEL", "wide") == 1
