"""The Python SDK's stream of batches on real nodes: under faults, at their limits, and with TLS."""
from __future__ import annotations

import asyncio
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

import riftkv
from clusters import BUILD, PATIENCE, Cluster, eventually, run, running
from riftkv import Level, Retry, _pipe, _sender

FAULTS = [("cluster kill n1", "cluster restart n1"), ("cluster pause n1", "cluster resume n1"),
          ("net cut n1 / n2,n3", "net heal"), ("cluster restart n1", "net heal")]
WRITERS = 12


@pytest.fixture(autouse=True)
def batches(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The number of replies in each message of a stream."""
    def counted(pipe: Any, response: Any, size: int) -> None:
        sizes.append(len(response.ids))
        deliver(pipe, response, size)

    sizes, deliver = [], _pipe.Pipe._deliver
    monkeypatch.setattr(_pipe.Pipe, "_deliver", counted)
    monkeypatch.setattr(_sender, "BURST_TIME", PATIENCE)
    return sizes


def test_nothing_is_misreported(fresh: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, batches: list[int]) -> None:
    def write(writer: int) -> None:
        """Each key gets one increment, so its sum shows a repeated write too. Half of the writers never retry."""
        name, retry = "likes" if writer % 3 == 0 else "bank", Retry(writer % 2)
        keyspace = client.keyspace(name)
        for i in itertools.takewhile(lambda _: not stop.wait(0.005), itertools.count()):
            key = f"k:{writer}:{i}"
            try:
                keyspace.add(key, 1, retry=retry, level=Level.MAJORITY)
                told[name, key] = "done"
                served[writer] += 1
                if name == "bank":
                    keyspace.put(f"r:{i % 5}", key) if i % 2 else keyspace.get(f"r:{i % 5}")
            except riftkv.Failure as failure:
                told.setdefault((name, key), failure.outcome)

    def await_service() -> None:
        before = served[::2]
        eventually(lambda: all(now > then + 5 for now, then in zip(served[::2], before)), "each retrying writer is served")

    fresh.rift("keyspace create likes --mode ap --merge counter --partitions 1")
    told, served, stop = {}, [0] * WRITERS, threading.Event()
    with monkeypatch.context() as recording:
        recording.setenv("RIFT_HISTORY", str(tmp_path / "history.jsonl"))
        client, reader = riftkv.connect(fresh.addresses), riftkv.connect(fresh.addresses, deadline=PATIENCE)
    with client, ThreadPoolExecutor(WRITERS) as pool:
        writers = pool.map(write, range(WRITERS))
        try:
            for strike, mend in FAULTS:
                fresh.lead("bank", "n1")
                await_service()
                fresh.rift(strike)
                await_service()
                fresh.rift(mend)
        finally:
            stop.set()
        list(writers)
    with reader:
        for name in ("bank", "likes"):
            keys = [key for keyspace, key in told if keyspace == name]
            for first in range(0, len(keys), 100):
                for item in reader.keyspace(name).multi_get(keys[first:first + 100], level=Level.MAJORITY):
                    assert item.number in {"done": [1], "not_done": [0], "unknown": [0, 1]}[told[name, item.key.decode()]], item
    assert max(batches) > 1 and client.resends
    print({outcome: list(told.values()).count(outcome) for outcome in set(told.values())}, sum(batches), "replies by stream")
    run(BUILD / "rift", "check", tmp_path / "history.jsonl")


def test_each_request_of_a_secured_stream_has_its_own_fate(tmp_path: Path, batches: list[int]) -> None:
    async def codes(*calls: Any) -> list[str]:
        told = await asyncio.gather(*calls, return_exceptions=True)
        return [one.code if isinstance(one, Exception) else "ok" for one in told]

    def renew(client: Any) -> None:
        with (tmp_path / "authority/ca.crt").open("a") as file:
            file.write("\n")
        client._caller.nodes.credentials._read_at = 0

    async def main(token: str) -> None:
        async with await riftkv.aio.connect(cluster.addresses, tls=tmp_path / "authority", token=token,
                                            deadline=PATIENCE) as client:
            bank, other = client.keyspace("bank"), client.keyspace("other")
            await bank.put_all({str(i): "" for i in range(600)}, progress=lambda ended: ended == 100 and renew(client))
            assert client._caller.nodes._old_channels
            assert client._caller.sender._ways[cluster.addresses[0], True].pipe.channel not in client._caller.nodes._old_channels
            assert await codes(bank.put("a", ""), bank.put("", ""), bank.put("k" * 5000, ""), other.put("a", ""),
                               bank.put("a", bytes(2**20 + 1)), bank.put("large", bytes(2**20)), bank.put("b", "")) == [
                "ok", "invalid", "too_large", "denied", "too_large", "ok", "ok"]
            assert set(await codes(*(bank.get("a", retry=Retry(1)) for _ in range(1100)))) == {"ok"}
            assert set(await codes(*(bank.get("large") for _ in range(30)))) == {"ok"}
            cluster.rift("auth rm ann")
            await asyncio.to_thread(eventually, lambda: ann.attempt("get --ks bank a").returncode, "the token is revoked")
            for _ in range(2):  # on the open stream, and then without one
                assert set(await codes(*(bank.put("a", "") for _ in range(20)))) == {"denied"}
                client._caller.sender._ways.clear()

    with running(tmp_path, 1, is_closed=True) as cluster:
        for name in ("bank", "other"):
            cluster.rift(f"keyspace create {name} --mode cp --partitions 1")
        ann = cluster.user("ann", "--write bank")
        asyncio.run(main(ann.variables["RIFT_TOKEN"]))
    assert batches
