"""Chooses how a copy travels from the event loop: in a batch on a stream, or by a call of its own."""
from __future__ import annotations

import asyncio
import collections
from dataclasses import dataclass

from riftkv._clock import monotonic
from riftkv._copy import Copy
from riftkv._nodes import Nodes, refusal
from riftkv._pipe import OVERHEAD_BYTES, SMALL_BYTES_MAX, Pipe
from riftkv.v1 import kv_pb2 as kv

# So many requests to a node within this time pay for opening a stream.
BURST = 8
BURST_TIME = 0.1
REOPEN_AFTER = 1.0  # if the node has not accepted the last stream
BULKY_FOR = 1.0  # after a large reply, for which requests keep off the stream
COMPOUND = {"scan", "multi_get", "txn", "add", "remove"}


@dataclass
class _Way:
    """To one node, for reads or for writes. They are apart, so that no large value delays a write's reply."""

    pipe: Pipe | None = None
    opened_at: float = 0.0
    burst: int = 0
    burst_at: float = 0.0
    bulky_at: float = 0.0


def _parts(operation: kv.Operation, verb: str) -> int | None:
    """None if the reply may be a page of values. A node admits only a few such requests on a stream."""
    steps = [*operation.txn.then_steps, *operation.txn.else_steps]
    if verb in ("scan", "multi_get") or any(step.HasField("get") for step in steps):
        return None
    return len(steps) + len(operation.txn.compares) + len(operation.add.elements) + len(operation.remove.elements)


class Sender:
    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._ways: dict[tuple[str, bool], _Way] = collections.defaultdict(_Way)

    def send(self, copy: Copy, verb: str, now: float) -> None:
        parts = _parts(copy.operation, verb) if verb in COMPOUND else 0
        copy.size += (parts or 0) * OVERHEAD_BYTES
        pipe = self._pipe_for(copy, now) if parts is not None and copy.size <= SMALL_BYTES_MAX else None
        if not pipe or not pipe.offer(copy):
            self._call(copy)

    def _pipe_for(self, copy: Copy, now: float) -> Pipe | None:
        way = self._ways[copy.address, copy.is_write]
        pipe = way.pipe
        if now < way.bulky_at + BULKY_FOR or (pipe and now < pipe.bulky_at + BULKY_FOR):
            return None
        # Renewed certificates bring a new channel. The old stream ends when it is idle.
        if pipe and not pipe.has_ended and pipe.channel is self._nodes.channel(copy.address) and pipe.loop.is_running():
            return pipe
        if now > way.burst_at + BURST_TIME:
            way.burst, way.burst_at = 0, now
        way.burst += 1
        if way.burst < BURST or (not (pipe and pipe.is_accepted) and now < way.opened_at + REOPEN_AFTER):
            return None
        metadata = self._nodes.credentials.metadata(copy.address)
        way.opened_at = now
        try:
            way.pipe = Pipe(copy.address, self._nodes.channel(copy.address), metadata, self._call)
        except RuntimeError:  # no thread can be started
            way.pipe = None
        return way.pipe

    def _call(self, copy: Copy) -> None:
        copy.expire, copy.stop = None, asyncio.ensure_future(self._execute(copy)).cancel

    async def _execute(self, copy: Copy) -> None:
        try:
            reply = await self._nodes.send(copy.address, copy.operation, copy.until - monotonic())
            if len(reply.value) > SMALL_BYTES_MAX:
                self._ways[copy.address, copy.is_write].bulky_at = monotonic()
            copy.answer(reply)
        except (Exception, asyncio.CancelledError) as error:  # such as a lack of threads; the operation must not wait for ever
            copy.answer(refusal("disconnected", f"{copy.address}: {error!r}", kv.OUTCOME_UNKNOWN))
        finally:
            copy.stop = None
