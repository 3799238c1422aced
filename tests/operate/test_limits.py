"""The limits for one client: each refuses by name, is counted, and leaves the others alone."""

from __future__ import annotations

import contextlib
import itertools
import socket
import threading
import time
from pathlib import Path
from typing import Any, Iterable, Iterator

import grpc
import pytest
from clusters import PATIENCE, Cluster, eventually, running
from riftkv.v1 import admin_pb2, kv_pb2

GET = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="bank", key=b"k", get={})).SerializeToString()


def execute(cluster: Cluster, request: bytes, metadata: list[tuple[str, str]], times: int = 1) -> list[kv_pb2.Reply]:
    with grpc.insecure_channel(cluster.nodes[0].address) as channel:
        calls = [channel.unary_unary("/riftkv.v1.KvService/Execute").future(request, metadata=metadata) for _ in range(times)]
        return [kv_pb2.ExecuteResponse.FromString(call.result()).reply for call in calls]


@contextlib.contextmanager
def pipe(cluster: Cluster, batches: Iterable[list[kv_pb2.Operation]]) -> Iterator[Iterator[kv_pb2.Reply]]:
    """Sends the batches in one stream, which stays open. Its replies are read only on demand."""
    ids, is_over = itertools.count(1), threading.Event()

    def requests() -> Iterator[bytes]:
        for batch in batches:
            yield kv_pb2.PipeRequest(ids=[next(ids) for _ in batch], operations=batch).SerializeToString()
        is_over.wait()

    options = [("grpc.max_receive_message_length", -1), ("grpc.http2.bdp_probe", 0)]
    with grpc.insecure_channel(cluster.nodes[0].address, options) as channel:
        stream = channel.stream_stream("/riftkv.v1.KvService/Pipe")(requests(), timeout=PATIENCE)
        try:
            yield (reply for message in stream for reply in kv_pb2.PipeResponse.FromString(message).replies)
        finally:
            is_over.set()
            stream.cancel()


def first_refusal(replies: Iterator[kv_pb2.Reply]) -> tuple[str, str]:
    return next((reply.code, reply.why) for reply in replies if reply.code != "ok")


@pytest.fixture
def lone(tmp_path: Path) -> Iterator[Cluster]:
    """One node with the keyspace `bank`. It must still serve others after the test."""
    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        yield cluster
        assert [reply.code for reply in execute(cluster, GET, [])] == ["ok"]


def on_bank(**verb: Any) -> kv_pb2.Operation:
    return kv_pb2.Operation(keyspace="bank", key=b"large", **verb)


def test_a_batch_has_a_size_limit(lone: Cluster) -> None:
    with pipe(lone, [[on_bank(get={})] * 1025]) as replies:
        code, why = first_refusal(replies)
    assert (code, lone.counter("refused_batch_size")) == ("too_large", 1)
    assert "at most 1024 operations" in why


def test_a_stream_has_a_limit_of_watches(lone: Cluster) -> None:
    with pipe(lone, [[on_bank(watch={})] * 1024, [on_bank(watch={})]]) as replies:
        assert first_refusal(replies) == ("overloaded", "too many watches: 1024 are already open on this stream")
    assert lone.counter("refused_streams") == 1


def test_a_stream_has_a_limit_of_bytes_in_flight(lone: Cluster) -> None:
    # The limit of a batch does not count the values of a transaction.
    step = {"key": b"large", "put": {"value": bytes(1_000_000)}}
    with pipe(lone, [[on_bank(txn={"then_steps": [step]})] * 5]) as replies:
        assert first_refusal(replies) == ("overloaded", "more than 4194304 bytes in flight in this stream")
    assert lone.counter("refused_bytes_in_flight") == 1


def test_a_client_that_does_not_read_is_refused(lone: Cluster) -> None:
    put = kv_pb2.ExecuteRequest(operation=on_bank(put={"value": bytes(1_000_000)}))
    assert execute(lone, put.SerializeToString(), [])[0].code == "ok"
    with pipe(lone, [[on_bank(get={})] * 200]) as replies:
        eventually(lambda: lone.counter("refused_slow_reader"), "the refusals are counted")
        assert first_refusal(replies)[0] == "overloaded"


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
            ("overloaded", "rate limit exceeded: more than 10 requests per second from greedy (node.client_rate)")
        }
        assert [reply.code for reply in execute(cluster, GET, modest, 10)] == ["ok"] * 10
        assert cluster.counter("refused_client_rate") == len(refused)
        assert "node.client_rate" in cluster.rift("doctor")


@pytest.mark.parametrize("method", ["Inspect", "InspectKey", "Conflicts", "Dump"])
def test_administration_calls_that_read_keys_count_towards_the_rate(tmp_path: Path, method: str) -> None:
    with running(tmp_path, 1, client_rate="2") as cluster, grpc.insecure_channel(cluster.nodes[0].address) as channel:
        cluster.rift("keyspace create carts --mode ap")
        reader = [("authorization", "Bearer " + cluster.user("reader", "--read carts").variables["RIFT_TOKEN"])]
        call = channel.unary_unary(f"/riftkv.v1.AdminService/{method}")
        asked = getattr(admin_pb2, method + "Request")(keyspace="carts").SerializeToString()
        begun = time.monotonic()
        calls = [call.future(asked, metadata=reader) for _ in range(500)]
        refusal = "overloaded: rate limit exceeded: more than 2 requests per second from reader (node.client_rate)"
        refused = [one.details() for one in calls].count(refusal)
        assert 2 <= len(calls) - refused <= 2 * (1 + time.monotonic() - begun)
        assert cluster.counter("refused_client_rate") == refused


# Commands take a node for dead if it gives no status, and clients need the map to find a node.
@pytest.mark.parametrize("method", ["Identity", "Catalog", "Status"])
def test_the_rate_does_not_hide_a_node(tmp_path: Path, method: str) -> None:
    with running(tmp_path, 1, client_rate="2") as cluster, grpc.insecure_channel(cluster.nodes[0].address) as channel:
        call = channel.unary_unary(f"/riftkv.v1.AdminService/{method}")
        calls = [call.future(b"") for _ in range(500)]
        assert {one.code() for one in calls} == {grpc.StatusCode.OK}


def test_bulk_commands_finish_under_a_rate(tmp_path: Path) -> None:
    (tmp_path / "keys.csv").write_text("".join(f"k{number},{number}\n" for number in range(10)))
    with running(tmp_path, 1, client_rate="30") as cluster:
        cluster.rift("keyspace create carts --mode ap --partitions 64")  # a call for each partition
        cluster.rift("import --file keys.csv --ks carts")
        cluster.rift("backup create backups")
        cluster.rift("backup restore backups --ks carts --as restored")
        assert len(cluster.rift("export --ks restored").splitlines()) == 10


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


def peak_memory_mib(cluster: Cluster) -> float:
    assert cluster.nodes[0].process
    status = Path(f"/proc/{cluster.nodes[0].process.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) / 1024


@pytest.mark.parametrize("compression", [grpc.Compression.Gzip, grpc.Compression.Deflate])
def test_a_compressed_request_is_served_and_limited_by_its_real_size(lone: Cluster, compression: Any) -> None:
    put = kv_pb2.Operation(keyspace="bank", key=b"k", put={"value": b"v" * 100_000})
    with grpc.insecure_channel(lone.nodes[0].address, compression=compression) as channel:
        channel.unary_unary("/riftkv.v1.KvService/Execute")(kv_pb2.ExecuteRequest(operation=put).SerializeToString())
        assert lone.rift("get --ks bank k") == "v" * 100_000 + "\n"
        before = peak_memory_mib(lone)
        for method in ("KvService/Execute", "KvService/Watch", "KvService/Pipe", "AdminService/Status"):
            with pytest.raises(grpc.RpcError) as refused:
                list(channel.unary_stream(f"/riftkv.v1.{method}")(bytes(100 << 20), timeout=PATIENCE))
            assert refused.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED, method
        assert peak_memory_mib(lone) < before + 50
