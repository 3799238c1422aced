"""Builds transactions and reads their answers, for both kinds of client."""
from __future__ import annotations

import operator
import re
from typing import TYPE_CHECKING, Protocol, TypeVar

from riftkv._caller import failure_of
from riftkv._errors import ConditionFailed, NotDone
from riftkv._values import Committed, Data, Item, Part, Receipt, Version, to_bytes, to_ms
from riftkv.v1 import kv_pb2 as kv

if TYPE_CHECKING:
    Self = TypeVar("Self", bound="Builder")

OPERATIONS_MAX = 128
BYTES_MAX = 2**20
STEP_OVERHEAD_BYTES = 64  # as nodes count them
ORDERS = {"less_than": operator.lt, "at_most": operator.le, "greater_than": operator.gt, "at_least": operator.ge}


class Fence(Protocol):
    @property
    def keyspace(self) -> str: ...

    @property
    def key(self) -> bytes: ...

    @property
    def fence(self) -> int: ...


def unchanged(seen: Item) -> kv.Condition:
    if not isinstance(seen, Item):
        raise TypeError(f"pass an Item returned by a read, not a {type(seen).__name__}")
    return kv.Condition(version=seen.version.revision) if seen.found else kv.Condition(absent=kv.Absent())


def integer(number: int | None) -> int:
    """Protobuf refuses other types, but would take None for a field that is not set."""
    if number is None:
        raise TypeError("pass an int, not None")
    return number


class Builder:
    """If all conditions hold, all steps run atomically. If not, commit() raises ConditionFailed.

    The keys may be any of the keyspace. At most 128 conditions and steps, or else 1,024 gets, which
    read one consistent state.
    """

    def __init__(self, keyspace: str) -> None:
        self._keyspace = keyspace
        self._draft = kv.TxnOperation()

    def _compare(self: Self, key: Data, condition: kv.Condition) -> Self:
        self._draft.compares.append(kv.Compare(key=to_bytes(key), condition=condition))
        return self

    def _step(self: Self, step: kv.Step) -> Self:
        self._draft.then_steps.append(step)
        return self

    def if_unchanged(self: Self, seen: Item) -> Self:
        """The key has not been written since `seen` was read. If it was absent, it still is."""
        condition = unchanged(seen)
        return self._compare(seen.key, condition)

    def if_version(self: Self, key: Data, version: Version) -> Self:
        if not isinstance(version, Version):
            raise TypeError(f"pass the Version of an item or a write, not a {type(version).__name__}")
        return self._compare(key, kv.Condition(version=version.revision))

    def if_equals(self: Self, key: Data, value: Data) -> Self:
        return self._compare(key, kv.Condition(value=to_bytes(value)))

    def if_absent(self: Self, key: Data) -> Self:
        return self._compare(key, kv.Condition(absent=kv.Absent()))

    def if_exists(self: Self, key: Data) -> Self:
        return self._compare(key, kv.Condition(exists=kv.Exists()))

    def if_held(self: Self, lock: Fence) -> Self:
        if isinstance(lock, (str, bytes)):
            raise TypeError("pass the Lock that lock() has returned, not its key")
        if lock.keyspace != self._keyspace:
            raise NotDone("invalid", f"the lock belongs to another keyspace: {lock.keyspace}")
        return self._compare(lock.key, kv.Condition(created=lock.fence))

    def if_less_than(self: Self, key: Data, number: int) -> Self:
        """Compares the value as a number. An absent key counts as 0, and other text fails the condition."""
        return self._compare(key, kv.Condition(less_than=integer(number)))

    def if_at_most(self: Self, key: Data, number: int) -> Self:
        """Compares the value as a number. An absent key counts as 0, and other text fails the condition."""
        return self._compare(key, kv.Condition(at_most=integer(number)))

    def if_greater_than(self: Self, key: Data, number: int) -> Self:
        """Compares the value as a number. An absent key counts as 0, and other text fails the condition."""
        return self._compare(key, kv.Condition(greater_than=integer(number)))

    def if_at_least(self: Self, key: Data, number: int) -> Self:
        """Compares the value as a number. An absent key counts as 0, and other text fails the condition."""
        return self._compare(key, kv.Condition(at_least=integer(number)))

    def get(self: Self, key: Data) -> Self:
        return self._step(kv.Step(key=to_bytes(key), get=kv.GetOperation()))

    def put(self: Self, key: Data, value: Data, *, ttl: float | None = None) -> Self:
        return self._step(kv.Step(key=to_bytes(key), put=kv.PutOperation(value=to_bytes(value), ttl_ms=to_ms(ttl))))

    def add(self: Self, key: Data, amount: int, *, ttl: float | None = None) -> Self:
        return self._step(kv.Step(key=to_bytes(key), increment=kv.IncrementOperation(delta=integer(amount), ttl_ms=to_ms(ttl))))

    def delete(self: Self, key: Data) -> Self:
        return self._step(kv.Step(key=to_bytes(key), delete=kv.DeleteOperation()))


def operation_of(draft: kv.TxnOperation) -> kv.Operation:
    """If there is room, the transaction reads the compared keys when a condition fails."""
    if not draft.compares and not draft.then_steps:
        raise NotDone("invalid", "the transaction is empty", "add a condition or a step before commit()")
    keys = [compare.key for compare in draft.compares]
    operation = kv.Operation(key=keys[0] if keys else draft.then_steps[0].key, txn=draft)
    count = 2 * len(keys) + len(draft.then_steps)
    if count <= OPERATIONS_MAX and draft.ByteSize() + sum(map(len, keys)) + count * STEP_OVERHEAD_BYTES <= BYTES_MAX:
        operation.txn.else_steps.extend(kv.Step(key=key, get=kv.GetOperation()) for key in keys)
    return operation


def _fits(step: kv.Step, item: kv.Item) -> bool:
    if step.HasField("put") or step.HasField("increment"):
        return item.key == step.key and item.found and bool(item.value) == step.HasField("increment")
    return item.key == step.key


def _items_of(txn: kv.TxnOperation, reply: kv.Reply) -> list[kv.Item]:
    """A duplicate repeats the response to the first write with its request id, in that write's order."""
    items = list(reply.results.items)
    if not reply.receipt.duplicate or not items:
        return items
    steps = txn.then_steps
    places = sorted(range(len(steps)), key=lambda place: steps[place].key)
    placed = dict(zip(places, sorted(items, key=lambda item: item.key)))
    if len(items) != len(steps) or not all(_fits(steps[place], item) for place, item in placed.items()):
        return []
    return [placed[place] for place in range(len(steps))]


def _number_in(item: kv.Item) -> int | None:
    """Reads a value as nodes do, which is stricter than int()."""
    if not item.found:
        return 0
    digits = re.fullmatch(rb"(-?)0*([0-9]{1,19})", item.value)
    number = int(digits[1] + digits[2]) if digits else None
    return number if number is not None and -2**63 <= number < 2**63 else None


def _holds(condition: kv.Condition, item: kv.Item) -> bool:
    kind = condition.WhichOneof("kind")
    if kind in ORDERS:
        number = _number_in(item)
        return number is not None and bool(ORDERS[kind](number, getattr(condition, kind)))
    if kind == "absent" or not item.found:
        return kind == "absent" and not item.found
    found = {"version": item.version.modify_revision, "created": item.version.create_revision, "value": item.value}
    return kind not in found or bool(found[kind] == getattr(condition, kind))


def _false_condition(txn: kv.TxnOperation, reply: kv.Reply) -> str:
    """Names the key of the first condition that failed. A duplicate may lack the values."""
    items = {} if reply.receipt.duplicate else {item.key: item for item in reply.results.items}
    return next((f"it failed on the key {compare.key!r}" for compare in txn.compares
                 if compare.key in items and not _holds(compare.condition, items[compare.key])), "")


def committed(txn: kv.TxnOperation, reply: kv.Reply) -> Committed:
    # Without a get of its own, only the gets of the compared keys can have read too much. They run
    # when a condition has failed.
    reads = any(step.HasField("get") for step in txn.then_steps)
    read_too_much = reply.code == "too_large" and reply.receipt.index > 0 and not reads
    if reply.outcome != kv.OUTCOME_DONE and not read_too_much:
        raise failure_of(reply)
    receipt = Receipt._of(reply.receipt)
    if not reply.results.succeeded:
        failure = ConditionFailed("condition_failed", "the condition did not hold", _false_condition(txn, reply))
        failure.current = [Item._of(item.key, item, receipt) for item in reply.results.items]
        raise failure
    items = _items_of(txn, reply)
    # A put is answered without its value. A delete says whether the key had one.
    for step, item in zip(txn.then_steps, items):
        item.found = item.found and not step.HasField("delete")
        item.value = step.put.value if step.HasField("put") else item.value
    parts = tuple(Part(part.partition, part.revision) for part in reply.results.parts)
    return Committed(tuple(Item._of(item.key, item, receipt) for item in items), receipt, parts)
