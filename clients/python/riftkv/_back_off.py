"""How long a call waits before it is sent again."""
from __future__ import annotations

import asyncio
import random

from riftkv._clock import monotonic, sleep, within
from riftkv._values import Retry

SCOUT_WAIT_MAX = 0.1
# The time of a few elections. Then the scout's wait grows by a fifth of the further time.
SCOUT_HURRIES_FOR = 3.0


class BackOff:
    """The calls to one keyspace that wait.

    The wait doubles with each copy, up to a second. So that a new leader is noticed soon, one call
    is the scout and keeps asking often. Its success wakes the others, and so does a new map.
    """

    def __init__(self) -> None:
        self._scout: object | None = None
        self._since = 0.0  # the first refusal of this outage
        self._last = 0.0
        self._woken: asyncio.Event | None = None

    @property
    def is_calm(self) -> bool:
        """Whether served() has nothing to do."""
        return not self._last

    async def wait(self, call: object, sent: int, retry: Retry, until: float) -> None:
        now = monotonic()
        if not self._last or now - self._last > 2 * retry.back_off_max:
            self._since = now
        self._last = now
        self._scout = self._scout or call
        ceiling = min(max(retry.back_off_min, 0.001) * 2 ** min(sent - 1, 16), max(retry.back_off_max, 0.001))
        pace = max(SCOUT_WAIT_MAX, retry.back_off_min)
        if self._scout is call:
            ceiling = min(ceiling, pace + max(now - self._since - SCOUT_HURRIES_FOR, 0) / 5)
        jitter = random.uniform(0.5, 1)
        woken = self._woken = self._woken or asyncio.Event()
        # No call is woken sooner than the scout asks, so waking causes no storm of copies.
        await sleep(min(jitter * min(ceiling, pace), until - now))
        await within(min(now + jitter * ceiling, until) - monotonic(), woken.wait())

    def served(self) -> None:
        if self._last:
            self._last = 0.0
            self.wake()

    def leave(self, call: object) -> None:
        """The call has ended. If it was the scout, the next one that waits takes its place."""
        if self._scout is call:
            self._scout = None
            self.wake()

    def wake(self) -> None:
        if self._woken:
            self._woken.set()
            self._woken = None
