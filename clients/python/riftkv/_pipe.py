"""KvService.Pipe: a stream that carries many small requests to one node in batches."""
from __future__ import annotations

import asyncio
import contextlib
import itertools
import os
import queue
import threading
import weakref
from typing import Any, Callable, Iterator

import grpc

from riftkv._clock import Timer, monotonic
from riftkv._copy import Copy, tagged
from riftkv._gevent import new_queue, pause_thread
from riftkv._nodes import refusal, reply_of, tell
from riftkv.v1 import kv_pb2 as kv

ACCEPTED = "rift-pipe-accepted"
OPERATIONS_TAG = kv.PipeRequest.OPERATIONS_FIELD_NUMBER << 3 | 2
BUDGET_TAG = kv.Operation.BUDGET_MS_FIELD_NUMBER << 3
BATCH_OPERATIONS_MAX = 1024  # the node's limit
BATCH_BYTES_MAX = 64 * 2**10  # the node begins a batch only when all of it has arrived
EARLY_BATCH_MIN = 32
YIELD_TIME = 1e-5  # for the writer to take the interpreter's lock
OPEN_BYTES_MAX = 3 * 2**20  # the node refuses what exceeds 4 MiB
OVERHEAD_BYTES = 256  # at least what the node adds to that count for a request, or a part of one
SMALL_BYTES_MAX = 16 * 2**10  # a larger request or reply would hold up those behind it
REPLIES_BYTES_MAX = 2**20  # in one message; more show that replies queue up in the node
OPEN_PATIENCE = 0.05  # for the node to accept the stream; then requests stop waiting for it
IDLE_FOR = 1.0  # then the stream ends, and with it its threads
FORK_PATIENCE = 0.2  # for those threads to end


def _budget_ms(left: float) -> int:
    """Leaves time for the reply to travel, as a node does with the deadline of a call."""
    margin = 0.25 if left > 8 else left / 32 if left > 0.48 else min(left / 2, 0.015)
    return int((left - margin) * 1000) if left > 0.004 else 1


def _encode(batch: dict[int, Copy]) -> bytes:
    parts, now = [kv.PipeRequest(ids=list(batch)).SerializeToString()], monotonic()
    for copy in batch.values():
        budget = tagged(BUDGET_TAG, _budget_ms(copy.until - now))
        parts += tagged(OPERATIONS_TAG, len(copy.data) + len(budget)), copy.data, budget
    return b"".join(parts)


class Pipe:
    """The event loop adds and answers copies. A thread of gRPC writes them, and one of this class reads.

    A copy counts as sent from the moment at which the writer takes it. `divert` gets the copies that
    have had no effect and need a call of their own.
    """

    def __init__(self, address: str, channel: Any, metadata: object, divert: Callable[[Copy], None]) -> None:
        self.channel = channel
        self.loop = asyncio.get_running_loop()
        self.is_accepted = False
        self.has_ended = False
        #: When the last message with large replies arrived; 0: never.
        self.bulky_at = 0.0
        self._address = address
        self._divert = divert
        self._lock = threading.RLock()  # for has_ended, _unsent and _sent
        self._unsent: dict[Copy, None] = {}  # in their order
        self._sent: dict[int, Copy] = {}  # by id, until the node answers: so long it counts their bytes
        self._open_bytes = 0
        self._is_overdue = False
        self._early_batch = EARLY_BATCH_MIN
        self._wakes: queue.SimpleQueue[None] = new_queue()
        self._threads: queue.SimpleQueue[threading.Thread] = new_queue()  # gRPC's writer and poller
        self._call = channel.stream_stream("/riftkv.v1.KvService/Pipe")(self._write(), metadata=metadata)
        self._reader = threading.Thread(target=self._read, name="riftkv-pipe", daemon=True)
        if not self._call.add_callback(self._note_thread):  # the call has failed already
            self._threads.put(self._reader)
        try:
            self._reader.start()
        except RuntimeError:
            self.end_if_idle()
            raise
        _pipes.add(weakref.ref(self, _pipes.discard))
        # The tasks that are ready now may keep the reader from running for longer than that.
        self.loop.call_soon(lambda: Timer(monotonic() + OPEN_PATIENCE, self._stop_waiting))

    def offer(self, copy: Copy) -> bool:
        """Returns False if the copy must go another way."""
        if self._open_bytes + copy.size + OVERHEAD_BYTES > OPEN_BYTES_MAX:
            return False
        if not self.is_accepted and (self._is_overdue or copy.until - monotonic() < 10 * OPEN_PATIENCE):
            return False
        with self._lock:
            if self.has_ended:
                return False
            if not self._unsent:  # after the other tasks that are ready, whose copies join the batch
                self.loop.call_soon(self._wakes.put, None)
            self._unsent[copy] = None
        self._open_bytes += copy.size + OVERHEAD_BYTES
        copy.expire = self._expire
        if len(self._unsent) == self._early_batch:
            self._write_early()
        return True

    def _write_early(self) -> None:
        """The node works on half of the requests while the loop makes the others. Otherwise they take turns."""
        self._early_batch = max(self._early_batch, len(self._sent) // 2)
        self._wakes.put(None)
        pause_thread(YIELD_TIME)

    def end_if_idle(self) -> None:
        """From any thread."""
        with self._lock:
            if self._unsent or any(copy.reply is None for copy in self._sent.values()):
                return
            self.has_ended = True
        self._call.cancel()

    def join(self, until: float) -> None:
        """Waits for the threads of a stream that has ended. Call it once."""
        with contextlib.suppress(queue.Empty):
            for thread in [self._reader, *(self._threads.get(timeout=max(until - monotonic(), 0)) for _ in range(2))]:
                thread.join(until - monotonic())

    def _note_thread(self) -> None:
        self._threads.put(threading.current_thread())

    def _expire(self, copy: Copy) -> None:
        with self._lock:
            self._unsent.pop(copy, None)
        if copy.batch:
            copy.answer(refusal("timeout", f"{self._address}: no response in time", kv.OUTCOME_UNKNOWN))
        else:
            self._open_bytes -= copy.size + OVERHEAD_BYTES
            copy.answer(refusal("unreachable", f"{self._address}: the request could not be sent in time"))

    def _take_unsent(self) -> list[Copy]:
        with self._lock:
            copies, self._unsent = list(self._unsent), {}
        self._open_bytes -= sum(copy.size + OVERHEAD_BYTES for copy in copies)
        return copies

    def _stop_waiting(self) -> None:
        self._is_overdue = True
        if not self.is_accepted and not self.has_ended:
            for copy in self._take_unsent():
                self._divert(copy)

    def _write(self) -> Iterator[bytes]:
        """Sends nothing before the node has accepted the stream, so a failure to connect leaves no doubt."""
        self._note_thread()
        ids, number = itertools.count(1), 1
        while not self.has_ended:
            try:
                self._wakes.get(timeout=IDLE_FOR)
            except queue.Empty:
                self.end_if_idle()
            while self.is_accepted and self._unsent and not self.has_ended:
                if batch := self._take_batch(ids, number):
                    number += 1
                    yield _encode(batch)

    def _take_batch(self, ids: Iterator[int], number: int) -> dict[int, Copy]:
        batch: dict[int, Copy] = {}
        with self._lock:
            size, now = 0, monotonic()
            for copy in [] if self.has_ended else list(itertools.islice(self._unsent, BATCH_OPERATIONS_MAX)):
                size += copy.size
                if batch and size > BATCH_BYTES_MAX:
                    break
                del self._unsent[copy]
                if copy.until > now:  # otherwise its operation is about to cancel it
                    batch[next(ids)], copy.batch = copy, number
            self._sent.update(batch)
        return batch

    def _read(self) -> None:
        """Never waits for the event loop: a node drops a slow reader, and waits for the end of a closing stream."""
        error, taken = None, None
        try:
            self.is_accepted = any(key == ACCEPTED for key, _ in self._call.initial_metadata() or ())
            self._wakes.put(None)
            for data in self._call:
                response = kv.PipeResponse.FromString(data)
                tell(self.loop, self._deliver, response, len(data))
                if response.HasField("closing"):
                    taken = response.closing.requests_taken
                    break
        except grpc.RpcError as failure:
            error = failure.with_traceback(None)
        finally:
            with self._lock:
                self.has_ended = True
            self._call.cancel()
            self._wakes.put(None)
            tell(self.loop, self._end, error, taken)

    def _deliver(self, response: kv.PipeResponse, size: int) -> None:
        if response.ids and size > min(SMALL_BYTES_MAX * len(response.ids), REPLIES_BYTES_MAX):
            self.bulky_at = monotonic()
        self._early_batch = max(EARLY_BATCH_MIN, len(self._sent) // 2, self._early_batch * 7 // 8)
        with self._lock:
            copies = [self._sent.pop(number, None) for number in response.ids]
        for copy, reply in zip(copies, response.replies):
            if copy is None:
                continue
            self._open_bytes -= copy.size + OVERHEAD_BYTES
            if self.bulky_at and not copy.is_write and copy.reply is None and reply.code == "overloaded":
                self._divert(copy)  # a stream has less room for replies than calls have
            else:
                copy.answer(reply)

    def _end(self, error: Any, taken: int | None) -> None:
        """`taken` is the number of batches that a stopping node has accepted."""
        with self._lock:
            sent, self._sent = self._sent, {}
        for copy in (*sent.values(), *self._take_unsent()):
            if taken is not None and not 0 < copy.batch <= taken:
                copy.answer(refusal("not_ready", f"{self._address}: this node is stopping"))
            elif copy.batch and copy.is_write:  # the status is that of the stream, and proves nothing about a request
                why = (error and error.details()) or "the stream has ended"
                copy.answer(refusal("disconnected", f"{self._address}: {why}", kv.OUTCOME_UNKNOWN))
            elif error and error.code() == grpc.StatusCode.UNAVAILABLE:
                copy.answer(reply_of(self._address, error))
            elif copy.reply is None:  # the node may still serve a call, or else says why not
                self._divert(copy)


_pipes: set[weakref.ref[Pipe]] = set()  # unlike a WeakSet, it is copied in one step


def _end_idle_pipes() -> None:
    """To gRPC, an idle stream is an active call. A child that is forked during one may hang."""
    pipes, until = [pipe for reference in _pipes.copy() if (pipe := reference())], monotonic() + FORK_PATIENCE
    for pipe in pipes:
        pipe.end_if_idle()
    for pipe in pipes:
        if pipe.has_ended:
            _pipes.discard(weakref.ref(pipe))
            pipe.join(until)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_end_idle_pipes, after_in_child=_pipes.clear)
