"""Puts many pairs side by side."""
from __future__ import annotations

import asyncio
import sys
from typing import Awaitable, Callable

from riftkv._clock import monotonic
from riftkv._errors import Failure, NotDone, Unknown

IN_FLIGHT = 64
# Small pairs get further workers while puts are quick. Behind a slow link or a rate limit, more
# puts would only miss their deadlines.
IN_FLIGHT_MAX = 256
SMALL_PAIR_BYTES_MAX = 4096
QUICK = 0.25
QUICK_SHARE = 0.05  # of the deadline, if that is less
BYTES_IN_FLIGHT = 16 * 2**20
QUIET_FOR = 2.0
REDRAW_AFTER = 0.2


class _Line:
    """Shows on a terminal how far a load has come, once it takes a while."""

    def __init__(self, total: int) -> None:
        self._total = total
        self._due = monotonic() + QUIET_FOR if sys.stderr and sys.stderr.isatty() else float("inf")
        self._is_shown = False

    def __call__(self, ended: int) -> None:
        if monotonic() >= self._due or (self._is_shown and ended == self._total):
            self._due = monotonic() + REDRAW_AFTER
            self._is_shown = True
            end = "\n" if ended == self._total else ""
            print(f"\rriftkv: {ended:,} of {self._total:,} pairs", end=end, file=sys.stderr, flush=True)


async def load(pairs: list[tuple[bytes, bytes]], put: Callable[[bytes, bytes], Awaitable[object]],
               progress: Callable[[int], None] | None, deadline: float) -> int:
    tell = progress or _Line(len(pairs))
    waiting = enumerate(pairs)
    unwritten: dict[int, Failure] = {}
    ended = 0
    largest = max((len(key) + len(value) for key, value in pairs), default=0)
    least = max(min(IN_FLIGHT, len(pairs), BYTES_IN_FLIGHT // (largest + 1)), 1)
    most = max(min(IN_FLIGHT_MAX, len(pairs) // 4), least) if largest <= SMALL_PAIR_BYTES_MAX else least
    active, places = least, asyncio.Semaphore(least)

    async def work() -> None:
        nonlocal ended, active
        await places.acquire()
        for index, (key, value) in waiting:
            began = monotonic()
            try:
                await put(key, value)
            except Failure as failure:
                unwritten[index] = failure.with_traceback(None)
                await asyncio.sleep(0)  # a refusal may come without any wait
            ended += 1
            tell(ended)
            is_quick = index not in unwritten and monotonic() - began < min(QUICK, deadline * QUICK_SHARE)
            if is_quick and active < most and ended % 2:
                active += 1
                places.release()
            elif not is_quick and active > least:
                active -= 1
                await places.acquire()
        places.release()

    workers = [asyncio.ensure_future(work()) for _ in range(most)]
    try:
        await asyncio.gather(*workers)
    finally:
        for worker in workers:
            worker.cancel()
    if not unwritten:
        return len(pairs)
    first = unwritten[min(unwritten)]
    kind = NotDone if sum(isinstance(one, NotDone) for one in unwritten.values()) == len(pairs) else Unknown
    whole = kind(first.code, f"{len(unwritten)} of {len(pairs)} pairs were not acknowledged; first error: {first.why}")
    whole.unwritten = dict(sorted(unwritten.items()))
    raise whole
