"""Which region the Python SDK asks, with scripted nodes."""
from __future__ import annotations

import asyncio
import random

import pytest

from riftkv import Level, NotDone, Retry, aio
from riftkv._caller import Caller
from riftkv._credentials import Credentials
from riftkv._nodes import Nodes, refusal
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv

REGIONS = {node: ("us", "eu", "asia")[(node - 1) // 3] for node in range(1, 10)}


class Scripted(Nodes):
    """Nine replicas of one keyspace. `source` gave the first map, and n9 a later one."""

    def __init__(self, source: int, keyspace: admin.Keyspace, failing: dict[int, kv.Reply]) -> None:
        super().__init__(["node:1"], False, Credentials(None, None, True))
        self.failing = failing
        self.asked: list[int] = []
        keyspace.partitions.add(owners=list(REGIONS))
        members = [admin.Member(node=node, client_address=f"node:{node}", region=region) for node, region in REGIONS.items()]
        self._take_map(admin.Catalog(members=members, keyspaces=[keyspace]))
        self._find_region(source)
        self._find_region(9)
        self.user = aio.Keyspace(Caller(self, 60, Retry(20, 0.001, 0.001), False), keyspace.name)

    async def fetch_map(self, until: float) -> None:
        """The map does not change."""

    def new_channel(self, address: str) -> None:
        raise AssertionError("these nodes have no addresses")

    async def send(self, address: str, operation: kv.Operation, timeout: float) -> kv.Reply:
        self.asked.append(int(address.partition(":")[2]))
        return self.failing.get(self.asked[-1], kv.Reply(code="ok", outcome=kv.OUTCOME_DONE))


async def agrees_with_the_model(rng: random.Random) -> tuple[bool, bool]:
    """Returns whether the call was at LOCAL_MAJORITY, and whether its region could serve it."""
    is_ap, is_default, source = rng.random() < 0.7, rng.random() < 0.5, rng.randint(1, 9)
    is_local, is_read = is_ap and rng.random() < 0.5, not is_ap or rng.random() < 0.5
    troubles = ["unreachable", "overloaded", "level_unreachable" if is_ap else "no_leader"]
    failing = {node: refusal(rng.choice(troubles), "") for node in REGIONS if rng.random() < 0.7}
    keyspace = admin.Keyspace(name="k", mode=admin.MODE_AP if is_ap else admin.MODE_CP)
    if is_ap:  # the default that does not apply is the opposite
        setattr(keyspace, "regional_read" if (is_local == is_default) == is_read else "regional_write", kv.LEVEL_LOCAL_MAJORITY)
    level = Level.UNSPECIFIED if is_default else Level.LOCAL_MAJORITY if is_local else Level.MAJORITY
    nodes = Scripted(source, keyspace, failing)
    try:
        await (nodes.user.get("a", level=level) if is_read else nodes.user.put("a", "1", level=level))
        is_done = True
    except NotDone:
        is_done = False
    own = {node for node in REGIONS if REGIONS[node] == REGIONS[source]}
    works_here = bool(own - set(failing))
    assert is_done == (works_here if is_local else len(failing) < 9)
    assert set(nodes.asked) <= own if is_local or works_here else set(nodes.asked[:3]) == own
    return is_local, works_here


def test_random_failures_agree_with_the_model() -> None:
    assert len({asyncio.run(agrees_with_the_model(random.Random(seed))) for seed in range(200)}) == 4


def test_the_refusal_of_an_earlier_release_says_to_upgrade() -> None:
    nodes = Scripted(1, admin.Keyspace(name="k", mode=admin.MODE_AP), {1: refusal("invalid", "unknown consistency level 6")})
    with pytest.raises(NotDone, match="(?s)EACH_MAJORITY.*upgrade"):
        asyncio.run(nodes.user.put("a", "1", level=Level.EACH_QUORUM))


def test_a_region_without_members_refuses_only_its_own_level() -> None:
    nodes = Scripted(1, admin.Keyspace(name="k", mode=admin.MODE_AP), {})
    nodes.region = "mars"
    with pytest.raises(NotDone, match="no node in this client's region"):
        asyncio.run(nodes.user.get("a", level=Level.LOCAL_MAJORITY))
    asyncio.run(nodes.user.get("a"))
    assert nodes.asked == [1]
