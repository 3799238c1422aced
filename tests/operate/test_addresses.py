"""A node serves neighbouring IP addresses on different threads. They share rates and streams, but not a flood."""

from __future__ import annotations

import asyncio
import contextlib
import time
from pathlib import Path
from typing import Any

from clusters import PATIENCE, Cluster, eventually, running
from flood import DATA, GOAWAY, HEADERS, LARGEST, RST_STREAM, Http2, sent
from riftkv.v1 import kv_pb2

ADDRESSES = [f"127.0.0.{number}" for number in range(1, 5)]
ARRIVING_BYTES_MAX = 256 * 2**20  # of one thread
STREAMS_MAX = 4096  # of the node


async def connect(cluster: Cluster, source: str) -> Http2:
    return Http2(*await asyncio.open_connection("127.0.0.1", cluster.nodes[0].port("listen"), local_addr=(source, 0)))


async def next_reply(http: Http2) -> kv_pb2.Reply:
    while await asyncio.wait_for(http.receive(), PATIENCE) != DATA:
        pass
    return kv_pb2.ExecuteResponse.FromString(http.payload[5:]).reply


async def next_change(http: Http2) -> kv_pb2.Reply:
    """A watch also reports its progress while its key does not change."""
    while not (reply := await next_reply(http)).results.events:
        assert reply.code == "ok"
    return reply


def on_bank(key: str, **verb: Any) -> bytes:
    return kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="bank", key=key.encode(), **verb)).SerializeToString()


async def get(http: Http2, key: str, token: str = "") -> kv_pb2.Reply:
    await http.call(on_bank(key, get={}), token)
    return await next_reply(http)


def test_each_address_gets_its_own_answers(tmp_path: Path) -> None:
    async def read_own_key(source: str) -> None:
        http = await connect(cluster, source)
        for _ in range(20):
            assert (await get(http, source)).value == source.encode()

    async def all_at_once() -> None:
        await asyncio.gather(*map(read_own_key, ADDRESSES))

    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        for source in ADDRESSES:
            cluster.rift(f"put --ks bank {source} {source}")
        asyncio.run(all_at_once())


def test_each_address_gets_the_changes_of_its_own_watch(tmp_path: Path) -> None:
    async def story() -> None:
        watchers = {source: await connect(cluster, source) for source in ADDRESSES}
        for source, http in watchers.items():
            await http.call(on_bank(source, watch={}), method="Watch")
            assert (await next_reply(http)).code == "ok"
        for source, http in watchers.items():
            cluster.rift(f"put --ks bank {source} for-{source}")
            assert f"for-{source}" in str(await asyncio.wait_for(next_change(http), PATIENCE))

    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        asyncio.run(story())


def test_the_limit_of_streams_counts_all_addresses(tmp_path: Path) -> None:
    async def story() -> None:
        watchers = [await connect(cluster, source) for source in ADDRESSES]
        for http in watchers * (STREAMS_MAX // len(watchers)):
            await http.call(on_bank("k", watch={}), method="Watch")
            assert (await next_reply(http)).code == "ok"
        assert cluster.counter("refused_streams") == 0
        await watchers[0].call(on_bank("k", watch={}), method="Watch")
        while await asyncio.wait_for(watchers[0].receive(), PATIENCE) != HEADERS:
            pass
        # The first loop can mistake a progress report for the reply to its call.
        # So the node may still be opening earlier streams.
        assert eventually(lambda: cluster.counter("refused_streams"), "a stream is refused") == 1

    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        asyncio.run(story())


def test_the_rate_of_a_user_counts_all_its_addresses(tmp_path: Path) -> None:
    rate = 2

    async def admitted(source: str) -> int:
        http = await connect(cluster, source)
        return [(await get(http, "k", token)).code != "overloaded" for _ in range(rate)].count(True)

    with running(tmp_path, 1, client_rate=str(rate)) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        token = cluster.user("reader", "--read bank").variables["RIFT_TOKEN"]
        begun = time.monotonic()
        count = sum(asyncio.run(admitted(source)) for source in ADDRESSES)
        assert rate <= count <= rate * (1 + time.monotonic() - begun)


def test_unfinished_messages_of_one_address_end_no_connection_of_another(tmp_path: Path) -> None:
    async def send_unfinished() -> None:
        http = await connect(cluster, ADDRESSES[1])
        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.TimeoutError):
            await http.call(bytes(LARGEST), withheld=1)
        flooders.append(http)

    async def has_lost_its_call(http: Http2) -> bool:
        try:
            while await asyncio.wait_for(http.receive(), 0.1) not in (HEADERS, RST_STREAM, GOAWAY):
                pass
        except asyncio.TimeoutError:
            return False
        except (OSError, asyncio.IncompleteReadError):
            pass
        return True

    async def story() -> None:
        other = await connect(cluster, ADDRESSES[0])
        goal = sent["bytes of messages"] + 2 * ARRIVING_BYTES_MAX
        while sent["bytes of messages"] < goal:
            assert (await get(other, "k")).value == b"v"
            await asyncio.gather(*(send_unfinished() for _ in range(8)))
        assert (await get(other, "k")).value == b"v"
        assert any(await asyncio.gather(*map(has_lost_its_call, flooders))), "the memory was not used up"

    flooders: list[Http2] = []  # keeps their connections open
    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        asyncio.run(asyncio.wait_for(story(), 4 * PATIENCE))
