"""What a reply tells a plain gRPC client, and how the SDKs take the replies of a newer release."""
from __future__ import annotations

import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

import grpc
import pytest

import riftkv
from clusters import BUILD, PATIENCE, Cluster
from conftest import running
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

NEW: Any = 77  # an enum value of a later release
NEW_FIELD = b"\xc0\x3e\x01"  # number 1000
DONE = kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, retry=kv.RETRY_SETTLED)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with running(1) as one:
        one.rift("keyspace create carts --mode ap --partitions 1")
        one.rift("put --ks bank text words --deadline 60s")
        yield one


def call(cluster: Cluster, method: str, request: bytes = b"") -> bytes:
    with grpc.insecure_channel(cluster.addresses[0]) as channel:
        return bytes(channel.unary_unary(f"/riftkv.v1.{method}")(request, PATIENCE))


def test_a_reply_says_whether_a_retry_can_help(cluster: Cluster) -> None:
    def execute(keyspace: str = "bank", **fields: Any) -> tuple[str, int, bool]:
        operation = kv.Operation(keyspace=keyspace, key=b"text", **fields)
        operation.MergeFromString(NEW_FIELD)
        request = kv.ExecuteRequest(operation=operation).SerializeToString()
        reply = kv.ExecuteResponse.FromString(call(cluster, "KvService/Execute", request)).reply
        return reply.code, reply.retry, reply.results.succeeded

    for condition, holds in (("absent", False), ("exists", True)) * 2:  # then as duplicates
        txn = {"compares": [{"key": b"text", "condition": {condition: {}}}], "then_steps": [{"key": b"text", "get": {}}]}
        assert execute(txn=txn, request_id=condition) == ("ok", kv.RETRY_SETTLED, holds)
    assert execute(compare_and_set={"condition": {"absent": {}}})[:2] == ("condition_failed", kv.RETRY_SETTLED)
    assert execute(increment={"delta": 1}, request_id="sum")[:2] == ("invalid", kv.RETRY_SETTLED)
    assert execute(get={}, level=NEW)[:2] == execute()[:2] == ("invalid", kv.RETRY_USELESS)
    assert execute(get={}, keyspace="none")[:2] == ("unknown_keyspace", kv.RETRY_USELESS)
    assert execute(put={"value": b"x" * 2**21})[:2] == ("too_large", kv.RETRY_USELESS)
    assert execute(put={}, keyspace="carts", request_id="a")[:2] == ("unsupported", kv.RETRY_USELESS)
    assert execute(put={}, partition=999)[:2] == ("wrong_node", kv.RETRY_SAFE)


@pytest.mark.parametrize("flags, failed", [([], 0), (["--check"], 2), (["--check", "-o", "json"], 2)])
def test_rift_txn_tells_of_a_false_condition(cluster: Cluster, flags: list[str], failed: int) -> None:
    for condition, status in (("exists", 0), ("absent", failed)):
        told = subprocess.run(["rift", "txn", "--ks", "bank", f"if text {condition}", "then get text", "else get text", *flags],
                              env=cluster.environment, capture_output=True, text=True)
        assert told.returncode == status
        assert ("CONDITION FAILED" in told.stderr) == (condition == "absent" and "json" not in flags)


class NewerNode:
    """Serves a real node's map with new enum values, and answers with `replies`; the last one repeats."""

    def __init__(self, cluster: Cluster) -> None:
        self.replies = [DONE]
        self.attempts = 0
        self.failure = ""  # the message of a gRPC error, instead of a reply
        self.server = grpc.server(ThreadPoolExecutor(4))
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        answer = admin.CatalogResponse.FromString(call(cluster, "AdminService/Catalog"))
        catalog = answer.catalog
        catalog.members[0].client_address = self.address
        catalog.members.add(node=2, client_address=self.address, state=NEW)
        catalog.keyspaces.add(id=90, name="later", mode=admin.MODE_AP, merge=NEW).partitions.add(id=90, owners=[1])
        catalog.users.add(name="ann").grants.add(role=NEW)
        unary, service = grpc.unary_unary_rpc_method_handler, grpc.method_handlers_generic_handler
        self.server.add_generic_rpc_handlers([
            service("riftkv.v1.AdminService", {"Catalog": unary(lambda *_: answer.SerializeToString() + NEW_FIELD)}),
            service("riftkv.v1.KvService", {"Execute": unary(self._execute),
                                            "Pipe": grpc.stream_stream_rpc_method_handler(self._pipe)})])
        self.server.start()

    def _reply(self) -> kv.Reply:
        self.attempts += 1
        reply = kv.Reply.FromString(self.replies[min(self.attempts, len(self.replies)) - 1].SerializeToString() + NEW_FIELD)
        reply.receipt.MergeFrom(kv.Receipt(asked=NEW, reached=NEW, read_path=NEW))
        return reply

    def _execute(self, _: bytes, context: Any) -> bytes:
        reply = self._reply()
        if self.failure:
            context.abort(grpc.StatusCode.UNAVAILABLE, self.failure)
        return bytes(kv.ExecuteResponse(reply=reply).SerializeToString())

    def _pipe(self, batches: Iterator[bytes], context: Any) -> Iterator[bytes]:
        context.send_initial_metadata([("rift-pipe-accepted", "1")])
        for batch in batches:
            ids = kv.PipeRequest.FromString(batch).ids
            yield kv.PipeResponse(ids=ids, replies=[self._reply() for _ in ids]).SerializeToString()

    def rift(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([str(BUILD / "rift"), *words, "--endpoints", self.address, "--deadline", "60s"],
                              capture_output=True, text=True)

    def put(self, sdk: str, keyspace: str) -> str:
        if sdk == "cpp":
            told = self.rift("put", "--ks", keyspace, "a", "1")
            return {0: "done", 2: "not_done", 3: "unknown"}.get(told.returncode, told.stderr)
        with riftkv.connect(self.address, deadline=PATIENCE) as client:
            try:
                client.keyspace(keyspace).put("a", "1")
            except riftkv.Failure as failure:
                return failure.outcome
        return "done"


@pytest.fixture
def newer(cluster: Cluster) -> Iterator[NewerNode]:
    node = NewerNode(cluster)
    yield node
    node.server.stop(None).wait()


@pytest.mark.parametrize("sdk", ["cpp", "python"])
def test_a_new_code_is_retried_as_the_node_advises(newer: NewerNode, sdk: str) -> None:
    for keyspace, outcome, retry, expected in [
        ("carts", kv.OUTCOME_NOT_DONE, kv.RETRY_SAFE, ("done", 2)),
        ("carts", kv.OUTCOME_NOT_DONE, kv.RETRY_USELESS, ("not_done", 1)),
        ("carts", kv.OUTCOME_NOT_DONE, NEW, ("not_done", 1)),
        ("carts", kv.OUTCOME_UNKNOWN, kv.RETRY_IF_IDEMPOTENT, ("unknown", 1)),
        ("carts", NEW, kv.RETRY_SAFE, ("unknown", 1)),
        ("bank", kv.OUTCOME_UNKNOWN, kv.RETRY_IF_IDEMPOTENT, ("done", 2)),
    ]:
        newer.attempts, newer.replies = 0, [kv.Reply(code="new_code", outcome=outcome, retry=retry), DONE]
        assert newer.put(sdk, keyspace) == expected[0], (keyspace, outcome, retry)
        assert newer.attempts == expected[1] or keyspace == "bank"  # where a slow attempt is repeated too


def test_a_backup_does_not_skip_a_keyspace_of_a_newer_release(newer: NewerNode, tmp_path: Path) -> None:
    told = newer.rift("backup", "create", str(tmp_path / "backup"))
    assert told.returncode != 0 and "upgrade this program" in told.stderr


def test_no_message_proves_that_a_write_was_not_sent(newer: NewerNode) -> None:
    newer.failure = "failed to connect to all addresses"  # as a proxy may say after its first attempt
    assert (newer.put("python", "carts"), newer.attempts) == ("unknown", 1)


def test_a_write_without_a_connection_is_not_done(newer: NewerNode) -> None:
    with riftkv.connect(newer.address, deadline=PATIENCE, retry=riftkv.Retry(attempts_max=2)) as client:
        newer.server.stop(None).wait()
        with pytest.raises(riftkv.NotDone):
            client.keyspace("carts").get("a")  # finds that the connection has ended
        with pytest.raises(riftkv.NotDone, match="unreachable"):
            client.keyspace("carts").put("a", "1")


def test_a_remark_does_not_repeat_a_range_delete(newer: NewerNode) -> None:
    newer.replies = [kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, why="a remark", receipt=kv.Receipt(duplicate=True)), DONE]
    with riftkv.connect(newer.address, deadline=PATIENCE, retry=riftkv.Retry(attempts_max=1)) as client:
        client.keyspace("bank").delete_range(riftkv.Range.all())
    assert newer.attempts == 1
