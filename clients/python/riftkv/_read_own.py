"""Read your own writes: a get returns nothing older than the client has seen of that key."""
from __future__ import annotations

import collections

from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

KEYS_MAX = 4096
AP_WRITES = {"put", "delete", "add", "remove", "increment"}


class ReadOwn:
    def __init__(self) -> None:
        # By the id of the keyspace and the key. cp: a log index. ap: hlc and dot.
        self._newest: collections.OrderedDict[tuple[int, bytes], tuple[int, ...]] = collections.OrderedDict()

    def demand(self, keyspace: admin.Keyspace, operation: kv.Operation) -> None:
        verb = operation.WhichOneof("verb")
        seen = self._newest.get((keyspace.id, operation.key))
        if keyspace.mode == admin.MODE_CP:
            operation.token = seen[0] if seen and verb == "get" else 0
            return
        operation.mints_token = verb == "get"
        # With bare wall clocks, a write cannot supersede a given version.
        if seen and (verb == "get" or (verb in AP_WRITES and not keyspace.wall_clock)):
            hlc, node, incarnation, sequence = seen
            operation.seen.CopyFrom(kv.Version(hlc=hlc, dot_node=node, dot_incarnation=incarnation, dot_sequence=sequence))

    def note(self, keyspace: admin.Keyspace, operation: kv.Operation, reply: kv.Reply) -> None:
        version = reply.version
        is_cp = keyspace.mode == admin.MODE_CP
        seen = (reply.receipt.index,) if is_cp else (version.hlc, version.dot_node, version.dot_incarnation,
                                                     version.dot_sequence)
        is_spanning = operation.WhichOneof("verb") in ("scan", "multi_get", "delete_range")  # not the key's partition
        if reply.outcome != kv.OUTCOME_DONE or not seen[0] or is_spanning:
            return
        for key in {operation.key, *(step.key for step in operation.txn.then_steps)}:
            self._newest[keyspace.id, key] = max(self._newest.pop((keyspace.id, key), seen), seen)
        while len(self._newest) > KEYS_MAX:
            self._newest.popitem(last=False)
