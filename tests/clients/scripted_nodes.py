"""gRPC servers that stand for a cluster with the keyspaces `cp` and `ap`, and fail where a test says."""
from __future__ import annotations

import collections
import functools
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterator

import grpc

from clusters import PATIENCE
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv


class Closing(Exception):
    """Raise it at the point `read` or `accept`: the node ends the stream as on SIGTERM."""


class ScriptedNodes:
    """They answer with the key as the value. `at` is called at each point of a call, and may abort it."""

    def __init__(self, count: int = 1) -> None:
        self.at: Callable[[str, int, Any], object] = lambda point, node, context: None
        self.reply: Callable[[kv.Operation, str], kv.Reply | None] = lambda operation, way: None
        self.applied: collections.Counter[bytes] = collections.Counter()
        self.ways: dict[bytes, str] = {}
        self.peers: set[str] = set()
        self._ids: set[bytes] = set()
        self._lock = threading.Lock()
        self.servers = [grpc.server(ThreadPoolExecutor(32)) for _ in range(count)]
        self.addresses = [f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}" for server in self.servers]
        self.map = admin.Catalog(keyspaces=[{"name": "cp", "mode": admin.MODE_CP}, {"name": "ap", "mode": admin.MODE_AP}])
        unary, service = grpc.unary_unary_rpc_method_handler, grpc.method_handlers_generic_handler
        for node, server in enumerate(self.servers):
            self.map.members.add(node=node + 1, client_address=self.addresses[node], state=admin.MEMBER_STATE_ACTIVE)
            pipe = grpc.stream_stream_rpc_method_handler(functools.partial(self._pipe, node))
            server.add_generic_rpc_handlers([
                service("riftkv.v1.AdminService", {"Catalog": unary(self._catalog)}),
                service("riftkv.v1.KvService", {"Execute": unary(functools.partial(self._execute, node)), "Pipe": pipe})])
            server.start()

    def __enter__(self) -> ScriptedNodes:
        return self

    def __exit__(self, *error: object) -> None:
        for server in self.servers:
            server.stop(None).wait()

    def _catalog(self, _: bytes, context: Any) -> bytes:
        self.peers.add(context.peer())
        return admin.CatalogResponse(catalog=self.map).SerializeToString()

    def _apply(self, operation: kv.Operation, way: str) -> kv.Reply:
        self.ways[operation.key] = way
        if (scripted := self.reply(operation, way)) is not None:
            return scripted
        with self._lock:
            identity = operation.op.SerializeToString()
            self.applied[operation.key] += not identity or identity not in self._ids
            self._ids.add(identity)
        return kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, found=True, value=operation.key,
                        receipt={"map_epoch": self.map.epoch})

    def _execute(self, node: int, request: bytes, context: Any) -> bytes:
        self.peers.add(context.peer())
        reply = self._apply(kv.ExecuteRequest.FromString(request).operation, "call")
        self.at("call", node, context)
        return kv.ExecuteResponse(reply=reply).SerializeToString()

    def _pipe(self, node: int, batches: Iterator[bytes], context: Any) -> Iterator[bytes]:
        taken = 0
        try:
            self.at("accept", node, context)
            context.send_initial_metadata([("rift-pipe-accepted", "1")])
            for batch in map(kv.PipeRequest.FromString, batches):
                self.at("read", node, context)
                taken += 1
                for number, operation in reversed(list(zip(batch.ids, batch.operations))):
                    reply = self._apply(operation, "pipe")
                    self.at("applied", node, context)
                    yield kv.PipeResponse(ids=[number], replies=[reply]).SerializeToString()
        except Closing:
            yield kv.PipeResponse(closing={"requests_taken": taken}).SerializeToString()
            stay_silent(context)


def stay_silent(context: Any) -> None:
    """Returns when the client has ended the call."""
    ended = threading.Event()
    if context.add_callback(ended.set):
        ended.wait(2 * PATIENCE)
