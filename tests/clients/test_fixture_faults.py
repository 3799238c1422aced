"""Each fault of riftkv.testing has its effect, and heal() ends it."""
from __future__ import annotations

import json
import os
import re
import time
from pathlib import Path
from typing import Iterator

import pytest
from clusters import RIFT, eventually

from riftkv import Failure, Level, Unknown
from riftkv.testing import Cluster, ClusterError, local_cluster
from riftkv.testing._cluster import EARLIER_FAULTS

os.environ["RIFT_BINARY"] = str(RIFT)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with local_cluster() as started:
        started.create_keyspace("bank").put("ann", "1", level=Level.ALL)
        yield started


@pytest.mark.parametrize("fault, remedy", [("cut", ""), ("kill", ""), ("pause", ""), ("kill", "start"), ("pause", "resume")])
def test_a_leader_fails_and_returns(cluster: Cluster, fault: str, remedy: str) -> None:
    old = cluster.leader("bank")
    pinned = cluster.client(old).keyspace("bank")
    getattr(cluster, fault)(old)
    cluster.client(cluster.leader("bank", other_than=old)).keyspace("bank").put("ann", "2")
    with pytest.raises(Failure):
        pinned.get("ann", deadline=0.5)
    getattr(cluster, remedy)(old) if remedy else cluster.heal()
    assert pinned.get("ann").text == "2"
    cluster.assert_linearizable()


def test_the_supervisor_lists_its_faults_and_the_sides_of_a_cut(cluster: Cluster) -> None:
    listed = cluster.control("faults")
    assert all(listed[hits].items() >= earlier.items() for hits, earlier in EARLIER_FAULTS.items())
    cluster.control("cut", groups="n1, c / rest")
    assert cluster.control("show", sides=True)["cuts"][0]["sides"] == [["n1", "c"], ["n2", "n3"]]
    assert "sides" not in cluster.control("show")["cuts"][0]


def test_a_one_way_cut_blocks_only_the_response(cluster: Cluster) -> None:
    pinned, bank = cluster.client("n1").keyspace("bank"), cluster.client().keyspace("bank")
    cluster.cut("n1", "c", one_way=True)
    with pytest.raises(Unknown):
        pinned.put("ann", "2", deadline=3)
    eventually(lambda: bank.get("ann").text == "2", "the write takes effect")
    cluster.assert_linearizable()


def test_a_delay_lasts_until_the_heal(cluster: Cluster) -> None:
    pinned = cluster.client("n1").keyspace("bank")
    cluster.delay("n1", "c", 0.3)
    cluster.delay("n2", "n3", 0.02, jitter=0.01)
    began = time.monotonic()
    pinned.get("ann")
    assert time.monotonic() - began >= 0.3
    cluster.heal()
    assert not any(link["delay_ms"] or link["jitter_ms"] for link in cluster.control("show")["links"])


def test_a_stale_read_at_one_fails_a_cp_keyspace(cluster: Cluster) -> None:
    here, there = (cluster.client(node).keyspace("bank") for node in ("n1", "n3"))
    cluster.cut(["n1", "n2"], "n3")
    here.put("ann", "2")
    here.get("ann")
    there.get("ann", level=Level.ONE)
    with pytest.raises(AssertionError, match="bank: FAIL\n  stale reads: 1") as failed:
        cluster.assert_linearizable()
    assert " at ONE via n3" in str(failed.value)
    events = [json.loads(line)["time"] for line in cluster.history.read_bytes().splitlines()]
    seconds = [float(text) for text in re.findall(r"(\d+\.\d+) s\b", str(failed.value))]
    assert seconds and max(seconds) < (max(events) - min(events)) / 1e9 + 1, "times count from the first event"


def test_an_atomic_ap_keyspace_passes(cluster: Cluster) -> None:
    carts = cluster.create_keyspace("carts", "ap", atomic=True, read="majority", write="majority")
    carts.put("ann", "tea")
    carts.get("ann")
    cluster.assert_linearizable("carts")


def test_mistakes_are_named(cluster: Cluster) -> None:
    for call in (cluster.kill, cluster.cut, cluster.client, cluster.redis_url, cluster.leader, cluster.rift):
        with pytest.raises(ClusterError, match="n9"):
            call("n9")
    with pytest.raises(ClusterError, match="--colour"):
        cluster.create_keyspace("carts", colour="red")
    with pytest.raises(ClusterError, match="(?s)did not start.*--nodes"), local_cluster(nodes=0):
        pass
    for node in cluster.nodes:
        cluster.kill(node)
    with pytest.raises(ClusterError, match="bank has no leader"):
        cluster.leader("bank", wait=0)


@pytest.mark.parametrize("nodes", [2, 4, 7])
def test_the_users_variables_do_not_matter_and_return(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, nodes: int) -> None:
    long = tmp_path / ("x" * 100)
    long.mkdir()
    for name in ("TMPDIR", "RIFT_TLS", "RIFT_TOKEN_FILE", "RIFT_CLUSTER", "RIFT_HISTORY", "RIFT_ENDPOINTS"):
        monkeypatch.setenv(name, str(long))
    before = dict(os.environ)
    with local_cluster(nodes) as cluster:
        cluster.create_keyspace("bank", copies=nodes).put("ann", "1")
    assert dict(os.environ) == before and not cluster.history.parent.exists()
