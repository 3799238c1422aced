"""Read your own writes: a get returns nothing older than the client has seen of that key."""
from __future__ import annotations

import collections
import itertools

from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

KEYS_MAX = 4096
AP_WRITES = {"put", "delete", "add", "remove", "increment"}


class ReadOwn:
    """A transaction across partitions has a token for each, but this client knows no key's partition.

    So it marks those keys. The next get is linearizable: it needs no token, and returns the right one.
    """

    def __init__(self) -> None:
        # By the id of the keyspace and the key. cp: a log index, and a mark or 0. ap: hlc and dot.
        self._newest: collections.OrderedDict[tuple[int, bytes], tuple[int, ...]] = collections.OrderedDict()
        self._marks = itertools.count(1)

    def demand(self, keyspace: admin.Keyspace, operation: kv.Operation) -> int:
        """Returns the mark that the reply will clear, or 0. Pass it to note()."""
        verb = operation.WhichOneof("verb")
        seen = self._newest.get((keyspace.id, operation.key))
        if keyspace.mode == admin.MODE_CP:
            operation.token, mark = seen if seen and verb == "get" else (0, 0)
            if mark and (operation.level or keyspace.read) != kv.LEVEL_ALL:
                operation.level, operation.max_staleness_ms = kv.LEVEL_MAJORITY, 0
            return mark
        operation.mints_token = verb == "get"
        # With bare wall clocks, a write cannot supersede a given version.
        if seen and (verb == "get" or (verb in AP_WRITES and not keyspace.wall_clock)):
            hlc, node, incarnation, sequence = seen
            operation.seen.CopyFrom(kv.Version(hlc=hlc, dot_node=node, dot_incarnation=incarnation, dot_sequence=sequence))
        return 0

    def note(self, keyspace: admin.Keyspace, operation: kv.Operation, reply: kv.Reply, cleared: int) -> None:
        is_spanning = operation.WhichOneof("verb") in ("scan", "multi_get", "delete_range")  # not the key's partition
        if reply.outcome != kv.OUTCOME_DONE or is_spanning:
            return
        if keyspace.mode == admin.MODE_CP:
            self._note_index(keyspace, operation, reply, cleared)
        elif (version := reply.version).hlc:
            seen = (version.hlc, version.dot_node, version.dot_incarnation, version.dot_sequence)
            self._newest[keyspace.id, operation.key] = max(self._newest.pop((keyspace.id, operation.key), seen), seen)
        while len(self._newest) > KEYS_MAX:
            self._newest.popitem(last=False)

    def _note_index(self, keyspace: admin.Keyspace, operation: kv.Operation, reply: kv.Reply, cleared: int) -> None:
        # The reply to a retry may have lost its parts together with its items.
        may_span = len(reply.results.parts) > 1 or (reply.receipt.duplicate and not reply.results.items)
        for key in {operation.key, *(step.key for step in (*operation.txn.then_steps, *operation.txn.else_steps))}:
            index, mark = self._newest.pop((keyspace.id, key), (0, 0))
            if may_span and (key != operation.key or not reply.receipt.index):
                self._newest[keyspace.id, key] = index, next(self._marks)
            else:
                self._newest[keyspace.id, key] = max(index, reply.receipt.index), 0 if mark == cleared else mark
