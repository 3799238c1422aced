"""The real time, and timers that follow it, also while a test has replaced the program's clocks.

freezegun replaces time.time() and time.monotonic(), and with them the timers of asyncio. time-machine
replaces the wall clock. gRPC and the nodes keep the real time, so no other module reads a clock by itself.
"""
from __future__ import annotations

import asyncio
import contextlib
import functools
import math
import sys
import threading
import time
from typing import Any, Awaitable, Callable, TypeVar

T = TypeVar("T")
LOOP_LAG_MAX = 1.0  # an event loop whose clock is further off has a false one
EARLY_MAX = 0.02  # an event loop rounds its times

# freezegun also replaces `time`'s functions in a module's variables, but not in a partial.
monotonic: Callable[[], float] = functools.partial(time.monotonic)
monotonic_ns: Callable[[], int] = functools.partial(time.monotonic_ns)
_system_time: Callable[[], float] = functools.partial(time.time)
if sys.platform != "win32":  # these are also real if the time is frozen during the import
    _STEADY = getattr(time, "CLOCK_UPTIME_RAW", time.CLOCK_MONOTONIC)  # that of time.monotonic()
    monotonic = functools.partial(time.clock_gettime, _STEADY)
    monotonic_ns = functools.partial(time.clock_gettime_ns, _STEADY)
    _system_time = functools.partial(time.clock_gettime, time.CLOCK_REALTIME)


def boot_time() -> float:
    """Counts the time for which the machine was suspended too, where the system can tell."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else monotonic()


def wall_time() -> float:
    hatch = getattr(sys.modules.get("time_machine"), "escape_hatch", None)
    if hatch is None:
        return _system_time()
    # Another thread may begin or end its travel meanwhile.
    was_travelling, now = hatch.is_travelling(), _system_time()
    if not was_travelling and not hatch.is_travelling():
        return now
    with contextlib.suppress(ValueError):
        return hatch.time.time()
    return _system_time()


class GrpcTimeout(float):
    """Seconds from now. grpcio computes `time.time() + timeout`, and its core takes that for the real time."""

    def __radd__(self, now: float) -> float:
        return wall_time() + float(self)


class Timer:
    """Calls back on the running event loop at `until` by monotonic(). If the loop's clock is false, a thread waits."""

    def __init__(self, until: float, callback: Callable[[], object]) -> None:
        self._loop = asyncio.get_running_loop()
        self._until = until
        self._callback: Callable[[], object] | None = callback
        self._pending = self._start()

    def _start(self) -> asyncio.TimerHandle | threading.Timer:
        now = monotonic()
        if abs(self._loop.time() - now) < LOOP_LAG_MAX:
            return self._loop.call_later(self._until - now, self._ring)
        thread = threading.Timer(min(self._until - now, threading.TIMEOUT_MAX), self._ring_from_thread)
        thread.name, thread.daemon = "riftkv-timer", True
        thread.start()
        return thread

    def _ring_from_thread(self) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(self._ring)

    def _ring(self) -> None:
        if self._callback and monotonic() < self._until - EARLY_MAX:  # the loop's clock has jumped
            self._pending = self._start()
        elif self._callback:
            self._callback()

    def cancel(self) -> None:
        self._callback = None
        self._pending.cancel()


async def wait_for_future(future: asyncio.Future[Any], seconds: float) -> None:
    """Returns when the future is done, or after that time. It never cancels the future."""
    woken = asyncio.Event()

    def wake(_: object = None) -> None:
        woken.set()

    timer = None if seconds == math.inf else Timer(monotonic() + seconds, wake)
    future.add_done_callback(wake)
    try:
        await woken.wait()
    finally:
        future.remove_done_callback(wake)
        if timer:
            timer.cancel()


async def within(seconds: float, work: Awaitable[T]) -> T | None:
    """Cancels the work after that time, and then returns None."""
    task = asyncio.ensure_future(work)
    try:
        await wait_for_future(task, seconds)
        return task.result() if task.done() else None
    finally:
        task.cancel()


async def sleep(seconds: float) -> None:
    await wait_for_future(asyncio.get_running_loop().create_future(), seconds)
