"""Sends an operation until it has an outcome, and never so that it could take effect twice.

A blocking call may begin on another thread, beside the event loop. There it only reads the
client's state or changes it in single steps. Before anything else, it moves to the loop.
"""
from __future__ import annotations

import asyncio
import collections
import functools
import math
import secrets
import threading
from datetime import timedelta
from typing import Callable, TypeVar

from riftkv._back_off import BackOff
from riftkv._clock import boot_time, monotonic
from riftkv._copy import Copy, Waits
from riftkv._direct import hand_over
from riftkv._errors import ConditionFailed, Failure, NotDone, Unknown
from riftkv._history import History
from riftkv._nodes import MESSAGE_BYTES_MAX, Nodes, closing, refusal
from riftkv._read_own import ReadOwn
from riftkv._retry import READS, is_settled, may_pass
from riftkv._route import Route
from riftkv._sender import Sender
from riftkv._values import Item, Level, Receipt, Retry
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

T = TypeVar("T")

# The longest that a request may take. Nodes keep the answer to a write for twice as long at least,
# so within this time it is safe to send it again.
BUDGET_MAX = 60.0
REMEMBERED_FOR = 110.0  # those two minutes, less what the clocks may differ
ATTEMPT_TIMEOUT = 1.0  # then an operation that is safe to repeat is sent to another node too
PROBE_TIMEOUT = 0.5
SLOW_LINE_BYTES_PER_SECOND = 125_000
REFUSAL_TIME = 0.05  # with less time left, one more copy would only make a known outcome unknown
# Another ap owner may serve after these.
ELSEWHERE = {"level_unreachable", "disk_full", "clock_skewed", "token_not_met"}
ABSENT = {"unreachable", "disconnected", "not_ready", "timeout"}
GONE = {"unreachable", "disconnected", "leadership_lost"}
PROMPT_COPIES = 3  # one through a follower, one to the dead leader, and one more


class _Lane:
    """A client id with one write at a time. So the client needs to know no key's partition."""

    def __init__(self) -> None:
        self._id = kv.OpId(client_high=secrets.randbits(64) | 1, client_low=secrets.randbits(64), first=True)
        self._sequence = 2**62  # an ap keyspace takes these for request ids; it would ignore lower ones

    def next(self) -> kv.OpId:
        self._id.sequence = self._id.floor = self._sequence = self._sequence + 1
        return self._id


def _has_id(keyspace: admin.Keyspace, verb: str | None) -> bool:
    return keyspace.mode == admin.MODE_CP and verb not in READS


def _is_counted_once(keyspace: admin.Keyspace, operation: kv.Operation) -> bool:
    """Whether this is the only kind of ap write that may be sent again after an unknown outcome."""
    return keyspace.merge == admin.MERGE_COUNTER and operation.HasField("increment") and bool(operation.request_id)


def _may_span_partitions(keyspace: admin.Keyspace, txn: kv.TxnOperation) -> bool:
    def placed_by(key: bytes) -> bytes:
        tag, closing_brace, _ = key.partition(b"{")[2].partition(b"}")
        return tag if tag and closing_brace else key
    keys = [compare.key for compare in txn.compares] + [step.key for step in (*txn.then_steps, *txn.else_steps)]
    return len(keyspace.partitions) > 1 and len(set(map(placed_by, keys))) > 1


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


def _copy_of(operation: kv.Operation, nodes: Nodes, address: str, is_write: bool, until: float, rounds: int = 0) -> Copy:
    operation.map_epoch = nodes.epoch
    data = operation.SerializeToString()
    due = monotonic() + ATTEMPT_TIMEOUT * (1 + rounds) + len(data) / SLOW_LINE_BYTES_PER_SECOND
    return Copy(address, operation, data, is_write, until, due if due < until else until)


class _Attempts:
    """The copies of one operation, and what their answers prove."""

    def __init__(self, caller: Caller, keyspace: admin.Keyspace, operation: kv.Operation, retry: Retry,
                 insists: bool = False, first: Copy | None = None) -> None:
        self._insists = insists  # also where a refusal is unlikely to pass soon
        self._caller = caller
        self._nodes = caller.nodes
        self._keyspace = keyspace
        self._operation = operation
        self._retry = retry
        self._route = Route(caller.nodes, keyspace, operation, first is not None)
        self._back_off = caller.back_offs[keyspace.name]
        self._verb = operation.WhichOneof("verb") or ""
        self._is_read = self._verb in READS
        self._is_repeatable = self._is_read or keyspace.mode == admin.MODE_CP or _is_counted_once(keyspace, operation)
        self._open = [first] if first else []  # those whose answers are not judged yet
        self._sent = len(self._open)
        self._unable: set[str] = set()
        self._doubt: kv.Reply | None = None  # the last answer that left the outcome open
        self._refusal: kv.Reply | None = None
        self._was_last_refused = False
        self._last_code = ""

    async def run(self, until: float) -> kv.Reply:
        if self._route.is_confined and not self._route.near:
            await self._caller.move_to_loop()
            await self._nodes.try_fetch_map(until)
            self._route = Route(self._nodes, self._keyspace, self._operation, False)
            if not self._route.addresses():
                return refusal("level_unreachable", f"the cluster has no node in this client's region '{self._nodes.region}'; "
                               "connect again with another region, or use MAJORITY")
        address = ""
        try:
            if self._open:
                address = self._open[0].address
                if (last := await self._follow(self._open[0])) is not None:
                    return last
            while self._may_send(until):
                # Prefers a node that has no copy yet and has not said that it cannot serve.
                address = self._route.next(address, self._unable.union(copy.address for copy in self._open))
                copy = self._new_copy(address, until)
                if self._caller.is_on_loop():
                    self._caller.sender.send(copy, self._verb, monotonic())
                elif (last := await self._send_directly(copy)) is not None:
                    return last
                if (last := await self._follow(copy)) is not None:
                    return last
            while self._open:
                if (last := await self._take_last(until)) is not None:
                    return last
            return self._verdict(refusal("not_ready", "the deadline passed before the request was sent"))
        finally:
            self._back_off.leave(self)
            for copy in self._open:
                copy.cancel()

    async def _follow(self, copy: Copy) -> kv.Reply | None:
        """Returns the result of the operation, or None when it is time for the next copy."""
        if self._verb == "txn" and _may_span_partitions(self._keyspace, self._operation.txn):
            await self._wait_while_node_lives(copy)
        last = await self._take(copy.address, copy.due)
        if last is None and not self._unable and not self._open and self._may_send(copy.until) and not self._is_failing_over():
            end = copy.until - 2 * REFUSAL_TIME  # one pause is cut short, for a last copy
            await self._back_off.wait(self, self._sent, self._retry, end if monotonic() < end else end + REFUSAL_TIME)
        return last

    async def _wait_while_node_lives(self, copy: Copy) -> None:
        """Postpones the next copy of a transaction, which would compete with this one for the same locks."""
        def is_waiting() -> bool:
            return all(each.reply is None for each in self._open)
        while is_waiting() and copy.due < copy.until:
            await self._caller.waits.for_any(self._open, copy.due)
            if not is_waiting() or self._nodes.is_closed or await self._nodes.probe(copy.address, PROBE_TIMEOUT) is not None:
                return
            copy.due = min(monotonic() + ATTEMPT_TIMEOUT, copy.until)

    def _may_send(self, until: float) -> bool:
        is_used_up = 0 < self._retry.attempts_max <= self._sent or (self._open and not self._is_repeatable)
        needed = REFUSAL_TIME if self._sent else 0
        return not is_used_up and not self._nodes.is_closed and until - monotonic() > needed

    def _new_copy(self, address: str, until: float) -> Copy:
        rounds = min(self._sent // len(self._route.addresses()), 3) if self._open else 0
        if self._sent:
            self._caller.resends += 1
        self._sent += 1
        copy = _copy_of(self._operation, self._nodes, address, not self._is_read, until, rounds)
        self._open.append(copy)
        return copy

    async def _send_directly(self, copy: Copy) -> kv.Reply | None:
        """Returns the result, if it leaves nothing to do for the event loop. Otherwise the call is now on the loop."""
        await hand_over(copy)
        reply = copy.reply
        if reply is not None and is_settled(reply) and reply.receipt.map_epoch <= self._nodes.epoch:
            if self._back_off.is_calm:
                self._nodes.learn(self._keyspace, copy.address, reply, copy.address in self._route.near)
                return reply
        is_unsent = reply is None and not self._caller.is_on_loop()
        await self._caller.move_to_loop()
        if is_unsent:
            self._caller.sender.send(copy, self._verb, monotonic())
        return None

    def _is_failing_over(self) -> bool:
        """After a leader's crash, the other nodes hold a request until they have a new one. So it needs no pause.

        A program that limits the attempts relies on its pauses to outlast a fault.
        """
        is_early = self._sent < min(PROMPT_COPIES, len(self._route.addresses())) and not self._retry.attempts_max
        return is_early and self._last_code in GONE and self._keyspace.mode == admin.MODE_CP

    def _pop_answer(self) -> tuple[str, kv.Reply] | None:
        for copy in self._open:
            if copy.reply is not None:
                self._open.remove(copy)
                return copy.address, copy.reply
        return None

    async def _take(self, asked: str | None, until: float) -> kv.Reply | None:
        """Waits for the next answer. Returns the result of the operation, if that ends it."""
        if not (answer := self._pop_answer()):
            await self._caller.waits.for_any(self._open, until)
            if not (answer := self._pop_answer()):
                if asked:
                    self._nodes.avoid(self._keyspace.name, asked)
                return None
        last = self._judge(*answer)
        if last is None and self._open and asked:
            until = min(monotonic() + self._retry.back_off_min + REFUSAL_TIME, self._open[0].until)
            while monotonic() < until and any(copy.reply is None for copy in self._open):
                await self._caller.waits.for_any(self._open, until)
            return self._judge(*answer) if (answer := self._pop_answer()) else None
        return last

    async def _take_last(self, until: float) -> kv.Reply | None:
        if monotonic() < until:
            return await self._take(None, until)
        for copy in self._open:
            if copy.expire:
                copy.cancel()
        return await self._take(None, math.inf)

    def _judge(self, address: str, reply: kv.Reply) -> kv.Reply | None:
        is_near = address in self._route.near
        self._nodes.learn(self._keyspace, address, reply, is_near)
        if is_settled(reply):
            if not self._back_off.is_calm and reply.receipt.read_path != kv.READ_PATH_LOCAL:
                self._back_off.served()
            return reply
        _explain_unknown_level(self._operation, reply)
        self._last_code = reply.code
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
        self.sender = Sender(nodes)
        self.waits = Waits()
        self._home: tuple[int | None, asyncio.AbstractEventLoop] | None = None
        self.back_offs: dict[str, BackOff] = collections.defaultdict(BackOff)
        self._idle_lanes: list[_Lane] = []
        self._read_own = ReadOwn() if read_own else None
        self.history = History(nodes)
        nodes.on_new_map = self._wake_all

    def _wake_all(self) -> None:
        for back_off in self.back_offs.copy().values():
            back_off.wake()

    def share(self, thread: threading.Thread, loop: asyncio.AbstractEventLoop) -> None:
        """Lets calls begin on other threads than this one, which runs the client's event loop."""
        self._home = thread.ident, loop

    def is_on_loop(self) -> bool:
        return self._home is None or self._home[0] == threading.get_ident()

    async def move_to_loop(self) -> None:
        if not self.is_on_loop():
            await hand_over(None)

    def until(self, deadline: float | None) -> float:
        if isinstance(deadline, timedelta):
            raise TypeError("a deadline must be a number of seconds; use total_seconds()")
        return monotonic() + min(self.deadline if deadline is None else deadline, BUDGET_MAX)

    async def call(self, operation: kv.Operation, make: Callable[[kv.Reply], T], deadline: float | None = None,
                   retry: Retry | None = None, sure: bool = False) -> T:
        """Returns `make(reply)`, which raises the Failure of a reply that is not done."""
        if self.nodes.is_closed:
            raise closing()
        if operation.ByteSize() > MESSAGE_BYTES_MAX // 2:
            raise NotDone("too_large", f"the request is {operation.ByteSize()} bytes long", "values are limited to 1 MiB")
        begun, born = monotonic(), boot_time()
        end = self.until(BUDGET_MAX if sure and deadline is None else deadline)
        until = min(self.until(None), (begun + end) / 2) if sure else end
        keyspace = self.nodes.keyspaces.get(operation.keyspace)
        if keyspace is None or self._read_own or self.nodes.credentials.is_reload_due():
            await self.move_to_loop()
            keyspace = await self.nodes.keyspace(operation.keyspace, until)
        if sure and keyspace.mode != admin.MODE_CP:
            advice = ("give the increment a request id and retry until it is done"
                      if keyspace.merge == admin.MERGE_COUNTER else "retry the write if its outcome is unknown")
            raise NotDone("unsupported", f"{keyspace.name} is an ap keyspace, which cannot look up whether an "
                          "unacknowledged write took effect", advice + ", or use a cp keyspace")
        verb = operation.WhichOneof("verb") or ""
        lane = self._take_lane(operation) if _has_id(keyspace, verb) and not operation.request_id else None
        mark = self._read_own.demand(keyspace, operation) if self._read_own else 0
        # The steps of a range delete are recorded as one call.
        recorded, last = self.history.begin(operation) if verb != "delete_range" else [], None
        try:
            reply = await self._attempt(keyspace, operation, verb, retry or self.retry, until)
            if sure and reply.outcome == kv.OUTCOME_UNKNOWN:
                reply = await self._settle(keyspace, operation, born, end)
            last = reply
        finally:
            if recorded:
                self.history.end(operation, recorded, last)
        if lane and reply.code == "unsupported" and await self._is_replaced(keyspace, until):
            operation.ClearField("op")
            return await self.call(operation, make, end - monotonic(), retry, sure)
        # A lane whose write is in doubt is not used again, so the nodes keep that answer. Nor is one that
        # an ap counter has taken for a request id, in a keyspace that has replaced the cp one.
        if lane and reply.outcome in (kv.OUTCOME_DONE, kv.OUTCOME_NOT_DONE) and not reply.version.hlc:
            self._idle_lanes.append(lane)
        return self._finish(keyspace, operation, make, mark, born, reply)

    async def _attempt(self, keyspace: admin.Keyspace, operation: kv.Operation, verb: str, retry: Retry,
                       until: float) -> kv.Reply:
        """Most operations are done with their first copy. They need no route, and no account of their attempts."""
        nodes, name, now = self.nodes, keyspace.name, monotonic()
        if nodes.has_region or nodes.is_closed or now >= until or not self.is_on_loop():
            return await _Attempts(self, keyspace, operation, retry).run(until)
        copy = _copy_of(operation, nodes, nodes.favourite(name), verb not in READS, until)
        self.sender.send(copy, verb, now)
        try:
            await self.waits.for_any([copy], copy.due)
        except BaseException:
            copy.cancel()
            raise
        reply = copy.reply
        if reply is None or reply.outcome != kv.OUTCOME_DONE or not self.back_offs[name].is_calm:
            return await _Attempts(self, keyspace, operation, retry, first=copy).run(until)
        nodes.learn(keyspace, copy.address, reply)
        return reply

    def _finish(self, keyspace: admin.Keyspace, operation: kv.Operation, make: Callable[[kv.Reply], T], mark: int,
                born: float, reply: kv.Reply) -> T:
        if self._read_own:
            self._read_own.note(keyspace, operation, reply, mark)
        try:
            return make(reply)
        except Unknown as unknown:
            if _has_id(keyspace, operation.WhichOneof("verb")) or _is_counted_once(keyspace, operation):
                # The node's hint names operation ids, which a program cannot set.
                # After dedup_expired, neither resolve() nor a request id helps.
                if unknown.code != "dedup_expired":
                    unknown.hint = "pass this exception to resolve(); without the same request_id, a new call may apply twice"
                unknown._resolve = functools.partial(self._resolve, keyspace, operation, make, mark, born)
            raise

    async def _resolve(self, keyspace: admin.Keyspace, operation: kv.Operation, make: Callable[[kv.Reply], T], mark: int,
                       born: float, within: float | None) -> T:
        if self._home and not self.is_on_loop() and not self.nodes.is_closed:  # asked through another client
            at_home = self._resolve(keyspace, operation, make, mark, born, within)
            return await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(at_home, self._home[1]))
        reply = await self._settle(keyspace, operation, born, self.until(within))
        return self._finish(keyspace, operation, make, mark, born, reply)

    def _take_lane(self, operation: kv.Operation) -> _Lane:
        try:
            lane = self._idle_lanes.pop()
        except IndexError:
            lane = _Lane()
        operation.op.CopyFrom(lane.next())
        return lane

    async def _is_replaced(self, keyspace: admin.Keyspace, until: float) -> bool:
        """Whether the keyspace was dropped and created again, perhaps in the other mode."""
        await self.move_to_loop()
        await self.nodes.fetch_map(until)
        return (await self.nodes.keyspace(keyspace.name, until)).id != keyspace.id

    async def _settle(self, keyspace: admin.Keyspace, write: kv.Operation, born: float, until: float) -> kv.Reply:
        """Asks for the outcome of an unknown write, which began at `born` by boot_time()."""
        if write.request_id:
            # Only another copy of the write can tell.
            left = born + BUDGET_MAX - boot_time()
            reply = refusal("dedup_expired", "the write is too old to retry safely")
            if left > 0:
                reply = await _Attempts(self, keyspace, write, Retry(), True).run(min(until, monotonic() + left))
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
