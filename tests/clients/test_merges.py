"""The Python SDK and the ap keyspaces that merge or move. A keyspace is named after its merge policy."""
from __future__ import annotations

import asyncio
import json
import sys
import time
from pathlib import Path
from typing import Iterator

import pytest

import riftkv
from clusters import PATIENCE, Cluster, run
from conftest import guide, running
from riftkv import Level, NotDone, NoValue, Retry, Unknown


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with running(3) as three:
        for name, merge in ("notes", "siblings"), ("carts", "set"), ("likes", "counter"):
            three.rift(f"keyspace create {name} --mode ap --merge {merge} --read majority --write majority")
        yield three


@pytest.fixture
def client(cluster: Cluster) -> Iterator[riftkv.Client]:
    with riftkv.connect(cluster.addresses, deadline=PATIENCE, read_own=True) as connected:
        yield connected


def test_the_guide_merges(cluster: Cluster) -> None:
    assert run(sys.executable, "-c", guide("python", 3), env=cluster.environment) == "[b'milk']\n1\nbuy tea, call Ann\n"


def test_a_context_removes_only_the_siblings_that_were_read(client: riftkv.Client) -> None:
    notes = client.keyspace("notes")
    absent = notes.get("k")
    assert absent.values == []
    notes.put("k", "a", context=absent.context)
    assert notes.get("k").text == "a"
    notes.put("k", "b")
    two = notes.get("k")
    assert two.values == [b"a", b"b"]
    with pytest.raises(NoValue, match="2 siblings"):
        two.value
    with pytest.raises(NotDone, match="context is empty"):
        notes.delete("k", context=b"")
    notes.put("k", "c")
    notes.delete("k", context=two.context)
    assert [item.values for item in notes.multi_get(["none", "k"])] == [[], [b"c"]]


def test_a_set_is_never_one_value(cluster: Cluster) -> None:
    async def shop() -> None:
        async with await riftkv.aio.connect(cluster.addresses, deadline=PATIENCE) as client:
            carts = client.keyspace("carts")
            await carts.add_elements("k", {"tea", b"\xff"})
            await carts.remove_elements("k", [b"\xff"], level=Level.ALL)
            assert [item.values async for item in carts.scan("k")] == [[b"tea"]]
            with pytest.raises(NoValue, match="a set"):
                (await carts.get("k")).text
            with pytest.raises(TypeError):
                await carts.add_elements("k", "tea")
    asyncio.run(shop())


def test_a_history_has_every_element(cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RIFT_HISTORY", str(tmp_path / "history"))
    with riftkv.connect(cluster.addresses, deadline=PATIENCE) as client:
        client.keyspace("carts").add_elements("told", ["milk", "tea"])
        client.keyspace("carts").multi_get(["told"])
    read = json.loads((tmp_path / "history").read_text().splitlines()[-1])
    assert (read["value"], read["seen"]) == (["told", "milk tea"], "2")


def test_only_an_increment_with_a_request_id_is_sent_again(cluster: Cluster) -> None:
    with riftkv.connect(cluster.addresses[0], pinned=True) as client:
        likes = client.keyspace("likes")
        assert likes.add("k", 1) == 1
        cluster.rift("cluster pause n1")
        try:
            with pytest.raises(Unknown):
                likes.add("other", 1, deadline=1.5)
            assert client.resends == 0
            with pytest.raises(Unknown) as raised:
                likes.add("k", 10, request_id="ann", deadline=1.5, retry=Retry(attempts_max=2))
            assert client.resends == 1
        finally:
            cluster.rift("cluster resume n1")
        assert likes.resolve(raised.value, deadline=PATIENCE) == 11


def test_the_client_stops_asking_a_node_that_has_left() -> None:
    with running(3) as cluster:
        cluster.rift("keyspace drop bank --yes")
        cluster.rift("keyspace create likes --mode ap --merge counter --copies 2 --read majority --write majority")
        with riftkv.connect(cluster.addresses[2], deadline=PATIENCE) as client:
            likes = client.keyspace("likes")
            assert likes.add("k", 1) == 1
            cluster.rift("members remove n3")
            give_up = time.monotonic() + PATIENCE
            while likes.get("k").receipt.served_by == 3 or cluster.addresses[2] in client._aio._caller.nodes.addresses():
                assert time.monotonic() < give_up
            cluster.rift("cluster pause n3")  # a write to it would end as unknown
            assert likes.add("k", 1, deadline=10) == 2
