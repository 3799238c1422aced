"""redis-py on a cp keyspace with several partitions."""
from __future__ import annotations

import random
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
import redis

from conftest import NODES, Cluster, wait_until
from resp import PATIENCE, Connection

WIDE = 30


@pytest.fixture(scope="module")
def clients(cluster: Cluster) -> list[Any]:
    cluster.create("wide", "cp", WIDE, "--partitions 4")
    return [redis.Redis("127.0.0.1", cluster.ports[node], WIDE, decode_responses=True, socket_timeout=PATIENCE)
            for node in NODES]


def test_transfers_between_hot_accounts_keep_the_total(clients: list[Any]) -> None:
    accounts = [f"account:{n}" for n in range(10)]
    assert clients[0].msetnx(dict.fromkeys(accounts, 100))

    def work(seed: int) -> list[list[str]]:
        client, rng = clients[seed % 3], random.Random(seed)
        pairs = [rng.sample(accounts, 2) for _ in range(10)]
        for source, target in pairs:
            def move(pipe: Any) -> None:
                paying, paid = map(int, pipe.mget(source, target))
                pipe.multi()
                pipe.mset({source: paying - 1, target: paid + 1})

            if seed % 2:
                client.transaction(move, source, target)
            else:
                client.pipeline().decr(source).incr(target).execute()
            assert sum(map(int, client.mget(accounts))) == 1000
        return pairs

    with ThreadPoolExecutor(6) as pool:
        sources, targets = zip(*(pair for pairs in pool.map(work, range(6)) for pair in pairs))
    assert clients[1].mget(accounts) == [str(100 - sources.count(name) + targets.count(name)) for name in accounts]


@pytest.mark.parametrize("count", [129, 1024, 1025])
def test_many_keys(clients: list[Any], count: int) -> None:
    values = {f"many:{n}": str(n) for n in range(count)}
    assert clients[0].mset(values)
    assert clients[1].pipeline().mget(list(values)).ttl("many:0").execute() == [list(values.values()), -1]
    assert clients[2].delete(*values) == count
    assert clients[0].transaction(lambda pipe: pipe.multi() or pipe.exists(*values), "many:0") == [0]


def test_large_values(clients: list[Any]) -> None:
    values = {f"large:{n}": str(n) * 200_000 for n in range(8)}
    with pytest.raises(redis.ResponseError, match="use smaller batches"):
        clients[0].mset(values)
    assert all(clients[0].setnx(key, value) for key, value in values.items())
    assert clients[1].mget(list(values)) == list(values.values())


@pytest.mark.parametrize("command", [("SET", "result", 1), ("GET", "result"), ("TTL", "result")])
def test_watch_outlasts_a_compaction(cluster: Cluster, clients: list[Any], command: tuple[Any, ...]) -> None:
    keys = [f"absent:{command[0]}:{n}" for n in range(8)]
    wide = next(it for it in cluster.rift.json("keyspace ls")["keyspaces"] if it["name"] == "wide")

    def compact(key: str) -> None:
        number = cluster.rift.json(f"inspect --ks wide {key}")["partition"].removeprefix("wide/")
        partition = wide["partitions"][int(number)]["id"]
        revision = cluster.rift.json(f"mget --ks wide {key}")["results"]["revision"]
        cluster.rift(f"compact --ks wide --partition {partition} --revision {revision}")
        assert cluster.rift.json(f"mget --ks wide {key}")["results"]["compacted"] == revision

    with clients[0].pipeline() as pipe:
        # The partitions have different revisions, and none may count for another.
        for _ in range(20):
            clients[1].incr(f"{{{keys[0]}}}:busy")
        compact(keys[0])
        pipe.watch(*keys)
        clients[1].incr(f"{{{keys[0]}}}:busy")
        pipe.multi()
        assert len(pipe.execute_command(*command).execute()) == 1
        for key in keys:
            pipe.watch(*keys)
            assert clients[1].set(key, 1) and clients[1].delete(key)
            compact(key)
            pipe.multi()
            with pytest.raises(redis.WatchError):
                pipe.execute_command(*command).execute()


def test_a_multi_wakes_clients_that_wait_in_each_partition(clients: list[Any]) -> None:
    queues = [f"queue:{n}" for n in range(6)]
    with pytest.raises(redis.ResponseError, match="a blocking command works within one"):
        clients[0].blpop(queues)
    with ThreadPoolExecutor(6) as pool:
        popped = pool.map(lambda n: clients[n % 3].blpop(queues[n]), range(6))
        assert clients[0].blpop("queue:empty", 0.1) is None
        pipe = clients[0].pipeline()
        for queue in queues:
            pipe.rpush(queue, "job")
        pipe.execute()
        assert list(popped) == [(queue, "job") for queue in queues]


def test_a_locked_key_fails_alone_and_names_the_cause(cluster: Cluster) -> None:
    db = WIDE + 1
    cluster.create("thin", "cp", db, "--partitions 3 --copies 1")
    owners = {key: NODES[cluster.rift.json(f"put --ks thin {key} 0")["receipt"]["served_by"] - 1] for key in "abcd"}
    home = owners["a"]
    key = next(key for key in owners if owners[key] != home)

    def cut_hits_a_commit() -> bool:
        with Connection(cluster.ports[home], db) as writer, Connection(cluster.ports[owners[key]], db) as locked, \
                Connection(cluster.ports[owners[key]], db) as free:
            writer.send([words for n in range(2000) for words in (["MULTI"], ["MSET", "a", n, key, n], ["EXEC"])])
            cluster.rift(f"net cut {home} / {','.join(set(NODES) - {home})}")
            try:
                locked.send([("SET", key, "late")])
                free.must("SET", f"{{{key}}}:free", 1)
                reply = locked.read()
                assert reply.value == "OK" or reply.is_error("REFUSED") and "waits for the decision of thin/" in reply.value
                return reply.is_error()
            finally:
                cluster.mend("net heal")

    wait_until("a key stays locked", cut_hits_a_commit)
    with Connection(cluster.ports[home], db) as reader:
        wait_until("the lock has ended", lambda: not reader.ask("GET", key).is_error())
        assert len(set(reader.must("MGET", "a", key))) == 1
