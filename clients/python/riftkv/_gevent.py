"""What the SDK needs after gevent's monkey patching, which turns its threads and those of gRPC into greenlets.

They all run on one thread of the system, so none may block it. Nothing here imports gevent unless the
program has.
"""
from __future__ import annotations

import asyncio
import contextlib
import importlib
import queue
import sys
import time
import weakref
from typing import Any, Iterator, NamedTuple

from riftkv._errors import NotDone


def has_green_threads() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and monkey.is_module_patched("threading")


def new_queue() -> queue.SimpleQueue[Any]:
    """A queue for the kind of threads that the program has. gevent patches queues and threads separately."""
    if has_green_threads():
        return importlib.import_module("gevent.queue").Queue()
    monkey = sys.modules.get("gevent.monkey")
    return monkey.get_original("queue", "SimpleQueue")() if monkey else queue.SimpleQueue()


def pause_thread(seconds: float) -> None:
    """On a real thread, gevent's sleep() would start a greenlet of init_gevent() that blocks the thread for ever."""
    monkey = None if has_green_threads() else sys.modules.get("gevent.monkey")
    (monkey.get_original("time", "sleep") if monkey else time.sleep)(seconds)


def new_event_loop() -> asyncio.AbstractEventLoop:
    """A loop for a thread that is yet to start."""
    if has_green_threads():
        return asyncio.SelectorEventLoop(importlib.import_module("gevent.selectors").GeventSelector())
    monkey = sys.modules.get("gevent.monkey")
    # gevent's selector works only on the thread that creates it.
    if monkey and monkey.is_module_patched("selectors"):
        return asyncio.SelectorEventLoop(monkey.get_original("selectors", "DefaultSelector")())
    return asyncio.new_event_loop()


class _Pollers:
    """After init_gevent(), each channel with an open call takes a thread of gevent's pool. That has only ten."""

    def __init__(self) -> None:
        self._channels: weakref.WeakSet[Any] = weakref.WeakSet()
        self._pool: Any = None
        self._added = 0

    def prepare(self) -> None:
        hub = importlib.import_module("gevent").get_hub()
        if not hub.main_hub:
            raise NotDone("invalid", "under gevent, gRPC works only on the main thread of the system",
                          "connect in a greenlet, not in gevent's thread pool")
        if self._pool is not hub.threadpool:
            self._pool, self._added = hub.threadpool, 0
            importlib.import_module("grpc.experimental.gevent").init_gevent()

    def make_room(self, channel: Any) -> None:
        if self._pool is None:
            return
        self._channels.add(channel)
        # gRPC keeps one more thread for its callbacks.
        if (missing := len(self._channels) + 1 - self._added) > 0:
            self._added += missing
            self._pool.maxsize += missing


pollers = _Pollers()


def prepare_grpc() -> None:
    """Call it on a client's event loop, before its first channel."""
    if not has_green_threads():
        return
    selector = getattr(asyncio.get_running_loop(), "_selector", None)
    if not isinstance(selector, importlib.import_module("gevent.selectors").GeventSelector):
        raise NotDone("invalid", "this event loop blocks gevent's greenlets, which gRPC needs",
                      "use riftkv.connect(), or asyncio's own loop, created after gevent.monkey.patch_all()")
    pollers.prepare()


class _Running(NamedTuple):
    """What asyncio keeps for each thread of the system."""

    loop: asyncio.AbstractEventLoop | None = None
    task: asyncio.Task[Any] | None = None
    hooks: tuple[Any, ...] = (None, None)


def _swap(wanted: _Running) -> _Running:
    loop = asyncio._get_running_loop()
    before = _Running(loop, asyncio.current_task() if loop else None, sys.get_asyncgen_hooks())
    if before.loop and before.task:
        asyncio._leave_task(before.loop, before.task)
    asyncio._set_running_loop(wanted.loop)
    if wanted.loop and wanted.task:
        asyncio._enter_task(wanted.loop, wanted.task)
    sys.set_asyncgen_hooks(*wanted.hooks)
    return before


class _Switches:
    """asyncio allows one running loop on a thread of the system. This shows a client's loop only to its own greenlet.

    Otherwise a second client could not start, nor asyncio.run(), and Django would refuse to use its database.
    """

    def __init__(self) -> None:
        #: By greenlet: its state while it waits, and that of the program while it runs.
        self._hidden: dict[object, _Running] = {}
        self._traced: weakref.WeakSet[Any] = weakref.WeakSet()  # hubs, one for each thread

    def _trace(self) -> None:
        def switched(event: str, greenlets: tuple[object, object]) -> None:
            for one in greenlets:  # the one that stops, then the one that continues
                if one in self._hidden:
                    self._hidden[one] = _swap(self._hidden[one])
            if earlier:
                earlier(event, greenlets)
        earlier = importlib.import_module("greenlet").settrace(switched)

    @contextlib.contextmanager
    def hiding(self) -> Iterator[None]:
        gevent = importlib.import_module("gevent")
        if gevent.get_hub() not in self._traced:
            self._traced.add(gevent.get_hub())
            self._trace()
        self._hidden[gevent.getcurrent()] = _swap(_Running())
        try:
            yield
        finally:
            _swap(self._hidden.pop(gevent.getcurrent()))


_switches = _Switches()


def own_event_loop() -> contextlib.AbstractContextManager[None]:
    """Inside, the calling thread may run an event loop."""
    return _switches.hiding() if has_green_threads() else contextlib.nullcontext()
