"""A small node with 1,000 clients on each port that never read. `pytest -s` prints the figures."""

from __future__ import annotations

import contextlib
import resource
import select
import socket
import struct
import urllib.request
from pathlib import Path
from typing import Callable

import pytest
from clusters import PATIENCE, eventually, running
from flood import ACK, DATA, END_HEADERS, END_STREAM, HEADERS, INITIAL_WINDOW_SIZE, SETTINGS, WINDOW_UPDATE
from riftkv.v1 import kv_pb2

CLIENTS = 1000
MEMORY_MIB_MAX = 1024  # docs/reference/limits.md
ADDRESS_SPACE = 2_500_000 * 1024  # ulimit -v 2500000
LARGE = b"x" * 500_000
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def redis_request(number: int) -> bytes:
    return [b"GET large\r\n" * 8, b"SELECT 1\r\n" + b"MGET large\r\n" * 2, b"SUBSCRIBE news\r\n"][number % 3]


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def grpc_request(number: int) -> bytes:
    """A gRPC library would read its socket. Some calls stall on their window, most on TCP."""
    get = kv_pb2.Operation(keyspace="bank", key=b"large", get={})
    method, message = [
        (b"Execute", kv_pb2.ExecuteRequest(operation=get).SerializeToString()),
        (b"Pipe", kv_pb2.PipeRequest(ids=[1, 2, 3], operations=[get] * 3).SerializeToString()),
        (b"Watch", kv_pb2.ExecuteRequest(operation={"keyspace": "bank", "key": b"large", "watch": {}}).SerializeToString()),
    ][number % 3]
    headers = {
        b":method": b"POST",
        b":scheme": b"http",
        b":path": b"/riftkv.v1.KvService/" + method,
        b":authority": b"riftkv",
        b"content-type": b"application/grpc",
        b"te": b"trailers",
    }
    block = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in headers.items())
    window = 100 if number % 4 == 0 else 1 << 24
    return (
        PREFACE
        + frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, window))
        + frame(SETTINGS, ACK, 0, b"")
        + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", window))
        + frame(HEADERS, END_HEADERS, 1, block)
        + frame(DATA, END_STREAM, 1, struct.pack(">BI", 0, len(message)) + message)
    )


REQUESTS: dict[str, Callable[[int], bytes]] = {
    "listen": grpc_request,
    "redis_listen": redis_request,
    "http": lambda _: b"GET /metrics HTTP/1.1\r\n\r\n",
}


def stalled_client(port: int, request: bytes) -> socket.socket:
    """Its buffer and segments are small, or the kernel would take megabytes off the node."""
    client = socket.socket()
    client.settimeout(PATIENCE)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1000)
    client.connect(("127.0.0.1", port))
    client.sendall(request)
    return client


def is_open(client: socket.socket) -> bool:
    ends = select.poll()
    ends.register(client, select.POLLRDHUP)
    return not ends.poll(0)


def test_clients_that_never_read_cost_bounded_memory_and_others_go_on(tmp_path: Path) -> None:
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if files_max < 4 * CLIENTS:
        pytest.skip("the limit on open files is too low")
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with running(tmp_path, 1, memory="64MiB", shards="2", redis_listen="127.0.0.1:0") as cluster, contextlib.ExitStack() as stack:
        node = cluster.nodes[0]
        assert node.process
        status = Path(f"/proc/{node.process.pid}/status")
        resource.prlimit(node.process.pid, resource.RLIMIT_AS, (ADDRESS_SPACE, ADDRESS_SPACE))
        cluster.rift("keyspace create bank --mode cp --redis-db 0")
        cluster.rift("keyspace create carts --mode ap --redis-db 1")
        other = stack.enter_context(socket.create_connection(("127.0.0.1", node.port("redis_listen")), PATIENCE))
        replies = stack.enter_context(other.makefile("rb"))

        def ask(*words: bytes) -> bytes:
            other.sendall(command(*words))
            line = replies.readline()
            return replies.read(int(line[1:]) + 2)[:-2] if line.startswith(b"$") else line[:-2]

        def mib(field: str) -> int:
            return int(status.read_text().partition(field + ":")[2].split()[0]) // 1024

        for db in b"1", b"0":
            assert (ask(b"SELECT", db), ask(b"SET", b"large", LARGE)) == (b"+OK", b"+OK")
        before = mib("VmRSS")
        with contextlib.ExitStack() as stalled:
            for port, request in REQUESTS.items():
                refused = cluster.counter("refused_slow_reader")
                idle = stalled.enter_context(stalled_client(node.port(), PREFACE + frame(SETTINGS, 0, 0, b"")))
                for number in range(CLIENTS):
                    stalled.enter_context(stalled_client(node.port(port), request(number)))
                if port != "http":  # it keeps only 32 connections
                    eventually(lambda: cluster.counter("refused_slow_reader") > refused, "the budget is full")
                eventually(lambda: ask(b"SET", b"large", LARGE) == b"+OK", "the watches get an event")
                assert all(ask(b"PUBLISH", b"news", LARGE).startswith(b":") for _ in range(10))
                eventually(lambda: ask(b"GET", b"large") == LARGE, "a Redis client gets a large reply")
                eventually(lambda: len(cluster.rift.attempt("get --ks bank large").stdout) > len(LARGE), "so does a gRPC client")
                assert is_open(idle), "the room came only when gRPC gave up on unanswered pings"
                print(f"{port}: peak {mib('VmHWM')} MiB, address space {mib('VmPeak')} MiB")
            with urllib.request.urlopen(f"http://{node.settings['http']}/metrics", timeout=PATIENCE) as metrics:
                assert b"refused_slow_reader" in metrics.read()
        assert mib("VmHWM") < MEMORY_MIB_MAX
        eventually(lambda: mib("VmRSS") < before + 128, "the memory returns to the system")
        print(f"{before} MiB before, {mib('VmRSS')} MiB after")
