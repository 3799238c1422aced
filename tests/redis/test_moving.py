"""The guide's commands for moving data, from a real Redis."""
from __future__ import annotations

import os
import subprocess
from pathlib import Path
from typing import Any, Iterator

import pytest

from conftest import Cluster, guide_block, real_redis
from resp import PATIENCE, Connection, Words

DB = 15
BINARY = "".join(map(chr, range(256)))
READS: dict[str, Words] = {"string": ["GET"], "list": ["LRANGE", 0, -1], "set": ["SMEMBERS"], "hash": ["HGETALL"],
                           "zset": ["ZRANGE", 0, -1, "WITHSCORES"], "stream": ["XRANGE", "-", "+"]}


@pytest.fixture(scope="module")
def new(cluster: Cluster) -> Iterator[Connection]:
    cluster.create("moved", "cp", DB)
    with Connection(cluster.ports["n2"], DB) as client:
        yield client


@pytest.fixture
def old(tmp_path: Path) -> Iterator[Connection]:
    with real_redis(tmp_path) as port, Connection(port, DB) as client:
        yield client


def move(old: Connection, new: Connection) -> subprocess.CompletedProcess[str]:
    new.must("FLUSHDB")
    source, target = (f"redis://127.0.0.1:{client.socket.getpeername()[1]}" for client in (old, new))
    return subprocess.run(["sh", "-c", guide_block("Move data from Redis")], env={**os.environ, "FROM": source, "TO": target},
                          capture_output=True, text=True, timeout=PATIENCE)


def content(client: Connection, key: str) -> Any:
    kind = client.must("TYPE", key)
    value = client.must(READS[kind][0], key, *READS[kind][1:])
    return kind, set(value) if kind == "set" else dict(zip(value[::2], value[1::2])) if kind == "hash" else value


def test_every_type_arrives_with_its_expiry(old: Connection, new: Connection) -> None:
    pairs = [word for number in range(300) for word in (str(number / 4), f"{number}{BINARY[:40]}")]
    old.must("MSET", BINARY, BINARY, "marked", "\xffRIFTh", "blank", "", "number", 7)
    for command in "RPUSH", "SADD", "HSET", "ZADD":
        old.must(command, command, *pairs)
    for number in range(1, 101):
        old.must("XADD", "stream", f"7-{number}", "field", BINARY)
    old.must("XDEL", "stream", "7-3", "7-100")
    old.must("XADD", "emptied", "MAXLEN", 0, "7-5", "field", "value")
    for key in BINARY, "HSET", "stream":
        old.must("EXPIRE", key, 9000)

    done = move(old, new)
    assert done.returncode == 0 and "errors: 0" in done.stdout.splitlines()[-1], done
    assert new.must("DBSIZE") == old.must("DBSIZE")
    for key in old.must("KEYS", "*"):
        assert content(new, key) == content(old, key)
        assert abs(new.must("EXPIRETIME", key) - old.must("EXPIRETIME", key)) < PATIENCE
    assert [new.must("XADD", key, "7-*", "a", "b") for key in ("stream", "emptied")] == ["7-101", "7-6"]


def test_what_cannot_move_is_reported_and_the_rest_arrives(old: Connection, new: Connection) -> None:
    old.must("CONFIG", "SET", "appendonly", "yes")
    for name, size in ("fits", 16_000), ("too large", 17_000):
        old.must("SET", f"string {name}", "x" * 64 * size)
        old.must("RPUSH", f"list {name}", *["x" * size] * 64)
    old.must("ZADD", "zset fits", *(word for number in range(128) for word in ("1", str(number).ljust(8000))))
    old.must("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")
    done = move(old, new)
    assert done.returncode == 1 and "errors: 3," in done.stdout, done
    assert sorted(new.must("KEYS", "*")) == ["list fits", "stream", "string fits", "zset fits"]
