"""The limits for one client: each refuses by name, is counted, and leaves the others alone."""

from __future__ import annotations

import contextlib
import socket
from pathlib import Path

import grpc
import pytest
from conftest import Cluster, eventually, running
from riftkv.v1 import kv_pb2

GET = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="bank", key=b"k", get={})).SerializeToString()


def execute(cluster: Cluster, request: bytes, metadata: list[tuple[str, str]], times: int = 1) -> list[kv_pb2.Reply]:
    with grpc.insecure_channel(cluster.nodes[0].address) as channel:
        calls = [channel.unary_unary("/riftkv.v1.KvService/Execute").future(request, metadata=metadata) for _ in range(times)]
        return [kv_pb2.ExecuteResponse.FromString(call.result()).reply for call in calls]


def test_each_user_has_its_own_rate(tmp_path: Path) -> None:
    with running(tmp_path, 1, client_rate="10") as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        greedy, modest = (
            [("authorization", "Bearer " + cluster.user(name, "--read bank").variables["RIFT_TOKEN"])]
            for name in ("greedy", "modest")
        )
        refused = [reply for reply in execute(cluster, GET, greedy, 500) if reply.code != "ok"]
        assert 250 < len(refused) <= 490
        assert {(reply.code, reply.why) for reply in refused} == {
            ("overloaded", "more than 10 requests a second from greedy (node.client_rate)")
        }
        assert [reply.code for reply in execute(cluster, GET, modest, 10)] == ["ok"] * 10
        assert cluster.counter("refused_client_rate") == len(refused)
        assert "node.client_rate" in cluster.rift("doctor")


@pytest.mark.parametrize("port, greeting", [("listen", b""), ("redis_listen", b"PING\r\n")])
def test_one_address_cannot_take_all_connections(tmp_path: Path, port: str, greeting: bytes) -> None:
    with running(tmp_path, 1, client_connections="20", redis_listen="127.0.0.1:0") as cluster:
        opened: list[socket.socket] = []

        def is_served(source: str) -> bool:
            with contextlib.suppress(ConnectionError):
                opened.append(socket.create_connection(("127.0.0.1", cluster.nodes[0].port(port)), 10, (source, 0)))
                opened[-1].sendall(greeting)
                return opened[-1].recv(100)[:4] not in (b"", b"-ERR")
            return False

        assert [is_served("127.0.0.2") for _ in range(25)] == [True] * 20 + [False] * 5
        assert is_served("127.0.0.3")
        assert cluster.counter("refused_client_connections") == 5
        for connection in opened:
            connection.close()
        eventually(lambda: is_served("127.0.0.2"), "closed connections count no more")


def test_headers_and_messages_have_a_size_limit(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        for request, metadata in ((GET, [("padding", "x" * 9000)]), (GET + bytes(7 << 20), [("padding", "")])):
            with pytest.raises(grpc.RpcError) as error:
                execute(cluster, request, metadata)
            assert error.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
