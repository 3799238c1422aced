"""How a blocking call sends its first copy from its own thread, and waits there for the reply."""
from __future__ import annotations

import contextlib
import threading
import time
import types
from typing import Generator

import grpc

from riftkv._copy import Copy, tagged
from riftkv._nodes import EXECUTE, Nodes, closing, is_connected, refusal, reply_of
from riftkv.v1 import kv_pb2 as kv

OPERATION_TAG = kv.ExecuteRequest.OPERATION_FIELD_NUMBER << 3 | 2
# Closed channels. Their finalizer takes their lock, and so could block the thread that collects them.
_abandoned: list[object] = []
ABANDONED_MAX = 16  # gRPC never frees an interrupted call, and may keep its connection
# Newer versions of gRPC take this lock of the whole process for a moment of each call.
_grpc_lock = getattr(getattr(grpc, "_observability", None), "_plugin_lock", None)
GRPC_LOCK = _grpc_lock if isinstance(_grpc_lock, type(threading.RLock())) else threading.RLock()


def release_grpc_lock() -> int:
    """A signal may have interrupted this thread in that moment. Returns how often the thread held the lock."""
    depth = 0
    try:
        while True:
            GRPC_LOCK.release()
            depth += 1
    except RuntimeError:
        return depth


def may_send_directly() -> bool:
    """Signal handlers run only on the main thread."""
    return len(_abandoned) < ABANDONED_MAX or threading.get_ident() != threading.main_thread().ident


@types.coroutine
def hand_over(copy: Copy | None) -> Generator[Copy | None, None, None]:
    """Suspends a call that runs on the program's thread, which then sends the copy.

    The call continues there with the reply, or with none if the copy was not sent. If the reply is late,
    or without a copy, the call continues on the event loop.
    """
    yield copy


class Line:
    """A channel for one call at a time. Without TLS, it shares the connection of the client's other channel to the node.

    Only closing its channel ends a blocking call of gRPC. Also, a signal may interrupt the call while
    it holds the channel's lock, so the event loop must never wait for that lock.
    """

    def __init__(self, nodes: Nodes, address: str) -> None:
        self.renewed_at = nodes.renewed_at
        self.is_closed = False
        self._nodes = nodes
        self._channel = nodes.new_channel(address)
        self._metadata = nodes.credentials.metadata(address) or None
        self._execute = self._channel.unary_unary(EXECUTE)

    def connect(self) -> bool:
        """Does not wait. Until it returns True, copies go by the event loop, which can tell that one was not sent."""
        try:
            return is_connected(self._channel, connects=True)
        except ValueError:  # how gRPC refuses a closed channel
            if not self.is_closed:
                raise
            return False

    def exchange(self, copy: Copy) -> kv.Reply:
        try:
            if self._nodes.is_closed:
                return refusal(closing().code, closing().why)
            request = tagged(OPERATION_TAG, len(copy.data)) + copy.data
            return kv.ExecuteResponse.FromString(self._execute(request, copy.until - time.monotonic(), self._metadata)).reply
        except grpc.RpcError as error:
            return reply_of(copy.address, error, copy.is_write)
        except ValueError:
            if not self.is_closed:
                raise
            return refusal("disconnected", f"{copy.address}: the call was cancelled", kv.OUTCOME_UNKNOWN)

    def abandon(self) -> None:
        """On the thread whose call was interrupted. That thread may now hold the channel's lock for ever."""
        self.is_closed = True
        release_grpc_lock()
        _abandoned.append(self._channel)
        self._channel.close()

    def close(self) -> None:
        """From any thread."""
        was_closed, self.is_closed = self.is_closed, True
        if not was_closed:
            with contextlib.suppress(RuntimeError):  # the interpreter exits
                threading.Thread(target=self._channel.close, name="riftkv-close", daemon=True).start()


class Lines:
    """One thread at a time takes a line. The event loop closes them."""

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._lines: dict[str, Line] = {}

    def to(self, address: str) -> Line:
        line = self._lines.get(address)
        if line and line.renewed_at != self._nodes.renewed_at:
            line.close()
        if not line or line.is_closed:
            line = self._lines[address] = Line(self._nodes, address)
        return line

    def close(self) -> None:
        for line in self._lines.copy().values():
            line.close()
