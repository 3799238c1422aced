"""How a blocking call sends its first copy without the event loop. The main thread runs none of this."""
from __future__ import annotations

import types
from typing import Generator

import grpc

from riftkv._clock import GrpcTimeout, monotonic
from riftkv._copy import Copy, tagged
from riftkv._nodes import EXECUTE, Nodes, closing, is_connected, refusal, reply_of
from riftkv.v1 import kv_pb2 as kv

OPERATION_TAG = kv.ExecuteRequest.OPERATION_FIELD_NUMBER << 3 | 2


@types.coroutine
def hand_over(copy: Copy | None) -> Generator[Copy | None, None, None]:
    """Suspends a call that runs beside the event loop. Its thread then sends the copy.

    The call continues there with the reply, or with none if the copy was not sent. If the reply is late,
    or without a copy, the call continues on the event loop.
    """
    yield copy


class Line:
    """A channel for one call at a time. Without TLS, it shares the connection of the client's other channel to the node.

    Only closing its channel ends a blocking call of gRPC.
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
            timeout = GrpcTimeout(copy.until - monotonic())
            return kv.ExecuteResponse.FromString(self._execute(request, timeout, self._metadata)).reply
        except grpc.RpcError as error:
            return reply_of(copy.address, error, copy.is_write)
        except Exception as error:  # such as that of a closed channel
            return refusal("disconnected", f"{copy.address}: {error!r}", kv.OUTCOME_UNKNOWN)

    def close(self) -> None:
        self.is_closed = True
        self._channel.close()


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
