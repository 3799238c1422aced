"""Sends an operation until it has an outcome, and never so that it could take effect twice."""
from __future__ import annotations

import asyncio
import collections
import secrets
import time
from dataclasses import dataclass
from typing import Callable, TypeVar

from riftkv._back_off import BackOff
from riftkv._errors import ConditionFailed, Failure, NotDone, Unknown
from riftkv._history import History
from riftkv._nodes import MESSAGE_BYTES_MAX, Nodes, closing, refusal
from riftkv._read_own import ReadOwn
from riftkv._retry import READS, is_settled, may_pass
from riftkv._route import Route
from riftkv._values import Item, Level, Receipt, Retry
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

T = TypeVar("T")

# The longest that a request may take. Nodes keep the answer to a write for twice as long at least,
# so within this time it is safe to send it again.
BUDGET_MAX = 60.0
REMEMBERED_FOR = 110.0  # those two minutes, less what the clocks may differ
ATTEMPT_TIMEOUT = 1.0  # then an operation that is safe to repeat is sent to another node too
SLOW_LINE_BYTES_PER_SECOND = 125_000
REFUSAL_TIME = 0.05  # with less time left, one more copy would only make a known outcome unknown
# Another ap owner may serve after these.
ELSEWHERE = {"level_unreachable", "disk_full", "clock_skewed", "token_not_met"}
ABSENT = {"unreachable", "disconnected", "not_ready", "timeout"}


def boot_time() -> float:
    """Counts the time for which the machine was suspended too, where the system can tell."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()


@dataclass
class _Lane:
    """A client id with one write at a time. So the client needs to know no key's partition."""

    high: int
    low: int
    sequence: int = 2**62  # an ap keyspace takes these for request ids; it would ignore lower ones

    def next(self) -> kv.OpId:
        self.sequence += 1
        return kv.OpId(client_high=self.high, client_low=self.low, sequence=self.sequence, floor=self.sequence, first=True)


def _is_counted_once(keyspace: admin.Keyspace, operation: kv.Operation) -> bool:
    """Whether this is the only kind of ap write that may be sent again after an unknown outcome."""
    return keyspace.merge == admin.MERGE_COUNTER and operation.HasField("increment") and bool(operation.request_id)


def _explain_unknown_level(operation: kv.Operation, reply: kv.Reply) -> None:
    """Rewords the refusal of a release without regional levels. No code or outcome depends on the text."""
    if reply.code == "invalid" and reply.why.startswith("unknown consistency level"):
        reply.why = f"the node runs an earlier release, which has no consistency level {Level(operation.level).name}"
        reply.hint = "upgrade all nodes, or use MAJORITY"


def failure_of(reply: kv.Reply, key: bytes = b"") -> Failure:
    if reply.outcome != kv.OUTCOME_NOT_DONE:
        return Unknown(reply.code, reply.why, reply.hint)
    if reply.code != "condition_failed":
        return NotDone(reply.code, reply.why, reply.hint)
    failure = ConditionFailed(reply.code, reply.why, reply.hint)
    # A repeated answer may lack the value, if that was too large to be kept.
    has_value = not reply.receipt.duplicate or bool(reply.value)
    failure.current = [Item._of(key, reply, Receipt._of(reply.receipt), has_value)] if key else []
    return failure


class _Attempts:
    """The copies of one operation, and what their answers prove."""

    def __init__(self, caller: Caller, keyspace: admin.Keyspace, operation: kv.Operation, retry: Retry,
                 insists: bool = False) -> None:
        self._insists = insists  # also where a refusal is unlikely to pass soon
        self._caller = caller
        self._nodes = caller.nodes
        self._keyspace = keyspace
        self._operation = operation
        self._retry = retry
        self._route = Route(caller.nodes, keyspace, operation)
        self._is_read = operation.WhichOneof("verb") in READS
        self._is_repeatable = self._is_read or keyspace.mode == admin.MODE_CP or _is_counted_once(keyspace, operation)
        self._open: dict[asyncio.Task[kv.Reply], str] = {}  # unanswered copies, and their addresses
        self._sent = 0
        self._unable: set[str] = set()
        self._doubt: kv.Reply | None = None  # the last answer that left the outcome open
        self._refusal: kv.Reply | None = None
        self._was_last_refused = False

    async def run(self, until: float) -> kv.Reply:
        if self._route.is_confined and not self._route.near:
            await self._nodes.try_fetch_map(until)
            self._route = Route(self._nodes, self._keyspace, self._operation)
            if not self._route.addresses():
                return refusal("level_unreachable", f"the cluster has no node in this client's region '{self._nodes.region}'; "
                               "connect again with another region, or use MAJORITY")
        back_off = self._caller.back_offs[self._keyspace.name]
        address = ""
        try:
            while self._may_send(until):
                # Prefers a node that has no copy yet and has not said that it cannot serve.
                address = self._route.next(address, self._unable.union(self._open.values()))
                self._send(address, until)
                if (last := await self._take(address, min(until, time.monotonic() + self._patience()))) is not None:
                    return last
                if not self._unable and not self._open and self._may_send(until):
                    await back_off.wait(self, self._sent, self._retry, until - 2 * REFUSAL_TIME)
            while self._open:
                if (last := await self._take(None, None)) is not None:
                    return last
            return self._verdict(refusal("not_ready", "the deadline passed before the request was sent"))
        finally:
            back_off.leave(self)
            for task in self._open:
                task.cancel()

    def _may_send(self, until: float) -> bool:
        is_used_up = 0 < self._retry.attempts_max <= self._sent or (self._open and not self._is_repeatable)
        needed = REFUSAL_TIME if self._sent else 0
        return not is_used_up and not self._nodes.is_closed and until - time.monotonic() > needed

    def _patience(self) -> float:
        rounds = (self._sent - 1) // len(self._route.addresses()) if len(self._open) > 1 else 0
        return ATTEMPT_TIMEOUT * (1 + min(rounds, 3)) + self._operation.ByteSize() / SLOW_LINE_BYTES_PER_SECOND

    def _send(self, address: str, until: float) -> None:
        self._caller.resends += self._sent > 0
        self._sent += 1
        self._operation.map_epoch = self._nodes.map.epoch
        sending = self._nodes.send(address, self._operation, until - time.monotonic())
        self._open[asyncio.ensure_future(sending)] = address

    async def _take(self, asked: str | None, until: float | None) -> kv.Reply | None:
        """Waits for the next answer. Returns the result of the operation, if that ends it."""
        timeout = None if until is None else until - time.monotonic()
        ended, _ = await asyncio.wait(self._open, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        if not ended:
            self._nodes.avoid(self._keyspace.name, asked or "")
            return None
        task = ended.pop()
        last = self._judge(self._open.pop(task), task.result())
        if last is None and self._open and asked is not None:
            await asyncio.wait(self._open, timeout=self._retry.back_off_min + REFUSAL_TIME)
            return await self._take(None, time.monotonic()) if any(task.done() for task in self._open) else None
        return last

    def _judge(self, address: str, reply: kv.Reply) -> kv.Reply | None:
        is_near = address in self._route.near
        self._nodes.learn(self._keyspace, address, reply, is_near)
        _explain_unknown_level(self._operation, reply)
        if is_settled(reply):
            if reply.receipt.read_path != kv.READ_PATH_LOCAL:
                self._caller.back_offs[self._keyspace.name].served()
            return reply
        if reply.code in ABSENT:
            self._nodes.avoid(self._keyspace.name, address)
            if self._route.is_confined:  # no other node will tell that the region has new members
                self._nodes.refresh_map()
        if reply.outcome != kv.OUTCOME_NOT_DONE:
            reply.outcome = kv.OUTCOME_UNKNOWN  # also for an outcome that only newer nodes know
            self._doubt = reply
        elif reply.code != "unreachable" or self._refusal is None or self._refusal.code == "unreachable":
            self._refusal = reply  # an answer of a node says more than a closed port
        self._was_last_refused = reply is self._refusal
        if not may_pass(reply) or (self._doubt and not self._is_repeatable):
            return self._verdict(reply)
        if (reply.code in ELSEWHERE and not self._insists) or (reply.code == "unreachable" and self._unable):
            self._unable.add(address)
            if (self._keyspace.mode == admin.MODE_CP and not is_near) or self._unable.issuperset(self._route.addresses()):
                return self._verdict(reply)
        else:
            self._unable.clear()
        return None

    def _verdict(self, otherwise: kv.Reply) -> kv.Reply:
        """The refusal of one copy says nothing about the others."""
        if self._is_read:
            reply = self._refusal or self._doubt or otherwise
            reply.outcome = kv.OUTCOME_NOT_DONE
            return reply
        if self._doubt is None and not self._open:
            return self._refusal or otherwise
        reply = self._doubt or refusal("timeout", "an attempt got no response", kv.OUTCOME_UNKNOWN)
        if self._refusal:
            order = ("an earlier attempt", "the last one") if self._was_last_refused else ("an attempt", "another")
            reply.why = (f"{order[0]} may have taken effect ({reply.why}); {order[1]} was refused: "
                         f"{self._refusal.code}: {self._refusal.why}")
        return reply


class Caller:
    def __init__(self, nodes: Nodes, deadline: float, retry: Retry, read_own: bool) -> None:
        self.nodes = nodes
        self.deadline = deadline
        self.retry = retry
        self.resends = 0
        self.back_offs: dict[str, BackOff] = collections.defaultdict(BackOff)
        self._idle_lanes: list[_Lane] = []
        self._read_own = ReadOwn() if read_own else None
        self._history = History(nodes)
        nodes.on_new_map = self._wake_all

    def _wake_all(self) -> None:
        for back_off in self.back_offs.values():
            back_off.wake()

    def until(self, deadline: float | None) -> float:
        return time.monotonic() + min(self.deadline if deadline is None else deadline, BUDGET_MAX)

    async def call(self, operation: kv.Operation, make: Callable[[kv.Reply], T], deadline: float | None = None,
                   retry: Retry | None = None, sure: bool = False) -> T:
        """Returns `make(reply)`, which raises the Failure of a reply that is not done."""
        if self.nodes.is_closed:
            raise closing()
        if operation.ByteSize() > MESSAGE_BYTES_MAX // 2:
            raise NotDone("too_large", f"the request is {operation.ByteSize()} bytes long", "values are limited to 1 MiB")
        begun, born = time.monotonic(), boot_time()
        end = self.until(BUDGET_MAX if sure and deadline is None else deadline)
        until = min(self.until(None), (begun + end) / 2) if sure else end
        keyspace = await self.nodes.keyspace(operation.keyspace, until)
        if sure and keyspace.mode != admin.MODE_CP:
            advice = ("give the increment a request id and retry until it is done"
                      if keyspace.merge == admin.MERGE_COUNTER else "retry the write if its outcome is unknown")
            raise NotDone("unsupported", f"{keyspace.name} is an ap keyspace, which cannot look up whether an "
                          "unacknowledged write took effect", advice + ", or use a cp keyspace")
        has_id = keyspace.mode == admin.MODE_CP and operation.WhichOneof("verb") not in READS
        lane = self._take_lane(operation) if has_id and not operation.request_id else None
        mark = self._read_own.demand(keyspace, operation) if self._read_own else 0
        with self._history.follow(operation) as record:
            reply = await _Attempts(self, keyspace, operation, retry or self.retry).run(until)
            if sure and reply.outcome == kv.OUTCOME_UNKNOWN:
                reply = await self._settle(keyspace, operation, born, end)
            record(reply)
        if lane and reply.code == "unsupported" and await self._is_replaced(keyspace, until):
            operation.ClearField("op")
            return await self.call(operation, make, end - time.monotonic(), retry, sure)
        # A lane whose write is in doubt is not used again, so the nodes keep that answer. Nor is one that
        # an ap counter has taken for a request id, in a keyspace that has replaced the cp one.
        if lane and reply.outcome in (kv.OUTCOME_DONE, kv.OUTCOME_NOT_DONE) and not reply.version.hlc:
            self._idle_lanes.append(lane)

        def finish(last: kv.Reply) -> T:
            if self._read_own:
                self._read_own.note(keyspace, operation, last, mark)
            try:
                return make(last)
            except Unknown as unknown:
                unknown._resolve = resolve if has_id or _is_counted_once(keyspace, operation) else None
                raise

        async def resolve(within: float | None) -> T:
            return finish(await self._settle(keyspace, operation, born, self.until(within)))

        return finish(reply)

    def _take_lane(self, operation: kv.Operation) -> _Lane:
        lane = self._idle_lanes.pop() if self._idle_lanes else _Lane(secrets.randbits(64) | 1, secrets.randbits(64))
        operation.op.CopyFrom(lane.next())
        return lane

    async def _is_replaced(self, keyspace: admin.Keyspace, until: float) -> bool:
        """Whether the keyspace was dropped and created again, perhaps in the other mode."""
        await self.nodes.fetch_map(until)
        return (await self.nodes.keyspace(keyspace.name, until)).id != keyspace.id

    async def _settle(self, keyspace: admin.Keyspace, write: kv.Operation, born: float, until: float) -> kv.Reply:
        """Asks for the outcome of an unknown write, which began at `born` by boot_time()."""
        if write.request_id:
            # Only another copy of the write can tell.
            left = born + BUDGET_MAX - boot_time()
            reply = refusal("dedup_expired", "the write is too old to retry safely")
            if left > 0:
                reply = await _Attempts(self, keyspace, write, Retry(), True).run(min(until, time.monotonic() + left))
        else:
            question = kv.Operation(keyspace=write.keyspace, key=write.key, partition=write.partition, op=write.op,
                                    level=kv.LEVEL_MAJORITY, resolve=kv.ResolveOperation())
            reply = await _Attempts(self, keyspace, question, Retry(), True).run(until)
            # The partition has not heard of this lane, and refuses the write from now on.
            # It cannot have forgotten the lane so soon.
            if reply.code == "dedup_expired" and boot_time() - born < REMEMBERED_FOR:
                reply = refusal("refused", "the write was not applied, and will be rejected if it arrives later")
        if not is_settled(reply):
            reply.outcome = kv.OUTCOME_UNKNOWN
        return reply
