"""One attempt of an operation at one node, and how a task waits for its answer."""
from __future__ import annotations

import asyncio
import functools
import math
from typing import Callable

from riftkv._clock import Timer
from riftkv.v1 import kv_pb2 as kv

TICK = 0.004  # waits that end within this time share a timer


@functools.lru_cache(maxsize=4096)
def tagged(tag: int, number: int) -> bytes:
    """A protobuf tag and a varint. With this, a message can embed an operation that is already serialized."""
    encoded = [tag]
    while number > 0x7F:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*encoded, number])


class Copy:
    """It gets one reply, from the node or from this client. Later ones are ignored."""

    __slots__ = ("address", "operation", "data", "size", "is_write", "until", "due",
                 "reply", "waiter", "stop", "expire", "batch")

    def __init__(self, address: str, operation: kv.Operation, data: bytes, is_write: bool, until: float, due: float) -> None:
        self.address = address
        self.operation = operation
        self.data = data  # the operation, serialized
        self.size = len(data)
        self.is_write = is_write
        self.until = until
        #: Without an answer by then, another node may get a copy too.
        self.due = due
        self.reply: kv.Reply | None = None
        self.waiter: asyncio.Future[None] | None = None
        #: Cancels its call, if it has one of its own. Then gRPC keeps the deadline.
        self.stop: Callable[[], object] | None = None
        #: Otherwise this takes it off its stream, and answers it.
        self.expire: Callable[[Copy], None] | None = None
        #: The number of its message on a stream, from 1; 0: it is not sent.
        self.batch = 0

    def answer(self, reply: kv.Reply) -> None:
        if self.reply is None:
            self.reply = reply
            if self.waiter and not self.waiter.done():
                self.waiter.set_result(None)

    def cancel(self) -> None:
        if self.reply is None and self.expire:
            self.expire(self)
        elif self.reply is None and self.stop:
            self.stop()


class Waits:
    """The tasks of one client that wait for answers. A timer for each would cost more than its request."""

    def __init__(self) -> None:
        self._ticks: dict[int, tuple[Timer, set[asyncio.Future[None]]]] = {}

    async def for_any(self, copies: list[Copy], until: float) -> None:
        """Returns at the next answer to one of the copies, or at `until`."""
        waiter = asyncio.get_running_loop().create_future()
        for copy in copies:
            copy.waiter = waiter
        if until == math.inf:
            return await waiter
        tick = math.ceil(until / TICK)
        if tick not in self._ticks:
            self._ticks[tick] = Timer(tick * TICK, functools.partial(self._ring, tick)), set()
        timer, waiters = entry = self._ticks[tick]
        waiters.add(waiter)
        try:
            await waiter
        finally:
            waiters.remove(waiter)
            if not waiters and self._ticks.get(tick) is entry:
                timer.cancel()
                del self._ticks[tick]

    def _ring(self, tick: int) -> None:
        for waiter in self._ticks.pop(tick)[1]:
            if not waiter.done():
                waiter.set_result(None)
