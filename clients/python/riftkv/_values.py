"""The values that calls take and return."""
from __future__ import annotations

import enum
import functools
import math
import re
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Literal, TypeVar, Union

from riftkv.v1 import kv_pb2 as kv

Data = Union[str, bytes]  # text is stored as UTF-8
T = TypeVar("T")


class NoValue(LookupError):
    """The result does not contain the requested value, for example because the key is absent."""


def to_bytes(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"keys and values must be str or bytes, not {type(data).__name__}")


def to_ms(ttl: float | None) -> int:
    """A time to live as the nodes take it, where 0 means for ever."""
    if ttl is None:
        return 0
    if isinstance(ttl, timedelta):
        raise TypeError("a TTL must be a number of seconds; use total_seconds()")
    if not 0 < ttl < math.inf:
        raise ValueError(f"a TTL must be a positive number of seconds, or None, not {ttl}")
    return min(math.ceil(ttl * 1000), 2**63)


class Level(enum.IntEnum):
    """The consistency level: how many replicas must acknowledge a read or write."""

    UNSPECIFIED = 0  # the keyspace's default
    ONE = 1
    MAJORITY = 2
    ALL = 3
    ANY = 4  # ap writes: one durable write is enough, even on a fallback replica
    LOCAL_MAJORITY = 5  # ap: a majority of the replicas in the client's region
    EACH_MAJORITY = 6  # ap: a majority of the replicas in every region
    # Cassandra's names.
    QUORUM = 2
    LOCAL_QUORUM = 5
    EACH_QUORUM = 6

    @staticmethod
    def parse(name: str) -> Level:
        """Takes the name of a level in any letter case, such as "one" or "LOCAL_QUORUM"."""
        try:
            return Level[name.upper().replace("-", "_")]
        except KeyError:
            raise ValueError(f"unknown consistency level {name!r}; use one of {', '.join(Level.__members__)}") from None


_LEVELS = {int(level): level for level in Level}


def to_level(number: int) -> Level:
    """A level that only newer nodes know is UNSPECIFIED."""
    return _LEVELS.get(number) or _LEVELS[0]


@dataclass(frozen=True)
class Retry:
    """The retry policy. With any policy, a write takes effect at most once."""

    attempts_max: int = 0  # the first one included; 0: until the deadline
    back_off_min: float = 0.01  # doubles up to the maximum, with jitter
    back_off_max: float = 1.0


@dataclass(frozen=True)
class Version:
    """Identifies the write that produced a value. Treat it as opaque."""

    revision: int = 0  # cp: grows with every change of the key
    _stamp: tuple[int, ...] = field(default=(), repr=False)  # ap

    @staticmethod
    def _of(message: kv.Version) -> Version:
        hlc = message.hlc
        stamp = (hlc, message.dot_node, message.dot_incarnation, message.dot_sequence) if hlc else ()
        return Version(message.modify_revision, stamp)


@dataclass(frozen=True)
class Receipt:
    """How a request was served. Nodes are given by number: 3 is n3, and 0 is none."""

    asked: Level
    reached: Level
    acknowledged_by: tuple[int, ...]
    served_by: int
    leader: int
    staleness_bound: float | None  # of a read, if a bound is known
    hints_left: int  # ap: replicas with a pending hint
    superseded: bool  # ap: a newer write had won already
    duplicate: bool  # an earlier attempt had taken effect
    degraded: bool  # served below the requested level
    region: str = ""  # of served_by; empty if the cluster has no regions

    @staticmethod
    def _of(message: kv.Receipt) -> Receipt:
        return _receipt(message.SerializeToString())


@functools.lru_cache(maxsize=64)
def _receipt(data: bytes) -> Receipt:
    """The receipts of a batch are mostly equal, and each field is slow to read."""
    message = kv.Receipt.FromString(data)
    bound = message.staleness_bound_ns / 1e9 if message.HasField("staleness_bound_ns") else None
    return Receipt(to_level(message.asked), to_level(message.reached), tuple(message.acknowledged_by), message.served_by,
                   message.leader, bound, message.hints_left, message.superseded, message.duplicate,
                   message.degraded, message.region)


@dataclass(frozen=True)
class Item:
    """The result of reading a key. It is true if the key was found."""

    key: bytes
    found: bool
    _value: bytes | None
    version: Version
    receipt: Receipt = field(repr=False, compare=False)
    #: The causal context of the siblings, for put() and delete(). Empty in other keyspaces.
    context: bytes = field(default=b"", repr=False)
    _values: tuple[bytes, ...] = ()  # instead of _value: a set, or several siblings

    @staticmethod
    def _of(key: bytes, message: kv.Item | kv.Reply, receipt: Receipt, has_value: bool = True) -> Item:
        context, values = message.collection.context, tuple(message.collection.values)
        is_one = len(values) <= (1 if context else 0)  # only siblings have a context
        value = message.value if message.found and has_value and is_one else None
        return Item(key, message.found, value, Version._of(message.version), receipt, context, () if is_one else values)

    def __bool__(self) -> bool:
        return self.found

    @property
    def value(self) -> bytes:
        """Raises NoValue if the key was absent, if only keys were read, or if it holds a set or several siblings."""
        if not self.found:
            raise NoValue(f"the key {self.key!r} is absent; check `found` first, or use value_or()")
        if self._values:
            what = f"{len(self._values)} siblings" if self.context else "a set"
            raise NoValue(f"the key {self.key!r} holds {what}, not one value; use `values`")
        if self._value is None:
            raise NoValue(f"this result contains the key {self.key!r} but not its value; read it with get()")
        return self._value

    @property
    def values(self) -> list[bytes]:
        """The siblings, the oldest first, or the elements of a set, sorted.

        Any other key has one value, or none if it was absent. Raises NoValue if only keys were read.
        """
        return [self.value] if self.found and not self._values else list(self._values)

    def value_or(self, absent: T) -> bytes | T:
        return self.value if self.found else absent

    @property
    def text(self) -> str:
        return self.value.decode()

    @property
    def number(self) -> int:
        """The value as add() reads it: a decimal number, and 0 if the key is absent."""
        digits = self.value_or(b"0")
        if not re.fullmatch(rb"-?[0-9]+", digits):
            raise NoValue(f"the key {self.key!r} does not hold a decimal integer; use `value`")
        return int(digits)


@dataclass(frozen=True)
class Written:
    version: Version
    receipt: Receipt


@dataclass(frozen=True)
class Deleted:
    _existed: bool | None
    receipt: Receipt

    @property
    def existed(self) -> bool:
        """cp: whether the key had a value. Raises NoValue in an ap keyspace."""
        if self._existed is None:
            raise NoValue("an ap keyspace does not report whether a deleted key existed; read the key first")
        return self._existed


@dataclass(frozen=True)
class Part:
    """One partition of a two-phase commit."""

    partition: int  #: its id in the cluster, not the number in a name such as bank/0
    #: 0 if nothing was written there, or if the response does not tell, as after a retry. The version
    #: of a written item then has revision 0 too, and meets no condition: read the key.
    revision: int


@dataclass(frozen=True)
class Committed:
    _steps: tuple[Item, ...]
    receipt: Receipt
    parts: tuple[Part, ...] = ()  # empty if the transaction needed no two-phase commit

    def step(self, index: int) -> Item:
        """The item after a step. Steps are numbered from 0, and conditions do not count."""
        if not self._steps:
            raise NoValue("the transaction committed, but the response has no step results; read the keys with get()")
        return self._steps[index]


@dataclass(frozen=True)
class Change:
    kind: Literal["put", "deleted", "expired"]
    item: Item  # the key after the change


@dataclass(frozen=True)
class Changes:
    """Store `position` with the effects of the events, and watch from it after a restart."""

    events: list[Change]
    position: str


@dataclass(frozen=True)
class Range:
    """A range of keys, in byte order. Make one with the functions below."""

    _first: bytes
    _end: bytes  # empty: the end of the keyspace
    _kind: Literal["all", "part", "key"] = "part"

    @staticmethod
    def all() -> Range:
        return Range(b"", b"", "all")

    @staticmethod
    def prefix(prefix: Data) -> Range:
        stem = to_bytes(prefix).rstrip(b"\xff")
        return Range(to_bytes(prefix), stem and stem[:-1] + bytes([stem[-1] + 1]))

    @staticmethod
    def between(first: Data, end: Data | None) -> Range:
        """`end` is not included. None is the end of the keyspace."""
        return Range(to_bytes(first), b"" if end is None else to_bytes(end) or b"\0")

    @staticmethod
    def key(key: Data) -> Range:
        return Range(to_bytes(key), to_bytes(key) + b"\0", "key")
