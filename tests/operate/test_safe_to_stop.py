"""The gates of a rolling restart, and readiness, on real nodes."""

import re
import urllib.error

import pytest
from clusters import eventually
from conftest import local_cluster
from prometheus import fetch


@pytest.fixture(scope="module")
def shared():
    with local_cluster() as started:
        yield started


@pytest.fixture
def cluster(shared):
    shared.await_health()
    return shared


def readiness(cluster, node, query=""):
    try:
        return fetch(f"http://{cluster.by_name[node]['http']}/readyz{query}")
    except urllib.error.HTTPError as refusal:
        assert refusal.code == 503
        return refusal.read().decode()


def await_readiness(cluster, node, query, text):
    eventually(lambda: re.match(text, readiness(cluster, node, query)), f"{node}{query}: {text}")


def expect_closed_gates(cluster, keyspace):
    assert "n2 is NOT safe to stop" in cluster.rift.refused("members safe-to-stop n2")
    assert "n3 has NOT caught up" in cluster.rift.refused("members caught-up n3")
    assert {it["name"]: it["tolerated_failures"] for it in cluster.rift.json("status")["keyspaces"]}[keyspace] == 0
    assert cluster.rift.json("members safe-to-stop n3 --wait")["passed"]
    return cluster.rift.refused("doctor")


@pytest.mark.parametrize("keyspace", ["bank", "carts"])
def test_a_node_that_catches_up_closes_every_gate(cluster, keyspace):
    cluster.rift("cluster kill n3")
    cluster.rift(f"members caught-up {cluster.by_name['n2']['listen']} --wait")
    cluster.rift(f"import --ks {keyspace} --file -", input="".join(f"k{number}={'v' * 100_000}\n" for number in range(150)))
    cluster.set_links("limit", touching="n3", mbit=0.5)
    cluster.rift("cluster restart n3")
    expect_closed_gates(cluster, keyspace)
    if keyspace == "bank":
        await_readiness(cluster, "n3", "?keyspace=bank", "not ready: bank/0: this node")
    assert "waiting (" in cluster.rift.refused("members safe-to-stop n2 --wait --limit 8s")
    cluster.set_links("limit", mbit=0)
    cluster.rift("members safe-to-stop n2 --wait")
    assert cluster.rift(f"get --ks {keyspace} k149 -c one --via n3").startswith("v" * 100_000)


def test_an_isolated_node_is_ready_only_for_what_it_can_serve(cluster):
    cluster.rift("keyspace create likes --mode ap --read one --write one")
    await_readiness(cluster, "n3", "?keyspace=bank&keyspace=carts&keyspace=likes", "ready")
    cluster.rift("net cut n3 / n1,n2")
    assert "n3 is isolated" in expect_closed_gates(cluster, "bank")
    await_readiness(cluster, "n3", "?keyspace=likes&keyspace=bank", "not ready: bank/0: this node reaches no leader")
    await_readiness(cluster, "n3", "?keyspace=carts", "not ready: carts/0: this node reaches 1 of 3 replicas")
    await_readiness(cluster, "n3", "?keyspace=likes", "ready")
    await_readiness(cluster, "n1", "?keyspace=bank", "ready")
    await_readiness(cluster, "n1", "?keyspace=bnak", "not ready: this node knows no keyspace")
    cluster.rift("net heal")


def test_a_disk_that_hangs_is_found_without_any_write(cluster):
    cluster.rift("cluster disk n3 slow --by 600s")
    assert "the disk of n3 hangs" in expect_closed_gates(cluster, "carts")
    await_readiness(cluster, "n3", "", "not ready: the disk hangs")
    for words in ("disk n3 none", "kill n3", "restart n3"):
        cluster.rift("cluster " + words)


def test_waiting_ends_if_it_cannot_help(cluster):
    cluster.rift("keyspace create pair --mode cp --copies 2 --partitions 3")
    assert "with only 2 replicas, every quorum needs n1" in cluster.rift.refused("members safe-to-stop n1 --wait")
    assert "pair will lose its quorum" in cluster.rift("members safe-to-stop --except pair n1 --wait")
    assert "n9 is not a member" in cluster.rift.attempt("members safe-to-stop n9 --wait").stderr


def test_status_fits_a_terminal_with_many_keyspaces(cluster):
    for number in range(12):
        cluster.rift(f"keyspace create tenant{number} --mode cp")
    table = [line for line in cluster.rift("status").splitlines() if ":" not in line]
    assert max(map(len, table)) <= 100 and "".join(table).count("tenant") == 12
