"""The client for asyncio. A client belongs to the event loop that has connected it.

    async with await riftkv.aio.connect() as client:
        await client.keyspace("bank").put("acct:1", "100")

The options of the calls:
    level       the consistency level
    max_staleness
                cp reads, instead of a level: the result may lack the writes of this many seconds, and no older
                ones. A replica that can prove this answers alone
    deadline    in seconds, a minute at most; None: the client's default
    retry       None: the client's default
    ttl         the key expires after this many seconds
    sure        cp: if the outcome is unknown after the client's deadline, or after half of this call's,
                ask the cluster for it until the call's deadline. That defaults to a minute
    request_id  cp: writes with the same id and key take effect once, even from another process, and all
                get the first response. An id is remembered for an hour (under load, at least two minutes).
                ap counters: add() with the same id and key counts once within two minutes
    context     ap with siblings: Item.context of a read. The write removes the siblings that this read has
                found, and no others

If a task is cancelled while it writes, the outcome of that write is unknown.
"""
from __future__ import annotations

import os
import re
from typing import Any, AsyncIterator, Callable, Iterable, Mapping, Sequence, TypeVar

from riftkv._caller import Caller, failure_of
from riftkv._clock import monotonic
from riftkv._credentials import Credentials
from riftkv._discovery import local_endpoints
from riftkv._errors import Failure, NotDone, Unknown
from riftkv._load import load
from riftkv._lock import Lock
from riftkv._nodes import Nodes, check_endpoint, refusal
from riftkv._txn import Builder, committed, integer, operation_of, unchanged
from riftkv._values import Committed, Data, Deleted, Item, Level, Range, Receipt, Retry, Version, Written, to_bytes, to_ms
from riftkv._watch import Watch
from riftkv.v1 import kv_pb2 as kv

__all__ = ["Client", "Keyspace", "Lock", "Txn", "Watch", "connect"]

T = TypeVar("T")
PAGE_KEYS_MAX = 1000
STALENESS_MAX = 24 * 3600


async def connect(endpoints: str | Sequence[str] | None = None, *, pinned: bool = False, deadline: float = 5.0,
                  retry: Retry = Retry(), read_own: bool = False, tls: str | os.PathLike[str] | None = None,
                  token: str | None = None, region: str | None = None) -> Client:
    """Returns when a node has responded. Otherwise NotDone says why each endpoint failed.

    endpoints  any nodes as "host:port", as a list or comma-separated; the client discovers the others.
               Default: RIFT_ENDPOINTS, or else the local cluster (`rift cluster up`, RIFT_CLUSTER)
    pinned     talk only to the single given endpoint; for network partition experiments
    deadline   for connecting, and the default for calls
    read_own   get() returns nothing older than this client has seen of the key, for the last 4,096 keys
    tls        for a secured cluster: a directory with ca.crt, optionally tls.crt and tls.key; default: RIFT_TLS
    token      from `rift auth add`; default: RIFT_TOKEN, or the content of RIFT_TOKEN_FILE
    region     whose replicas the client prefers; requests at LOCAL_MAJORITY go nowhere else.
               Default: RIFT_REGION, or else the region of the first endpoint that answers
    """
    is_local = endpoints is None and not os.environ.get("RIFT_ENDPOINTS")
    if endpoints is None:
        endpoints = local_endpoints() if is_local else os.environ["RIFT_ENDPOINTS"]
    addresses = re.findall(r"[^\s,]+", endpoints) if isinstance(endpoints, str) else list(endpoints)
    for address in addresses:
        check_endpoint(address)
    if not addresses or (pinned and len(addresses) > 1):
        why = "a client that is pinned to one node needs exactly one endpoint" if addresses else "no endpoint to connect to"
        raise NotDone("invalid", why)
    nodes = Nodes(addresses, pinned, Credentials(tls, token, is_local), region or os.environ.get("RIFT_REGION") or "")
    try:
        await nodes.fetch_map(monotonic() + deadline)
        nodes.check_region()
        return Client(Caller(nodes, deadline, retry, read_own))
    except BaseException:
        nodes.close()
        raise


class Client:
    def __init__(self, caller: Caller) -> None:
        self._caller = caller

    def keyspace(self, name: str) -> Keyspace:
        """Sends no request. If there is no such keyspace, its calls raise NotDone."""
        return Keyspace(self._caller, name)

    @property
    def resends(self) -> int:
        """The total number of retries that this client has sent."""
        return self._caller.resends

    def close(self) -> None:
        """Calls in flight end as not done or unknown."""
        self._caller.nodes.close()

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *error: object) -> None:
        self.close()


def _if_done(key: bytes, make: Callable[[kv.Reply, Receipt], T]) -> Callable[[kv.Reply], T]:
    def checked(reply: kv.Reply) -> T:
        if reply.outcome != kv.OUTCOME_DONE:
            raise failure_of(reply, key)
        return make(reply, Receipt._of(reply.receipt))
    return checked


def _check_done(reply: kv.Reply) -> None:
    if reply.outcome != kv.OUTCOME_DONE:
        raise failure_of(reply)


def _written(reply: kv.Reply, receipt: Receipt) -> Written:
    return Written(Version._of(reply.version), receipt)


def _sum(reply: kv.Reply, _: Receipt) -> int:
    if not reply.value:
        raise NotDone("invalid", "this request id was used for another write")
    return int(reply.value)


def _to_range(keys: Data | Range) -> Range:
    return keys if isinstance(keys, Range) else Range.prefix(keys)


def _elements_of(elements: Iterable[Data]) -> list[bytes]:
    if isinstance(elements, (str, bytes)):
        raise TypeError("pass a list of elements")
    return [to_bytes(element) for element in elements]


def pairs_of(pairs: Mapping[Any, Any] | Iterable[tuple[Data, Data]]) -> list[tuple[bytes, bytes]]:
    listed = list(pairs.items() if isinstance(pairs, Mapping) else pairs)
    # "US" would unpack to a key and a value.
    if any(isinstance(pair, (str, bytes)) for pair in listed):
        raise TypeError("pass a dict, or pairs of a key and a value")
    return [(to_bytes(key), to_bytes(value)) for key, value in listed]


class Keyspace:
    """Keys are limited to 4 KiB, values to 1 MiB. Both are bytes, or text that is stored as UTF-8."""

    def __init__(self, caller: Caller, name: str) -> None:
        self._caller = caller
        self.name = name

    def _operation(self, key: Data, level: Level, request_id: str = "", **verb: Any) -> kv.Operation:
        if not isinstance(level, Level):
            raise TypeError(f"level must be a riftkv.Level, such as Level.MAJORITY, not {level!r}")
        operation = kv.Operation(keyspace=self.name, key=to_bytes(key), **verb)
        if level or request_id:  # even a default takes time to set
            if request_id and not isinstance(request_id, (str, bytes)):
                raise TypeError(f"request_id must be a str, not {type(request_id).__name__}")
            operation.MergeFrom(kv.Operation(level="LEVEL_" + level.name, request_id=request_id))
        return operation

    def _put(self, key: Data, value: Data, ttl: float | None, level: Level, request_id: str = "") -> kv.Operation:
        operation = self._operation(key, level, request_id)
        operation.put.value = to_bytes(value)
        if ttl is not None:
            operation.put.ttl_ms = to_ms(ttl)
        return operation

    def _read(self, key: Data, level: Level, max_staleness: float | None, **verb: Any) -> kv.Operation:
        operation = self._operation(key, level, **verb)
        if max_staleness is None:
            return operation
        if not 0 < max_staleness <= STALENESS_MAX:
            raise ValueError(f"max_staleness must be above 0 and at most {STALENESS_MAX} seconds, or None, not {max_staleness}")
        if level not in (Level.UNSPECIFIED, Level.ONE, Level.MAJORITY):
            raise NotDone("invalid", "a maximum staleness takes the place of the consistency level; give only one of them")
        # Rounded down. A node that gets 0, or ignores the field, reads linearizably.
        operation.level, operation.max_staleness_ms = kv.LEVEL_MAJORITY, int(max_staleness * 1000)
        return operation

    async def get(self, key: Data, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                  retry: Retry | None = None, max_staleness: float | None = None) -> Item:
        """A read of an absent key is done too: its item is not `found`."""
        operation = self._read(key, level, max_staleness, get=kv.GetOperation())
        make = _if_done(b"", lambda reply, receipt: Item._of(operation.key, reply, receipt))
        return await self._caller.call(operation, make, deadline, retry)

    async def multi_get(self, keys: Iterable[Data], *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                        retry: Retry | None = None, max_staleness: float | None = None) -> list[Item]:
        """One item for each key, in their order; 1,024 keys and 1 MiB at most.

        cp: the keys of a partition are read atomically.
        """
        if isinstance(keys, (str, bytes)):
            raise TypeError("pass a list of keys")
        asked = [to_bytes(key) for key in keys]
        if not asked:
            return []
        operation = self._read(asked[0], level, max_staleness, multi_get=kv.MultiGetOperation(keys=asked))
        make = _if_done(b"", lambda reply, receipt: [Item._of(item.key, item, receipt) for item in reply.results.items])
        return await self._caller.call(operation, make, deadline, retry)

    async def scan_pages(self, keys: Data | Range, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                         retry: Retry | None = None, keys_only: bool = False,
                         page_keys: int = PAGE_KEYS_MAX, max_staleness: float | None = None) -> AsyncIterator[list[Item]]:
        """As scan(), a page at a time. No page is empty."""
        wanted = _to_range(keys)
        scan = kv.ScanOperation(end=wanted._end, keys_max=min(page_keys, PAGE_KEYS_MAX), keys_only=keys_only)
        while True:
            operation = self._read(wanted._first, level, max_staleness, scan=scan)
            page, receipt = await self._caller.call(
                operation, _if_done(b"", lambda reply, receipt: (reply.results, receipt)), deadline, retry)
            if page.items:
                yield [Item._of(item.key, item, receipt, not keys_only) for item in page.items]
            if not page.next_key:
                return
            scan.cursor = page.next_key

    async def scan(self, keys: Data | Range, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                   retry: Retry | None = None, keys_only: bool = False,
                   page_keys: int = PAGE_KEYS_MAX, max_staleness: float | None = None) -> AsyncIterator[Item]:
        """The keys of a range or with a prefix. cp: in key order. ap: in hash order.

        The deadline is for each page. The pages do not form a snapshot.
        """
        async for page in self.scan_pages(keys, level=level, deadline=deadline, retry=retry, keys_only=keys_only,
                                          page_keys=page_keys, max_staleness=max_staleness):
            for item in page:
                yield item

    async def put(self, key: Data, value: Data, *, ttl: float | None = None, level: Level = Level.UNSPECIFIED,
                  deadline: float | None = None, retry: Retry | None = None, sure: bool = False,
                  request_id: str = "", context: bytes = b"") -> Written:
        """Sets the value of a key. ap with siblings: adds one, which replaces those of `context`."""
        operation = self._put(key, value, ttl, level, request_id)
        if context:
            operation.context = context
        return await self._caller.call(operation, _if_done(operation.key, _written), deadline, retry, sure)

    async def delete(self, key: Data, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                     retry: Retry | None = None, sure: bool = False, request_id: str = "",
                     context: bytes | None = None) -> Deleted:
        """Deletes a key, or only the siblings of `context`. An absent key is not an error."""
        if context == b"":  # the node would remove values that the program has never read
            raise NotDone("invalid", "the causal context is empty, because the read found no siblings",
                          "omit the context to delete all values of the key")
        operation = self._operation(key, level, request_id, delete=kv.DeleteOperation(), context=context)
        make = _if_done(operation.key, lambda reply, receipt: Deleted(reply.found if reply.receipt.index else None, receipt))
        return await self._caller.call(operation, make, deadline, retry, sure)

    async def put_all(self, pairs: Mapping[Any, Any] | Iterable[tuple[Data, Data]], *, ttl: float | None = None,
                      level: Level = Level.UNSPECIFIED, deadline: float | None = None, retry: Retry | None = None,
                      sure: bool = False, progress: Callable[[int], None] | None = None) -> int:
        """Puts the pairs in any order, each with its own deadline. Returns their number.

        Raises NotDone if none was written, and Unknown if some may be; `unwritten` lists the others.
        `progress` gets the number of completed pairs. Without it, a terminal shows that number.
        """
        listed = pairs_of(pairs)
        await self._caller.nodes.keyspace(self.name, self._caller.until(deadline))
        call = self._caller.call
        return await load(listed, lambda key, value: call(self._put(key, value, ttl, level), _check_done, deadline, retry, sure),
                          progress, self._caller.deadline if deadline is None else deadline)

    async def cas(self, seen: Item, value: Data, *, ttl: float | None = None, level: Level = Level.UNSPECIFIED,
                  deadline: float | None = None, retry: Retry | None = None, sure: bool = False,
                  request_id: str = "") -> Written:
        """cp: writes the key of `seen`. Raises ConditionFailed if it has changed since."""
        cas = kv.CompareAndSetOperation(condition=unchanged(seen), value=to_bytes(value), ttl_ms=to_ms(ttl))
        operation = self._operation(seen.key, level, request_id, compare_and_set=cas)
        return await self._caller.call(operation, _if_done(operation.key, _written), deadline, retry, sure)

    async def put_if_absent(self, key: Data, value: Data, *, ttl: float | None = None, level: Level = Level.UNSPECIFIED,
                            deadline: float | None = None, retry: Retry | None = None, sure: bool = False,
                            request_id: str = "") -> Written:
        """cp: raises ConditionFailed if the key has a value."""
        absent = Item._of(to_bytes(key), kv.Item(), Receipt._of(kv.Receipt()))
        return await self.cas(absent, value, ttl=ttl, level=level, deadline=deadline, retry=retry, sure=sure,
                              request_id=request_id)

    async def add(self, key: Data, amount: int, *, ttl: float | None = None, level: Level = Level.UNSPECIFIED,
                  deadline: float | None = None, retry: Retry | None = None, sure: bool = False,
                  request_id: str = "") -> int:
        """cp, and ap counters: adds to a decimal number, and returns the sum. An absent key counts as 0.

        The sum of an ap counter includes only the increments that the coordinator has received.
        """
        increment = kv.IncrementOperation(delta=integer(amount), ttl_ms=to_ms(ttl))
        operation = self._operation(key, level, request_id, increment=increment)
        return await self._caller.call(operation, _if_done(operation.key, _sum), deadline, retry, sure)

    async def add_elements(self, key: Data, elements: Iterable[Data], *, level: Level = Level.UNSPECIFIED,
                           deadline: float | None = None, retry: Retry | None = None) -> Written:
        """ap sets: adds up to 1,024 elements. Item.values has the set."""
        operation = self._operation(key, level, add=kv.AddOperation(elements=_elements_of(elements)))
        return await self._caller.call(operation, _if_done(operation.key, _written), deadline, retry)

    async def remove_elements(self, key: Data, elements: Iterable[Data], *, level: Level = Level.UNSPECIFIED,
                              deadline: float | None = None, retry: Retry | None = None) -> Written:
        """ap sets: removes up to 1,024 elements. A concurrent add wins."""
        operation = self._operation(key, level, remove=kv.RemoveOperation(elements=_elements_of(elements)))
        return await self._caller.call(operation, _if_done(operation.key, _written), deadline, retry)

    def txn(self) -> Txn:
        """cp: begins to build a transaction. Nothing is sent before its commit()."""
        return Txn(self)

    async def delete_range(self, keys: Range, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None,
                           retry: Retry | None = None, progress: Callable[[int], None] | None = None) -> int:
        """cp: returns how many keys were deleted.

        It is not atomic: if it ends halfway, it raises Unknown, and can be repeated. Only Range.all()
        deletes everything, not an empty prefix. The deadline is for each step of up to 1,024 keys.
        After each, `progress` gets the number of keys deleted so far.
        """
        if not isinstance(keys, Range):
            raise TypeError("pass a Range, such as Range.prefix('cart:')")
        if keys == Range.prefix(""):
            raise NotDone("invalid", "an empty prefix would delete every key", "use Range.all() to delete all keys")
        whole = self._operation(keys._first, level, delete_range=kv.DeleteRangeOperation(end=keys._end))
        partitions = (await self._caller.nodes.keyspace(self.name, self._caller.until(deadline))).partitions
        recorded, last = self._caller.history.begin(whole), None
        try:
            deleted = await self._delete_in_steps(whole, [one.id for one in partitions], deadline, retry, progress)
            last = kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, results={"deleted": deleted})
            return deleted
        except Failure as failure:
            last = refusal(failure.code, failure.why, kv.OUTCOME_NOT_DONE if isinstance(failure, NotDone) else kv.OUTCOME_UNKNOWN)
            raise
        finally:
            if recorded:
                self._caller.history.end(whole, recorded, last)

    async def _delete_in_steps(self, whole: kv.Operation, partitions: list[int], deadline: float | None,
                               retry: Retry | None, progress: Callable[[int], None] | None) -> int:
        deleted = 0
        try:
            for partition in partitions:
                first: bytes | None = whole.key
                while first is not None:
                    operation = kv.Operation(keyspace=self.name, key=first, level=whole.level, partition=partition,
                                             delete_range=whole.delete_range)
                    reply = await self._caller.call(operation, _if_done(b"", lambda reply, _: reply), deadline, retry)
                    deleted += reply.results.deleted
                    if progress:
                        progress(deleted)
                    # A repeated answer has its next_key too: nodes drop it only if a client id has many open writes.
                    first = reply.results.next_key or None
        except Failure as failure:
            if isinstance(failure, NotDone) and not deleted:
                raise
            why = f"the range may be partly deleted: {failure.code}: {failure.why}; keys deleted so far: {deleted}"
            hint = "retry with a longer deadline, which applies to each step" if failure.code == "timeout" else "retry"
            raise Unknown("timeout", why, hint) from None
        return deleted

    async def watch(self, keys: Data | Range, *, position: str = "", deadline: float | None = None) -> Watch:
        """cp: watches a range or a prefix, from now or from an earlier position.

        When this returns, the watch has started and reports every later change.
        """
        until = self._caller.until(deadline)
        await self._caller.nodes.keyspace(self.name, until)
        watch = Watch(self._caller.nodes, self.name, _to_range(keys), position.strip())
        await watch._begin(until)
        return watch

    async def lock(self, key: Data, *, holder: str | None = None, lease: float = 10.0, wait: float = 0.0) -> Lock:
        """cp: acquires a lock. If it is still held after `wait`, this raises ConditionFailed.

        The exception's `current[0].value` is the holder.
        `holder` must be unique among the lock's clients; by default it is a random name.
        """
        lock = Lock(self._caller, self.name, to_bytes(key), holder, lease)
        await lock._take(wait)
        return lock

    async def resolve(self, unknown: Unknown, *, deadline: float | None = None) -> Any:
        """cp: asks for the outcome of an unknown write. Returns or raises what the write would have.

        After NotDone, no delayed attempt can take effect. It raises Unknown again while no leader answers.
        An add() to an ap counter that has a request id is sent again.
        """
        if unknown._resolve is None:
            raise Unknown(unknown.code, unknown.why, "only a single write to a cp keyspace can be resolved, "
                          "or an add() to an ap counter that has a request id")
        return await unknown._resolve(deadline)


class Txn(Builder):
    def __init__(self, keyspace: Keyspace) -> None:
        super().__init__(keyspace.name)
        self._owner = keyspace

    async def commit(self, *, level: Level = Level.UNSPECIFIED, deadline: float | None = None, retry: Retry | None = None,
                     sure: bool = False, request_id: str = "") -> Committed:
        """Raises ConditionFailed, as cas() does, if a condition does not hold."""
        built = operation_of(self._draft)
        operation = self._owner._operation(built.key, level, request_id, txn=built.txn)
        return await self._owner._caller.call(operation, lambda reply: committed(built.txn, reply), deadline, retry, sure)
