"""Puts many pairs side by side."""
from __future__ import annotations

import asyncio
import sys
import time
from typing import Awaitable, Callable

from riftkv._errors import Failure, NotDone, Unknown

IN_FLIGHT = 64
BYTES_IN_FLIGHT = 16 * 2**20
QUIET_FOR = 2.0
REDRAW_AFTER = 0.2


class _Line:
    """Shows on a terminal how far a load has come, once it takes a while."""

    def __init__(self, total: int) -> None:
        self._total = total
        self._due = time.monotonic() + QUIET_FOR if sys.stderr and sys.stderr.isatty() else float("inf")
        self._is_shown = False

    def __call__(self, ended: int) -> None:
        if time.monotonic() >= self._due or (self._is_shown and ended == self._total):
            self._due = time.monotonic() + REDRAW_AFTER
            self._is_shown = True
            end = "\n" if ended == self._total else ""
            print(f"\rriftkv: {ended:,} of {self._total:,} pairs", end=end, file=sys.stderr, flush=True)


async def load(pairs: list[tuple[bytes, bytes]], put: Callable[[bytes, bytes], Awaitable[object]],
               progress: Callable[[int], None] | None) -> int:
    tell = progress or _Line(len(pairs))
    waiting = enumerate(pairs)
    unwritten: dict[int, Failure] = {}
    ended = 0

    async def work() -> None:
        nonlocal ended
        for index, (key, value) in waiting:
            try:
                await put(key, value)
            except Failure as failure:
                unwritten[index] = failure.with_traceback(None)
                await asyncio.sleep(0)  # a refusal may come without any wait
            ended += 1
            tell(ended)

    largest = max((len(key) + len(value) for key, value in pairs), default=0)
    workers = [asyncio.ensure_future(work()) for _ in range(max(min(IN_FLIGHT, BYTES_IN_FLIGHT // (largest + 1)), 1))]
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
