"""A lock for asyncio."""
from __future__ import annotations

import asyncio
import contextlib
import os
import secrets

from riftkv._caller import Caller, failure_of
from riftkv._clock import boot_time, monotonic, sleep
from riftkv._errors import ConditionFailed, Failure
from riftkv._values import to_ms
from riftkv.v1 import kv_pb2 as kv

RETRY_INTERVAL = 0.1  # the holder may be another process, so nothing reports its release


class Lock:
    """A lock that this program has acquired. A task renews its lease until it is released or lost.

    A paused program may have lost it without knowing: guard writes with Txn.if_held(). The end
    of a `with` block releases it, and raises nothing if it was lost.
    """

    def __init__(self, caller: Caller, keyspace: str, key: bytes, holder: str | None, lease: float) -> None:
        self._caller = caller
        self._holder = (holder or f"process-{os.getpid()}-{secrets.token_hex(8)}").encode()
        self._lease = lease
        self._held_until = 0.0
        self._renewing: asyncio.Task[None] | None = None
        self.keyspace = keyspace
        self.key = key
        #: The fencing token. It increases with each new holder.
        self.fence = 0

    async def _take(self, wait: float) -> None:
        give_up = monotonic() + wait
        while not self.fence:
            try:
                self._held_until = await self._ask(None)
            except ConditionFailed:
                if monotonic() >= give_up:
                    raise
                await sleep(RETRY_INTERVAL)
        self._renewing = asyncio.ensure_future(self._renew())

    async def _ask(self, deadline: float | None) -> float:
        """Takes or renews the lock. Returns the end of the lease, which counts from the request."""
        asked = boot_time()
        lock = kv.LockOperation(holder=self._holder, ttl_ms=to_ms(self._lease), fence=self.fence)
        operation = kv.Operation(keyspace=self.keyspace, key=self.key, lock=lock)
        self.fence = (await self._caller.call(operation, self._checked, deadline)).version.create_revision
        return asked + self._lease

    def _checked(self, reply: kv.Reply) -> kv.Reply:
        if reply.outcome != kv.OUTCOME_DONE:
            raise failure_of(reply, self.key)
        return reply

    async def _renew(self) -> None:
        while not self.is_lost and not self._caller.nodes.is_closed:
            await sleep(max(min(self._lease / 3, (self._held_until - boot_time()) / 2), RETRY_INTERVAL / 10))
            try:
                renewed = await self._ask(self._held_until - boot_time())
                if not self.is_lost:  # once lost, it stays lost
                    self._held_until = renewed
            except ConditionFailed:
                self._held_until = 0.0
            except Failure:
                continue  # for as long as the lease is certain

    @property
    def is_lost(self) -> bool:
        """True as soon as the lock may no longer be held."""
        return boot_time() >= self._held_until

    async def release(self) -> None:
        """Raises ConditionFailed if the lock was no longer held."""
        self._held_until = 0.0
        if self._renewing is None:  # by now, another lock may have the same holder
            raise ConditionFailed("condition_failed", "the lock was already released")
        self._renewing.cancel()
        self._renewing = None
        unlock = kv.UnlockOperation(holder=self._holder)
        await self._caller.call(kv.Operation(keyspace=self.keyspace, key=self.key, unlock=unlock), self._checked)

    async def __aenter__(self) -> Lock:
        return self

    async def __aexit__(self, *error: object) -> None:
        with contextlib.suppress(Failure):  # then its lease ends it
            await self.release()
