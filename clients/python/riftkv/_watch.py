"""A watch for asyncio. A node joins the partitions. If it fails, the watch moves to another."""
from __future__ import annotations

import asyncio
import math
import random
from typing import AsyncIterator, Literal

from riftkv._clock import monotonic, sleep, wait_for_future, within
from riftkv._errors import NotDone
from riftkv._nodes import Nodes, Stream, closing, refusal
from riftkv._retry import may_pass
from riftkv._values import Change, Changes, Item, Range, Receipt, Version
from riftkv.v1 import kv_pb2 as kv

SILENCE_MAX = 5.0  # nodes report progress every two seconds
GREETING_PATIENCE = 1.0  # they answer a watch from now at once
BACK_OFF_MIN = 0.02
BACK_OFF_MAX = 0.5
KINDS: dict[int, Literal["put", "deleted", "expired"]] = {
    kv.EVENT_KIND_PUT: "put", kv.EVENT_KIND_DELETE: "deleted", kv.EVENT_KIND_EXPIRED: "expired"}


def _changes(reply: kv.Reply) -> list[Change]:
    receipt = Receipt._of(reply.receipt)

    def item(event: kv.Event) -> Item:
        is_put = event.kind == kv.EVENT_KIND_PUT
        return Item(event.key, is_put, event.value if is_put else None, Version._of(event.version), receipt)

    return [Change(KINDS[event.kind], item(event)) for event in reply.results.events if event.kind in KINDS]


class Watch:
    """The changes of a range, without gaps or duplicates, even if nodes fail.

    The changes of one key are in order; different partitions are unordered. A loop over the watch
    gives Changes. One call of next() at a time.
    """

    def __init__(self, nodes: Nodes, keyspace: str, keys: Range, position: str) -> None:
        self._nodes = nodes
        self._keyspace = keyspace
        self._keys = keys
        self._address = nodes.favourite(keyspace)
        self._stream: Stream | None = None
        self._reading: asyncio.Task[kv.Reply] | None = None  # outlives a next() whose wait has ended
        self._failures = 0  # in a row
        self._last_failure = "no response"
        self._ended: NotDone | None = None
        #: The position after the last next(), or the starting position.
        self.position = position

    async def _begin(self, until: float) -> None:
        try:
            while not self.position:
                if await self._reply(until) is None:
                    raise NotDone("timeout", f"the watch did not start in time: {self._last_failure}")
        except BaseException:
            self.close()
            raise

    async def next(self, wait: float = math.inf) -> Changes:
        """Returns the next changes as soon as there are any; without events after `wait`.

        NotDone ends the watch. `compacted` means that the history is gone: read the state again, and
        watch from now.
        """
        until = monotonic() + wait
        while (reply := await self._reply(until)) is not None:
            if changes := _changes(reply):
                return Changes(changes, self.position)
        return Changes([], self.position)

    async def _next_from(self, position: str, wait: float) -> Changes:
        """For the blocking client: an interrupted caller may have missed the last changes."""
        if position != self.position:
            self._hang_up()
            self.position = position
        return await self.next(wait)

    async def _reply(self, until: float) -> kv.Reply | None:
        if self._ended:
            raise self._ended
        self._reading = reading = self._reading or asyncio.ensure_future(self._read())
        await wait_for_future(reading, until - monotonic())
        if self._ended:
            raise self._ended
        if not reading.done():
            return None
        if self._reading is not reading:
            raise NotDone("invalid", "another call of next() is already waiting on this watch")
        self._reading = None
        reply = reading.result()
        if reply.outcome != kv.OUTCOME_DONE:
            self._end(NotDone(reply.code, reply.why, reply.hint))
            return await self._reply(until)
        self.position = reply.results.next_key.decode()
        return reply

    async def _read(self) -> kv.Reply:
        """Returns the next answer, or the refusal that ends the watch."""
        while not self._nodes.is_closed:
            self._stream = self._stream or self._nodes.watch(self._address, self._operation())
            # A large answer on a slow line looks like silence, so the patience grows.
            rounds = self._failures // len(self._nodes.addresses())
            patience = (SILENCE_MAX if self.position else GREETING_PATIENCE) * (1 + min(rounds, 3))
            if (reply := await within(patience, self._stream.next())) is None:
                reply = refusal("timeout", f"{self._address}: no response in time")
            if reply.outcome == kv.OUTCOME_DONE and not reply.results.next_key:
                return refusal("unsupported", f"{self._address}: the node's version is too old to report watch positions")
            if reply.outcome == kv.OUTCOME_DONE or not may_pass(reply):
                self._failures = 0
                return reply
            self._stream.close()
            self._stream = None
            self._nodes.avoid(self._keyspace, self._address)
            self._address = self._nodes.after(self._address)
            self._failures += 1
            self._last_failure = reply.why
            await sleep(random.uniform(0.5, 1) * min(BACK_OFF_MIN * 2 ** min(self._failures, 8), BACK_OFF_MAX))
        return refusal(closing().code, closing().why)

    def _operation(self) -> kv.Operation:
        is_range = self._keys._kind != "key"
        watch = kv.WatchOperation(range=is_range, end=self._keys._end if is_range else b"", cursor=self.position.encode())
        return kv.Operation(keyspace=self._keyspace, key=self._keys._first, map_epoch=self._nodes.map.epoch, watch=watch)

    def _end(self, why: NotDone) -> None:
        self._ended = self._ended or why
        self._hang_up()

    def _hang_up(self) -> None:
        if self._reading:
            self._reading.cancel()
        if self._stream:
            self._stream.close()
        self._reading = self._stream = None

    def close(self) -> None:
        self._end(NotDone("not_ready", "the watch was closed"))

    async def __aiter__(self) -> AsyncIterator[Changes]:
        while True:
            yield await self.next()

    async def __aenter__(self) -> Watch:
        return self

    async def __aexit__(self, *error: object) -> None:
        self.close()
