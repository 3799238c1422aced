"""Uses each kind of call on a healthy node, and then on a paused one. test_patched.py first patches the process."""
from __future__ import annotations

import asyncio
import contextlib
import json
import os
import threading
import time
from typing import Any, Callable, Iterator

import riftkv
from riftkv.testing import Cluster, local_cluster

DEADLINE = 0.3
LATE_MAX = 10.0  # on a busy machine
CLIENTS = 12  # more than gevent's pool has threads
PAIRS = {f"k{number}": "v" for number in range(100)}  # enough for a stream


def now() -> float:
    return time.clock_gettime(time.CLOCK_MONOTONIC)


@contextlib.contextmanager
def ends_in_time(fails: bool = True) -> Iterator[None]:
    began = now()
    try:
        yield
    except riftkv.Failure:
        assert fails
    else:
        assert not fails
    assert DEADLINE / 3 < now() - began < DEADLINE + LATE_MAX


def use_healthy(cluster: Cluster, bank: riftkv.Keyspace) -> None:
    watches = [cluster.client().keyspace("bank").watch("ann") for _ in range(CLIENTS)]
    bank.put("ann", "1")
    assert all(watch.next().events for watch in watches)
    with ends_in_time(fails=False):
        assert not watches[0].next(DEADLINE).events
    assert bank.put_all(PAIRS) == len(list(bank.scan("k", page_keys=60))) == len(PAIRS)
    threads = [threading.Thread(target=bank.add, args=("sum", 1)) for _ in range(CLIENTS)]
    for step in (threading.Thread.start, threading.Thread.join):
        for thread in threads:
            step(thread)
    assert bank.get("sum").number == CLIENTS
    with bank.lock("door"), ends_in_time():
        bank.lock("door", wait=DEADLINE)


def use_paused(cluster: Cluster, bank: riftkv.Keyspace) -> None:
    calls: list[Callable[[], Any]] = [
        lambda: bank.get("ann", deadline=DEADLINE), lambda: bank.put("ann", "2", deadline=DEADLINE),
        lambda: bank.put_all({key: "w" for key in list(PAIRS)[:20]}, deadline=DEADLINE),
        lambda: bank.watch("ann", deadline=DEADLINE), lambda: cluster.client(deadline=DEADLINE)]
    cluster.pause("n1")
    for call in calls:
        with ends_in_time():
            call()
    cluster.heal()


async def use_with_asyncio(cluster: Cluster) -> None:
    async with await riftkv.aio.connect(deadline=60) as client:
        bank = client.keyspace("bank")
        async with await bank.watch("bob") as watch, await bank.lock("gate"):
            with ends_in_time(fails=False):
                assert not (await watch.next(DEADLINE)).events
            with ends_in_time():
                await bank.lock("gate", wait=DEADLINE)
        await bank.put_all(PAIRS)
        cluster.pause("n1")
        for call in (bank.put_all({f"b{number}": "v" for number in range(20)}, deadline=DEADLINE),
                     bank.get("ann", deadline=DEADLINE), riftkv.aio.connect(deadline=DEADLINE)):
            with ends_in_time():
                await call
        cluster.heal()


def main(patched: Callable[[], contextlib.AbstractContextManager[Any]] = contextlib.nullcontext) -> None:
    """A client from before `patched` goes on inside it, and after it."""
    began = now()
    forks = []
    os.register_at_fork(before=lambda: forks.append(now()))
    with local_cluster(nodes=1) as cluster:
        bank = cluster.create_keyspace("bank")
        with patched():
            use_healthy(cluster, bank)
            use_paused(cluster, bank)
            asyncio.run(use_with_asyncio(cluster))
        for key in PAIRS:
            bank.get(key)
        cluster.assert_linearizable()
        assert all(began < json.loads(line)["time"] / 1e9 < now() for line in cluster.history.read_text().splitlines())
    assert not forks, "gRPC may not survive a fork"
