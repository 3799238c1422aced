"""Regions as an operator meets them: labels, placement, diagnosis, backups and the loss of one."""

from __future__ import annotations

import contextlib
import itertools
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

import jsonschema
import riftkv
from clusters import PATIENCE, TOP, Cluster, Node, Shell, cluster_up, eventually, running
from prometheus import fetch, prometheus

KEYSPACES = ("bank", "carts")


def checked(rift: Shell, words: str, schema: str) -> Any:
    answer = rift.json(words)
    jsonschema.validate(answer, json.loads((TOP / f"docs/schemas/{schema}.json").read_text()))
    return answer[schema]


def keyspace(rift: Shell, name: str) -> Any:
    return next(it for it in checked(rift, "keyspace ls", "keyspaces") if it["name"] == name)


def regions(rift: Shell) -> dict[int, str]:
    return {it["node"]: it.get("region", "") for it in checked(rift, "members list", "members")}


def spreads(rift: Shell, name: str) -> set[str]:
    region = regions(rift)
    return {" ".join(sorted(region[node] for node in it["owners"])) for it in keyspace(rift, name)["partitions"]}


def complaints(rift: Shell, topics: tuple[str, ...] = ("regions",)) -> str:
    findings = json.loads(rift.attempt("doctor -o json").stdout)["findings"]
    return "\n".join(f"{it['cause']} | {it['remedy']}" for it in findings if it["topic"] in topics and it["severity"] != "ok")


def stored_keys(rift: Shell, name: str) -> set[str]:
    return {json.loads(line)["key"] for line in rift(f"export --ks {name}").splitlines()}


@contextlib.contextmanager
def writing(cluster: Cluster) -> Iterator[list[str]]:
    """Writes new keys to both keyspaces, and yields their list. No put may fail, and no key may be lost."""
    written: list[str] = []
    over = threading.Event()

    def write() -> None:
        with riftkv.connect(cluster.endpoints, deadline=PATIENCE) as client:
            for number in itertools.takewhile(lambda _: not over.wait(0.03), itertools.count()):
                for name in KEYSPACES:
                    client.keyspace(name).put(f"k{number}", "v")
                written.append(f"k{number}")

    with ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            eventually(lambda: len(written) >= 10 or writer.done(), "the load runs")
            yield written
        finally:
            over.set()
        writer.result()
    for name in KEYSPACES:
        assert stored_keys(cluster.rift, name) >= set(written)


def create_keyspaces(rift: Shell) -> None:
    rift("keyspace create bank --mode cp --partitions 3")
    rift("keyspace create carts --mode ap --partitions 3 --read majority --write majority")


def test_a_cluster_is_labelled_and_rebalanced_while_it_serves(tmp_path: Path) -> None:
    with running(tmp_path, 5) as cluster:
        rift = cluster.rift
        create_keyspaces(rift)
        assert "lowercase" in rift.refused("members label n1 --region ''")
        assert "n9 is not a member" in rift.refused("members label n1 n9 --region us")
        assert "region" not in rift("members list") + rift("keyspace ls -o json") + rift("status -o json")
        with writing(cluster) as written:
            assert "Still to label: n4, n5" in rift.attempt("members label n1 n2 n3 --region us").stderr
            checked(rift, "members label n4 --region eu", "members")
            assert "keyspace rebalance" in rift.attempt("members label n5 --region asia").stderr
            assert "would stop reads and writes of bank | rift keyspace rebalance bank" in complaints(rift)
            before = len(written)
            assert "(then 1 in asia, 1 in eu, 1 in us)" in rift("keyspace rebalance")
            assert len(written) > before
        assert spreads(rift, "bank") == spreads(rift, "carts") == {"asia eu us"}
        eventually(lambda: not complaints(rift), "_system has spread too")
        assert rift.json("status")["regions"] == {"us": [1, 2, 3], "eu": [4], "asia": [5]}

        assert "use n1, n2, ..., asia, eu, us" in rift.refused("get --ks bank k0 --via mars", status=1)
        assert "no endpoints" in Shell(tmp_path).refused("get --ks bank k0 --via eu", status=5)
        assert "n4 is still running" in rift.refused("members recover --lost eu")
        for node in cluster.nodes[:3]:
            node.stop(kill=True)
        rift("get --ks carts k0 --via eu -c one")
        assert cluster.nodes[0].address in rift.refused("get --ks carts k0 --via us -c one --deadline 1s", status=5)
        rift("keyspace alter bank --leader-region eu --deadline 60s")
        assert {it["owners"][0] for it in keyspace(rift, "bank")["partitions"]} == {4}
        assert stored_keys(rift, "bank") == stored_keys(rift, "carts") == set(written)


def test_an_expelled_node_gives_no_client_its_region(tmp_path: Path) -> None:
    with running(tmp_path) as cluster:
        rift, lost = cluster.rift, cluster.nodes[2]
        rift("members label n1 n2 --region us")
        rift("members label n3 --region asia")
        rift("keyspace create carts --mode ap --partitions 1 --read local_majority --write local_majority")
        cluster.await_health()
        lost.stop(kill=True)
        rift("members recover --lost asia --accept-loss")
        lost.start()
        eventually(lambda: "node.expelled" in lost.log.read_text(), "a member expels n3")
        rift(f"put --ks carts k v --endpoints {lost.address}")
        with riftkv.connect(lost.address, deadline=PATIENCE) as client:
            assert client.keyspace("carts").get("k").value == b"v"


def test_a_backup_keeps_the_settings_that_the_cluster_can_use(tmp_path: Path) -> None:
    with running(tmp_path, 1, region="us") as cluster:
        rift = cluster.rift
        assert 'rift_region_info{region="us"} 1' in fetch(f"http://{cluster.nodes[0].settings['http']}/metrics")
        assert "the regions are us" in rift.refused("keyspace create bank --mode cp --copies 1 --leader-region eu")
        rift("keyspace create bank --mode cp --copies 1 --leader-region us")
        rift("keyspace create carts --mode ap --copies 1 --partitions 1 --read local_quorum --write each_majority")
        assert [it["level"] for it in rift.json("advise carts")["levels"]][3:] == ["local_majority", "each_majority"]
        for name in KEYSPACES:
            rift(f"put --ks {name} k v")
        rift("backup create saved")
        rift("backup restore saved --ks bank --as again")
        assert keyspace(rift, "again")["leader_region"] == "us"
        rift("keyspace alter again --leader-region none")
        assert "leader_region" not in keyspace(rift, "again")

        rift("members label n1 --region none")
        for name in KEYSPACES:
            rift(f"keyspace drop {name}")
        assert "this cluster has no region us" in rift.attempt("backup restore saved").stderr
        assert stored_keys(rift, "bank") == stored_keys(rift, "carts") == {"k"}
        assert [keyspace(rift, "carts")[it] for it in ("read", "write")] == ["local_majority", "each_majority"]


def test_a_keyspace_stays_in_the_regions_that_it_names(tmp_path: Path) -> None:
    with running(tmp_path, 4) as cluster:
        rift = cluster.rift
        assert "rift members label" in rift.refused("keyspace create bank --mode cp --copies us=2")
        for nodes, region in ("n1,n2", "us"), ("n3", "eu"), ("n4", "asia"):
            rift(f"members label {nodes} --region {region}")
        assert "such as us=3,eu=3" in rift.refused("keyspace create bank --mode cp --copies us:2", status=1)
        rift("keyspace create bank --mode cp --partitions 2 --replication-factor us=2,eu=1,asia=0")
        rift("keyspace create carts --mode ap --partitions 2 --replication-factor us=2,eu=1 --read majority --write majority")
        assert keyspace(rift, "bank")["region_copies"] == {"us": 2, "eu": 1, "asia": 0}
        assert spreads(rift, "bank") == spreads(rift, "carts") == {"eu us us"}
        assert "carts keeps no replicas in asia" in rift.refused("get --ks carts k -c local_majority --via asia")
        assert "--replication-factor us=2,eu=0" in rift.refused("members remove n3")
        with writing(cluster) as written:
            for name in KEYSPACES:
                rift(f"keyspace alter {name} --replication-factor us=2,asia=1 --wait")
        assert spreads(rift, "bank") == spreads(rift, "carts") == {"asia us us"}

        rift("backup create saved --ks bank")
        assert "rift.backup_manifest/2" in next(tmp_path.glob("**/saved/**/manifest*")).read_text()
        rift("backup restore saved --as same")
        assert spreads(rift, "same") == {"asia us us"}
        for words in "keyspace alter same --copies 4", "backup restore saved --as anywhere --copies 4":
            assert "--any-region" in rift.refused(words)
            rift(words + " --any-region")
        assert spreads(rift, "same") == spreads(rift, "anywhere") == {"asia eu us us"}
        rift("backup restore saved --as moved --copies eu=1")
        assert spreads(rift, "moved") == {"eu"} and stored_keys(rift, "moved") == set(written)


def test_long_a_lost_region_is_given_up_and_another_joins(tmp_path: Path) -> None:
    with running(tmp_path, 9) as cluster:
        rift = cluster.rift
        for nodes, region in (("n1,n2,n3", "us"), ("n4,n5,n6", "eu"), ("n7,n8,n9", "asia")):
            rift(f"members label {nodes} --region {region}")
        rift("keyspace create bank --mode cp --partitions 3 --leader-region asia")
        rift("keyspace create carts --mode ap --partitions 3 --copies 9 --read local_majority --write each_majority")
        cluster.await_health()
        with writing(cluster) as written:
            assert "losing asia or eu or us would stop writes of carts" in complaints(rift)
        for node in cluster.nodes[6:]:
            node.stop(kill=True)
        assert "rift members recover --lost n7,n8,n9" in complaints(rift)
        assert "alter carts --replication-factor 6" in rift.refused("members recover --lost n7,n8,n9")
        rift("members recover --lost asia,n7 --accept-loss")
        assert "the leader region of bank is asia, which has no node" in complaints(rift)
        rift("keyspace alter carts --copies 6")
        rift("keyspace alter bank --leader-region us")
        rift("keyspace rebalance")
        cluster.await_health()
        assert list(regions(rift)) == [1, 2, 3, 4, 5, 6] and spreads(rift, "bank") == {"eu us us"}
        assert "(_system) | add a node in a third region" in complaints(rift)
        rift("put --ks carts k0 again")

        cluster.nodes.append(added := Node(tmp_path, 10, region="africa"))
        added.start()
        rift(f"members add {added.address} --rebalance")
        assert spreads(rift, "bank") == {"africa eu us"}
        cluster.await_health()
        added.stop(kill=True)
        added.settings.update(data=str(tmp_path / "new-disk"), region="")
        added.start()
        rift("members replace n10")
        cluster.await_health()
        assert regions(rift)[10] == "africa"
        assert stored_keys(rift, "bank") == stored_keys(rift, "carts") == set(written)


def test_long_distance_raises_no_warning(tmp_path: Path) -> None:
    with cluster_up("--regions us=1,eu=1,asia=1 --round-trip 300ms") as cluster:
        cluster.rift("keyspace alter carts --read majority --write majority")
        cluster.await_health()
        with prometheus(tmp_path, [node["http"] for node in cluster.by_name.values()], minute=2) as api, writing(cluster):
            end = time.monotonic() + 30  # RiftSlowRequests needs ten of the rules' minutes
            while time.monotonic() < end:
                assert complaints(cluster.rift, ("network", "data", "regions")) == ""
                cluster.rift("members safe-to-stop n1")
            assert len(api("query", query="rift_link_round_trip_seconds > 0.29")["result"]) == 6
            assert api("query", query='ALERTS{alertstate="firing"}[1h]')["result"] == []
            assert {rule["health"] for rule in api("rules")["groups"][0]["rules"]} == {"ok"}
        assert not [it for it in ("link_slow", "catching_up", "hints_pending") if f"health.{it}" in cluster.logs()]
