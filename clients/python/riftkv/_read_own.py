"""Read your own writes: a get returns nothing older than the client has seen of that key."""
from __future__ import annotations

import collections
import itertools

from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

KEYS_MAX = 4096
AP_WRITES = {"put", "delete", "add", "remove", "increment"}
# Above every log index. A transaction across partitions has a token for each, but this client cannot
# tell which one belongs to a key. A linearizable get needs none, and returns the right one.
TOKEN_UNKNOWN = 2**64


class ReadOwn:
    def __init__(self) -> None:
        # By the id of the keyspace and the key. cp: a log index, or a unique number from TOKEN_UNKNOWN on.
        # ap: hlc and dot.
        self._newest: collections.OrderedDict[tuple[int, bytes], tuple[int, ...]] = collections.OrderedDict()
        self._unknown_tokens = itertools.count(TOKEN_UNKNOWN)

    def demand(self, keyspace: admin.Keyspace, operation: kv.Operation) -> int | None:
        """Returns the unknown token that the reply will replace, if any. Pass it to note()."""
        verb = operation.WhichOneof("verb")
        seen = self._newest.get((keyspace.id, operation.key))
        if keyspace.mode == admin.MODE_CP:
            token = seen[0] if seen and verb == "get" else 0
            if token < TOKEN_UNKNOWN:
                operation.token = token
                return None
            operation.max_staleness_ms = 0
            if (operation.level or keyspace.read) == kv.LEVEL_ONE:
                operation.level = kv.LEVEL_MAJORITY
            return token
        operation.mints_token = verb == "get"
        # With bare wall clocks, a write cannot supersede a given version.
        if seen and (verb == "get" or (verb in AP_WRITES and not keyspace.wall_clock)):
            hlc, node, incarnation, sequence = seen
            operation.seen.CopyFrom(kv.Version(hlc=hlc, dot_node=node, dot_incarnation=incarnation, dot_sequence=sequence))
        return None

    def note(self, keyspace: admin.Keyspace, operation: kv.Operation, reply: kv.Reply, demanded: int | None) -> None:
        version = reply.version
        is_cp = keyspace.mode == admin.MODE_CP
        seen = (reply.receipt.index,) if is_cp else (version.hlc, version.dot_node, version.dot_incarnation,
                                                     version.dot_sequence)
        is_spanning = operation.WhichOneof("verb") in ("scan", "multi_get", "delete_range")  # not the key's partition
        if reply.outcome != kv.OUTCOME_DONE or is_spanning:
            return
        # The reply to a retry may have lost its parts together with its items.
        may_span = operation.HasField("txn") and (len(reply.results.parts) > 1
                                                  or (reply.receipt.duplicate and not reply.results.items))
        for key in {operation.key, *(step.key for step in operation.txn.then_steps)} if seen[0] or may_span else ():
            new = (next(self._unknown_tokens),) if may_span and (key != operation.key or not seen[0]) else seen
            old = self._newest.pop((keyspace.id, key), new)
            self._newest[keyspace.id, key] = new if old[0] == demanded else max(old, new)
        while len(self._newest) > KEYS_MAX:
            self._newest.popitem(last=False)
