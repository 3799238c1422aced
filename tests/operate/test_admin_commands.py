"""What the commands for administration and diagnosis tell an operator."""

from __future__ import annotations

import re
import shutil
import signal
from pathlib import Path

import pytest
from clusters import RIFT, Cluster, Node, Shell, cluster_up, eventually, running


def test_replication_factor_is_an_alias_of_copies(closed: Cluster, tmp_path: Path) -> None:
    rift = closed.rift
    assert re.search(r"alias +cp +1 ", rift("keyspace create alias --mode cp --replication-factor 1"))
    assert re.search(r"alias +cp +3 ", rift("keyspace alter alias --replication-factor 3 --wait"))
    assert "earlier backups" in rift(f"backup create {tmp_path} --ks alias")
    assert "earlier backups" not in rift(f"backup restore {tmp_path} --ks alias --as restored --replication-factor 2")
    assert re.search(r"restored +cp +2 ", rift("keyspace ls"))
    for name in ("alias", "restored"):
        assert rift(f"keyspace drop {name}") == f"dropped keyspace {name}\n"


@pytest.mark.parametrize("keyspace", ["bank", "carts"])
def test_inspect_shows_the_value_escaped_and_shortened(closed: Cluster, keyspace: str) -> None:
    key = f"--ks {keyspace} inspected"
    for value, shown in (("a\n\x1b", r'"a\n\u001b"'), ("x" * 500, f'"{"x" * 60}"... (500 bytes)')):
        closed.rift(f"put {key} '{value}'")
        eventually(lambda: closed.rift(f"inspect {key}").count(f"value {shown}\n") == 3, "each replica shows it")
    closed.rift(f"del {key}")
    eventually(lambda: "value" not in closed.rift(f"inspect {key}"), "a tombstone has no value")


def test_status_lists_every_member_once(closed: Cluster) -> None:
    for endpoints in (closed.nodes[0].address, closed.endpoints):
        rift = closed.rift.setting(RIFT_ENDPOINTS=endpoints)
        assert re.findall(r"^n\d +(\S+) +ready", rift("status"), re.M) == closed.endpoints.split(",")
        assert len(rift.json("status")["nodes"]) == len(endpoints.split(","))
    assert [node["node"] for node in closed.rift.json("status --via n2")["nodes"]] == [2]


def test_a_lost_quorum_is_reported_and_its_recovery_explained(tmp_path: Path) -> None:
    with running(tmp_path) as cluster:
        rift = cluster.rift.setting(RIFT_ENDPOINTS=cluster.nodes[0].address)
        rift("keyspace create bank --mode cp --partitions 2")
        rift("keyspace create carts --mode ap")
        rift("put --ks carts k v -c all")
        cluster.await_health()
        for node in cluster.nodes[1:]:
            node.stop(kill=True)
        status = rift("status")
        assert re.findall(r"^(\S+) .* UNREACHABLE", status, re.M) == ["n2", "n3"]
        assert "bank: 1 of 3 replicas available; QUORUM LOST" in status
        plan = rift.refused("members recover --lost n2,n3").splitlines()
        assert [line.partition(":")[0] for line in plan[1:-3]] == ["bank (all 2 partitions)", "carts (all 16 partitions)"]
        assert plan[-3].startswith("bank keeps its replication factor 3")
        assert "split brain" in plan[-2] and plan[-1].startswith("Dry run")


def test_a_recovery_waits_until_a_leader_without_quorum_has_stepped_down(tmp_path: Path) -> None:
    with running(tmp_path, 2) as cluster:
        cluster.await_health()
        leader = next(node["node"] for node in cluster.rift.json("status")["nodes"]
                      for replica in node["replicas"] if replica["role"] == "leader")
        rift = cluster.rift.setting(RIFT_ENDPOINTS=cluster.nodes[leader - 1].address)
        cluster.nodes[2 - leader].stop(kill=True)
        rift(f"members recover --lost n{3 - leader} --accept-loss")
        rift("keyspace create bank --mode cp")


@pytest.mark.parametrize("absence", ["killed", "paused"])
def test_doctor_finds_missing_replicas_and_a_lost_node_that_returns_is_expelled(tmp_path: Path, absence: str) -> None:
    with running(tmp_path, 4) as cluster:
        lost = cluster.nodes.pop()
        rift = cluster.rift.setting(RIFT_ENDPOINTS=cluster.nodes[0].address)
        rift("keyspace create carts --mode ap")
        try:
            lost.stop(kill=True) if absence == "killed" else lost.process.send_signal(signal.SIGSTOP)
            rift("members recover --lost n4 --accept-loss")
            assert "a partition of carts has only 2 of 3 replicas" in rift.attempt("doctor").stdout
            rift("keyspace rebalance")
            cluster.await_health()
            assert "replicas\n" not in rift("doctor")
            lost.start() if absence == "killed" else lost.process.send_signal(signal.SIGCONT)
            eventually(lambda: "node.expelled" in lost.log.read_text(), "a member expels n4")
            stale = rift.setting(RIFT_ENDPOINTS=lost.address)
            assert "this node was expelled" in stale.refused("put --ks carts k lost -c one --via n4")
            assert "this node was expelled" in stale.refused("keyspace create bank --mode cp --via n4")
            stale("put --ks carts k kept -c one")  # its old map names the members
            assert rift("get --ks carts k -c all") == "kept\n"
            assert "start it with an empty data directory" in rift.refused(f"members add {lost.address}")
        finally:
            lost.stop(kill=True)


def test_doctor_finds_a_lost_node_that_reaches_no_member(tmp_path: Path) -> None:
    with running(tmp_path, 3) as cluster:
        lost = cluster.nodes.pop()
        rift = cluster.rift.setting(RIFT_ENDPOINTS=f"{lost.address},{cluster.nodes[0].address}")
        lost.stop(kill=True)
        rift("members recover --lost n3 --accept-loss")
        # It dials its own client port instead of the members.
        lost.start(options=[f"--set=dial.{peer}={lost.address}" for peer in ("n1", "n2")])
        try:
            done = rift.attempt("doctor")
            assert done.returncode == 2 and f"the former member n3 still serves at {lost.address}" in done.stdout
        finally:
            lost.stop(kill=True)


def test_a_removed_node_can_be_stopped(tmp_path: Path) -> None:
    with running(tmp_path, 2) as cluster:
        assert "n2 was removed from the cluster, and can now be stopped" in cluster.rift.attempt("members remove n2").stderr
        assert cluster.rift.attempt("members remove n9").stderr == "n9 is not a member\n"


def test_a_real_cluster_gets_no_advice_for_a_local_one(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        cluster.nodes[0].stop()
        for command in ("status --via n1", "why-leader bank --via n1", "conflicts", "tombstones", "members list"):
            assert not re.search("rift (cluster|net)", cluster.rift.refused(command, 5)), command


def test_if_no_endpoint_is_ready_one_of_them_says_why(tmp_path: Path) -> None:
    nodes = [Node(tmp_path, number) for number in (1, 2)]
    try:
        for node in nodes:
            node.start(RIFT)
        rift = Shell(tmp_path, RIFT_ENDPOINTS=",".join(node.address for node in nodes))
        eventually(lambda: "rift cluster init" in rift.attempt("keyspace ls").stderr, "a node names the way out")
    finally:
        for node in nodes:
            node.stop(kill=True)


def test_a_first_endpoint_with_an_old_map_misleads_no_command() -> None:
    with cluster_up("--regions a=2,b=2,far=1 --round-trip 2ms") as cluster:
        rift = cluster.rift
        for keyspace in ("bank", "carts"):
            rift(f"keyspace alter {keyspace} --copies 3 --wait")
        rift("cluster kill n2")
        shutil.rmtree(cluster.folder / "n2/data")
        rift("cluster restart n2")
        rift("net cut n1 / rest")
        eventually(lambda: rift.attempt("members replace n2 --via n3 --accept-loss").returncode == 0, "n2 is replaced")
        assert "nothing to replace" in rift.refused("members replace n2")
        rift("net heal")

        rift("members remove n1")
        assert "n1" not in rift("members list")
        rift("net cut n1 / n3")
        assert "unconnected" not in rift.json("net heal"), "n1 still runs, but is no member"
        rift("cluster pause n1")
        assert "n1" not in rift.attempt("net heal").stderr, "nobody should bring it back"
        rift("cluster resume n1")
        assert re.match("NOT DONE .*n1 is not a member", rift.refused("members label n3 n1 --region a"), re.DOTALL)
        rift("keyspace create later --mode cp")
        assert "later" in rift("keyspace ls")
        rift("keyspace drop later --yes")
        rift("put --ks bank k v --via a")
        rift("cluster kill n5")
        assert "rift cluster restart n5" in rift.refused("get --ks bank k --via far --deadline 1s", status=5)
        rift("members recover --lost far --accept-loss")
        rift(f"members add {cluster.by_name['n1']['listen']}")  # it left in order


def test_a_command_right_after_a_removal_avoids_the_removed_node() -> None:
    with cluster_up("--nodes 6") as cluster:
        rift = cluster.rift
        rift("members remove n6")
        rift("members remove n1")
        rift("cluster kill n1")  # the first endpoint is dead, and the second one is removed
        rift("members remove n2")
        rift(f"members add {cluster.by_name['n6']['listen']}")
        rift("cluster kill n6")
        assert "n6 is still" in rift.attempt("net heal").stderr, "the map of n2 lacks it"
        for node in ("n3", "n4", "n5"):
            rift(f"cluster kill {node}")
        assert "n6 is still" in rift.attempt("net heal").stderr, "only n2 runs, so no node knows the members"


def test_a_recovery_and_the_end_of_a_removal_avoid_a_member_that_is_cut_off() -> None:
    with cluster_up("--nodes 5") as cluster:
        rift = cluster.rift
        cluster.lead("_system", "n3")
        rift("net cut n1 / n2,n3,n4,n5")
        eventually(lambda: len(rift.json("status")["nodes"][0]["reaches"]) == 1, "n1 notices the cut")
        rift("cluster kill n5")
        rift("members recover --lost n5 --accept-loss")
        assert "n5" not in rift("members list")
        rift("members remove n4 --via n3")
        assert "n4" not in rift("members list")


def test_a_node_that_was_lost_while_it_left_cannot_return_with_its_data() -> None:
    with cluster_up("--nodes 4") as cluster:
        rift = cluster.rift
        rift("keyspace create carts --mode ap")
        rift("put --ks carts k v -c all")
        rift("net cut n1 / n2,n3,n4")

        def is_leaving() -> bool:
            # The moves wait for n1.
            assert rift.attempt("members remove n2 --limit 1s --via n3").returncode != 0
            return "leaving" in rift("members list --via n2")

        eventually(is_leaving, "n2 knows that it leaves")
        rift("cluster kill n2")
        rift("net heal")
        # A finished move changes the cluster map, which would outdate the recovery's plan.
        eventually(lambda: rift.json("hints")["moving"] == 0, "the moves finish")
        rift("members recover --lost n2 --accept-loss")
        rift("cluster restart n2")
        assert "could revive deleted keys" in rift.refused(f"members add {cluster.by_name['n2']['listen']}")
