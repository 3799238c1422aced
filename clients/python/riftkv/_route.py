"""The order in which one operation tries the nodes: those of the client's region first."""
from __future__ import annotations

from riftkv._nodes import Nodes
from riftkv._retry import READS
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv


class Route:
    def __init__(self, nodes: Nodes, keyspace: admin.Keyspace, operation: kv.Operation, has_begun: bool) -> None:
        """`has_begun`: the first copy went to the favourite node, while the client had no region."""
        self._nodes = nodes
        #: In another region, LOCAL_MAJORITY would mean other replicas, and miss this client's writes.
        self.is_confined = False
        #: The addresses in the region that get the first copies, one each.
        self.near: list[str] = []
        if has_begun or not nodes.has_region:
            self._planned = [] if has_begun else [nodes.favourite(keyspace.name)]
            return
        is_read, is_ap = operation.WhichOneof("verb") in READS, keyspace.mode == admin.MODE_AP
        default = (keyspace.regional_read or keyspace.read) if is_read else (keyspace.regional_write or keyspace.write)
        level = operation.level or (kv.LEVEL_ONE if is_ap and operation.HasField("scan") else default)
        self.is_confined = is_ap and level == kv.LEVEL_LOCAL_MAJORITY
        if is_ap or (is_read and level != kv.LEVEL_ALL):
            self.near = nodes.in_region(keyspace, every=self.is_confined)
        self._planned = list(self.near)
        if not self.is_confined:
            favourite = nodes.favourite(keyspace.name)
            if favourite in self.near:
                favourite = next((other for other in nodes.addresses() if other not in self.near), favourite)
            self._planned.append(favourite)

    def addresses(self) -> list[str]:
        """All that the operation may use. It is empty only if the region has no node left."""
        return self.near if self.is_confined else self._nodes.addresses()

    def next(self, last: str, passed: set[str]) -> str:
        """The address for the copy after that to `last`; one of `passed` only if there is no other."""
        if self._planned:
            return self._planned.pop(0)
        known = self.addresses()
        start = known.index(last) + 1 if last in known else 0
        turn = known[start:] + known[:start]
        return next((address for address in turn if address not in passed), turn[0])
