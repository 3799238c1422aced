"""Floods one closed node on loopback for a time, then prints what it has sent. For test_flood.py.

usage: flood.py CA_FILE SECONDS SOURCES PORT OTHER_PORT...
The flood comes from SOURCES addresses, 127.0.0.2 and up. The token of the 1,000 clients is in RIFT_TOKEN.
"""

from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import json
import logging
import os
import random
import resource
import ssl
import struct
import sys
from typing import AsyncIterator, Awaitable, Callable

from riftkv.v1 import kv_pb2

LARGEST = 6 * 2**20 - 16
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8  # RFC 9113
ACK = END_STREAM = 1
END_HEADERS = INITIAL_WINDOW_SIZE = 4
sent: collections.Counter[str] = collections.Counter()


class Http2:
    """Just enough of HTTP/2 to send gRPC messages, whole or in part, within the windows of the server."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.stream, self.initial_window = -1, 65535
        self.payload = b""  # of the last frame received
        self.credit: collections.Counter[int] = collections.Counter({0: 65535})
        writer.write(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0, 0, b"")

    def send(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.writer.write(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload)

    async def receive(self) -> int:
        head = await self.reader.readexactly(9)
        self.payload = payload = await self.reader.readexactly(int.from_bytes(head[:3], "big"))
        if head[3] == WINDOW_UPDATE:
            self.credit[int.from_bytes(head[5:], "big")] += int.from_bytes(payload, "big")
        if head[3] in (SETTINGS, PING) and not head[4] & ACK:
            self.send(head[3], ACK, 0, payload if head[3] == PING else b"")
        for setting, value in struct.iter_unpack(">HI", payload if head[3] == SETTINGS else b""):
            if setting == INITIAL_WINDOW_SIZE:
                self.initial_window = value
        return head[3]

    async def call(self, message: bytes, token: str = "", withheld: int = 0, method: str = "Execute") -> None:
        self.stream += 2
        headers = {
            ":method": "POST",
            ":scheme": "https",
            ":path": f"/riftkv.v1.KvService/{method}",
            ":authority": "riftkv",
            "content-type": "application/grpc",
            "te": "trailers",
            "authorization": f"Bearer {token}",
        }
        self.send(
            HEADERS,
            END_HEADERS,
            self.stream,
            b"".join(
                b"\0" + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
                for name, value in headers.items()
            ),
        )
        rest = memoryview(b"\0" + len(message).to_bytes(4, "big") + message[: len(message) - withheld])
        while rest:
            room = min(16384, len(rest), self.credit[0], self.initial_window + self.credit[self.stream])
            if room <= 0:
                await asyncio.wait_for(self.receive(), 1)
                continue
            self.send(DATA, END_STREAM if room == len(rest) and not withheld else 0, self.stream, bytes(rest[:room]))
            self.credit.subtract({0: room, self.stream: room})
            sent["bytes of messages"] += room
            rest = rest[room:]
            await self.writer.drain()


class Flood:
    def __init__(self, ca_file: str, source: str, ports: list[int]) -> None:
        self.source, self.ports = (source, 0), ports
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.tls.set_alpn_protocols(["h2"])
        self.put = kv_pb2.ExecuteRequest(operation={"keyspace": "junk", "key": b"k", "put": {"value": b"v"}}).SerializeToString()
        self.largest = kv_pb2.ExecuteRequest(
            operation={"keyspace": "junk", "key": b"k", "put": {"value": bytes(LARGEST - 64)}}
        ).SerializeToString()

    @contextlib.asynccontextmanager
    async def connection(self, has_tls: bool) -> AsyncIterator[tuple[asyncio.StreamReader, asyncio.StreamWriter]]:
        port = self.ports[0] if has_tls else random.choice(self.ports)
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", port, local_addr=self.source, ssl=self.tls if has_tls else None
        )
        try:
            yield reader, writer
        finally:
            writer.transport.abort()

    async def garbage(self) -> None:
        async with self.connection(has_tls=False) as (reader, writer):
            writer.write(random.randbytes(4096))
            sent["connections with garbage"] += 1
            await reader.read()

    async def half_open(self) -> None:
        async with self.connection(has_tls=False) as (reader, _):
            sent["half-open connections"] += 1
            await reader.read()

    async def slow(self) -> None:
        async with self.connection(has_tls=False) as (_, writer):
            sent["slow connections"] += 1
            # A long ClientHello begins.
            for byte in b"\x16\x03\x01\x3f\xff\x01\x00\x3f\xfb" + bytes(100):
                writer.write(bytes([byte]))
                await writer.drain()
                await asyncio.sleep(1)

    async def client(self) -> None:
        await asyncio.sleep(random.uniform(0, 10))
        async with self.connection(has_tls=True) as streams:
            http = Http2(*streams)
            sent["clients"] += 1
            while True:
                await http.call(self.put, os.environ["RIFT_TOKEN"])
                while await http.receive() != DATA:
                    pass
                sent["requests of clients"] += 1
                await asyncio.sleep(1)

    async def large(self, withheld: int) -> None:
        async with self.connection(has_tls=True) as streams:
            http = Http2(*streams)
            for _ in range(1000):
                with contextlib.suppress(asyncio.TimeoutError):
                    await http.call(self.largest, withheld=withheld)
                sent["unfinished messages" if withheld else "largest messages"] += 1
                await asyncio.sleep(0.2)


async def again_and_again(attack: Callable[[], Awaitable[None]]) -> None:
    while True:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError, asyncio.TimeoutError):
            await attack()
        await asyncio.sleep(0.1)


async def main(ca_file: str, seconds: str, sources: str, *ports: str) -> None:
    tasks = []
    for number in range(int(sources)):
        flood = Flood(ca_file, f"127.0.0.{2 + number}", [int(port) for port in ports])
        # Each address sends the large messages, and its share of the rest.
        attacks = {functools.partial(flood.large, 0): 1, functools.partial(flood.large, 1): 4}
        for attack, count in {flood.garbage: 10, flood.half_open: 500, flood.slow: 200, flood.client: 1000}.items():
            attacks[functools.partial(attack)] = count // int(sources)
        tasks += [asyncio.create_task(again_and_again(attack)) for attack, count in attacks.items() for _ in range(count)]
    ended, _ = await asyncio.wait(tasks, timeout=float(seconds), return_when=asyncio.FIRST_COMPLETED)
    for task in ended:
        task.result()
    print(json.dumps(sent), flush=True)
    os._exit(0)


if __name__ == "__main__":
    logging.getLogger("asyncio").setLevel(logging.ERROR)  # it warns of each write after the node has closed
    resource.setrlimit(resource.RLIMIT_NOFILE, (8192, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    asyncio.run(main(*sys.argv[1:]))
