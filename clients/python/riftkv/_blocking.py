"""The blocking client: that of riftkv.aio, with an event loop in a thread of its own.

Any number of threads may share one client. A process that is forked must connect again.
"""
from __future__ import annotations

import contextlib
import functools
import math
import os
import weakref
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Coroutine, Iterable, Iterator, Mapping, Sequence, TypeVar

import riftkv.aio as aio
from riftkv._direct import Lines
from riftkv._errors import Failure
from riftkv._loop import Loop
from riftkv._txn import Builder
from riftkv._values import Changes, Data, Item, Level, Range, Retry

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec
    P = ParamSpec("P")

T = TypeVar("T")


def _blocking(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]],
              is_single: bool = True) -> Callable[Concatenate[Any, P], T]:
    """Wraps a method of riftkv.aio for a class that has `_client` and `_aio`. A single one awaits only Caller.call()."""
    @functools.wraps(method)
    def wait(self: Any, /, *arguments: P.args, **options: P.kwargs) -> T:
        client: Client = self._client
        return client._loop.run(method(self._aio, *arguments, **options), client._lines if is_single else None)
    return wait


def _listing(method: Callable[P, T]) -> Callable[P, T]:
    """Consumes iterators on the calling thread: they may come from a scan."""
    def listed(argument: Any) -> Any:
        return list(argument) if hasattr(argument, "__next__") else argument

    @functools.wraps(method)
    def call(*arguments: Any, **options: Any) -> T:
        return method(*map(listed, arguments), **{name: listed(option) for name, option in options.items()})
    return call


def _documented_as(original: object) -> Callable[[T], T]:
    """Copies the docstring. With functools.wraps, type checkers would not see a method any more."""
    def copy(method: T) -> T:
        method.__doc__ = original.__doc__
        return method
    return copy


def connect(endpoints: str | Sequence[str] | None = None, *, pinned: bool = False, deadline: float = 5.0,
            retry: Retry = Retry(), read_own: bool = False, tls: str | os.PathLike[str] | None = None,
            token: str | None = None, region: str | None = None) -> Client:
    loop = Loop()
    try:
        return Client(loop, loop.run(aio.connect(endpoints, pinned=pinned, deadline=deadline, retry=retry, read_own=read_own,
                                                 tls=tls, token=token, region=region)))
    except BaseException:
        loop.close()
        raise


connect.__doc__ = aio.connect.__doc__


class Client:
    """A thread-safe client. It disconnects on close(), or when it is garbage-collected."""

    def __init__(self, loop: Loop, client: aio.Client) -> None:
        self._loop = loop
        self._aio = client
        self._lines = Lines(client._caller.nodes)
        client._caller.share(loop.thread, loop.events)
        self._close = weakref.finalize(self, loop.close, client.close, self._lines.close)
        # Its thread is a daemon. Some versions of mypy refuse a plain assignment.
        setattr(self._close, "atexit", False)

    def keyspace(self, name: str) -> Keyspace:
        """Sends no request. If there is no such keyspace, its calls raise NotDone."""
        return Keyspace(self, self._aio.keyspace(name))

    @property
    def resends(self) -> int:
        """The total number of retries that this client has sent."""
        return self._aio.resends

    def close(self) -> None:
        """Calls in flight end as not done or unknown."""
        self._close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class Keyspace:
    """Keys are limited to 4 KiB, values to 1 MiB. help(riftkv.aio) explains the options of the calls."""

    def __init__(self, client: Client, keyspace: aio.Keyspace) -> None:
        self._client = client
        self._aio = keyspace
        self.name = keyspace.name

    get = _blocking(aio.Keyspace.get)
    multi_get = _blocking(_listing(aio.Keyspace.multi_get))
    put = _blocking(aio.Keyspace.put)
    delete = _blocking(aio.Keyspace.delete)
    cas = _blocking(aio.Keyspace.cas)
    put_if_absent = _blocking(aio.Keyspace.put_if_absent)
    add = _blocking(aio.Keyspace.add)
    add_elements = _blocking(_listing(aio.Keyspace.add_elements))
    remove_elements = _blocking(_listing(aio.Keyspace.remove_elements))
    delete_range = _blocking(aio.Keyspace.delete_range, is_single=False)
    resolve = _blocking(aio.Keyspace.resolve, is_single=False)

    @_documented_as(aio.Keyspace.scan)
    def scan(self, keys: Data | Range, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
             retry: Retry | None = None, keys_only: bool = False, page_keys: int = aio.PAGE_KEYS_MAX,
             max_staleness: float | None = None) -> Iterator[Item]:
        pages = self._aio.scan_pages(keys, level=level, deadline=deadline, retry=retry, keys_only=keys_only,
                                     page_keys=page_keys, max_staleness=max_staleness)
        while page := self._client._loop.run(_next_page(pages)):
            yield from page

    @_documented_as(aio.Keyspace.put_all)
    def put_all(self, pairs: Mapping[Any, Any] | Iterable[tuple[Data, Data]], *, ttl: float | None = None,
                level: Level = Level.UNSPECIFIED, deadline: float | None = None, retry: Retry | None = None,
                sure: bool = False, progress: Callable[[int], None] | None = None) -> int:
        listed = aio.pairs_of(pairs)  # on this thread: they may come from a scan
        return self._client._loop.run(self._aio.put_all(listed, ttl=ttl, level=level, deadline=deadline, retry=retry,
                                                        sure=sure, progress=progress))

    def txn(self) -> Txn:
        """cp: begins to build a transaction. Nothing is sent before its commit()."""
        return Txn(self._client, self._aio.txn())

    @_documented_as(aio.Keyspace.watch)
    def watch(self, keys: Data | Range, *, position: str = "", deadline: float | None = None) -> Watch:
        return Watch(self._client, self._client._loop.run(self._aio.watch(keys, position=position, deadline=deadline)))

    @_documented_as(aio.Keyspace.lock)
    def lock(self, key: Data, *, holder: str | None = None, lease: float = 10.0, wait: float = 0.0) -> Lock:
        return Lock(self._client, self._client._loop.run(self._aio.lock(key, holder=holder, lease=lease, wait=wait)))


async def _next_page(pages: AsyncIterator[list[Item]]) -> list[Item]:
    async for page in pages:
        return page
    return []


class Txn(Builder):
    def __init__(self, client: Client, txn: aio.Txn) -> None:
        super().__init__(txn._keyspace)
        self._draft = txn._draft
        self._client = client
        self._aio = txn

    commit = _blocking(aio.Txn.commit)


class Watch:
    __doc__ = aio.Watch.__doc__

    def __init__(self, client: Client, watch: aio.Watch) -> None:
        self._client = client
        self._aio = watch
        self._close = weakref.finalize(self, client._loop.post, watch.close)
        #: The position after the last next(), or the starting position.
        self.position = watch.position

    @_documented_as(aio.Watch.next)
    def next(self, wait: float = math.inf) -> Changes:
        changes = self._client._loop.run(self._aio._next_from(self.position, wait))
        self.position = changes.position
        return changes

    def close(self) -> None:
        self._close()

    def __iter__(self) -> Iterator[Changes]:
        while True:
            yield self.next()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class Lock:
    __doc__ = aio.Lock.__doc__

    def __init__(self, client: Client, lock: aio.Lock) -> None:
        self._client = client
        self._aio = lock
        self.keyspace = lock.keyspace
        self.key = lock.key
        #: The fencing token. It increases with each new holder.
        self.fence = lock.fence

    release = _blocking(aio.Lock.release, is_single=False)

    @property
    def is_lost(self) -> bool:
        """True as soon as the lock may no longer be held."""
        return self._aio.is_lost

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, *error: object) -> None:
        with contextlib.suppress(Failure):  # then its lease ends it
            self.release()
