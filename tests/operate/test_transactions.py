"""Transactions across partitions in backups, in a quorum recovery, and in doctor and the alerts."""

from __future__ import annotations

import contextlib
import json
import random
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

import grpc
import jsonschema
import pytest
import riftkv
from clusters import TOP, Cluster, LocalCluster, Shell, cluster_up, eventually, running
from prometheus import prometheus
from riftkv.v1 import admin_pb2


@contextlib.contextmanager
def transferring(cluster: Cluster) -> Iterator[list[int]]:
    """Keeps the total of `bank` at 0. Yields the amounts that are done."""
    done: list[int] = []
    over = threading.Event()

    def transfer(chance: random.Random) -> None:
        with riftkv.connect(cluster.endpoints) as client:
            while not over.is_set():
                (source, target), amount = chance.sample(range(200), 2), chance.randint(1, 10**6)
                with contextlib.suppress(riftkv.NotDone, riftkv.Unknown):
                    client.keyspace("bank").txn().add(f"a{source}", -amount).add(f"a{target}", amount).commit()
                    done.append(amount)

    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(transfer, random.Random(seed)) for seed in range(4)]
        try:
            eventually(lambda: len(done) >= 20, "the load runs")
            yield done
        finally:
            over.set()
            for client in clients:
                client.result()


def total(rift: Shell, keyspace: str = "bank") -> int:
    balances = [int(json.loads(line)["value"]) for line in rift(f"export --ks {keyspace}").splitlines()]
    assert any(balances)
    return sum(balances)


def create_bank(cluster: Cluster, flags: str) -> list[tuple[str, list[int]]]:
    """Returns a key and the owners of each partition."""
    made = cluster.rift.json(f"keyspace create bank --mode cp {flags}")
    partitions = next(it for it in made["keyspaces"] if it["name"] == "bank")["partitions"]
    cluster.await_health()
    cluster.rift("mput --ks bank " + " ".join(f"k{number}=0" for number in range(40)))
    cluster.await_health()
    return [(dump(cluster, it["owners"][0], it["id"]).records[0].item.key.decode(), it["owners"]) for it in partitions]


def dump(cluster: Cluster, node: int, partition: int, **fields: int) -> admin_pb2.DumpResponse:
    request = admin_pb2.DumpRequest(keyspace="bank", partition=partition, **fields).SerializeToString()
    with grpc.insecure_channel(cluster.addresses[node - 1]) as channel:
        return admin_pb2.DumpResponse.FromString(channel.unary_unary("/riftkv.v1.AdminService/Dump")(request))


def test_a_backup_under_load_has_whole_transactions(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        rift = cluster.rift
        rift("keyspace create bank --mode cp --partitions 12")
        cluster.await_health()
        assert rift.json("members torn")["transactions"] == []
        with transferring(cluster):
            assert [total(rift) for _ in range(4)] == [0] * 4
            rift("backup create backups")
            assert int(rift.json("members torn")["transactions"][0]["whole"]) > 0
        rift("backup restore backups --ks bank --as again")
        assert total(rift, "again") == 0
        with pytest.raises(grpc.RpcError, match="half of one; upgrade this client"):
            for partition in range(2, 14):
                dump(cluster, 1, partition)
        with pytest.raises(grpc.RpcError, match="does not know that action"):
            dump(cluster, 1, 2, action=260)
        # Records that name every writer are as those of an earlier release.
        dump(cluster, 1, 2, action=1, knows_transactions=True)
        rift("txn --ks bank " + " ".join(f"'then put wide{number} 1'" for number in range(40)))
        with pytest.raises(grpc.RpcError, match="misread the partition's commit records; upgrade this client"):
            for partition in range(2, 14):
                dump(cluster, 1, partition, action=1, knows_transactions=True)
        assert not any(keyspace["unchecked"] for keyspace in rift.json("members torn")["transactions"])


def test_a_recovery_names_the_transaction_that_it_tears(tmp_path: Path) -> None:
    with running(tmp_path, 4) as cluster:
        rift = cluster.rift
        partitions = create_bank(cluster, "--partitions 4 --copies 3")
        payer, (*lost, stale) = partitions[0]
        (outsider,) = {1, 2, 3, 4} - {*lost, stale}
        number, payee = next((number, key) for number, (key, owners) in enumerate(partitions) if outsider in owners)
        transfer = f"txn --ks bank 'then incr {payer} -5' 'then incr {payee} 5' --deadline 30s"

        def await_value(node: int, key: str, value: int) -> None:
            words = f"get --ks bank {key} -c one --via {cluster.addresses[node - 1]}"
            eventually(lambda: rift(words) == f"{value}\n", f"n{node} has {key}")

        rift(transfer)
        await_value(stale, payer, -5)
        cluster.nodes[stale - 1].stop()
        rift(transfer)
        await_value(outsider, payee, 10)
        for node in lost:
            cluster.nodes[node - 1].stop(kill=True)
        cluster.nodes[stale - 1].start()
        recover = f"members recover --lost n{lost[0]},n{lost[1]}"
        assert "bank: a transaction across partitions may lose a part" in rift.refused(recover)
        answer = rift.json(recover + " --accept-loss")
        jsonschema.validate(answer, json.loads((TOP / "docs/schemas/members.json").read_text()))
        (report,) = answer["transactions"]
        (torn,) = report["torn"]
        assert torn["writes"] == [
            {"partition": "bank/0", "applied": False, "key": payer},
            {"partition": f"bank/{number}", "applied": True, "key": payee},
        ]
        assert (report["whole"], report["unchecked"], total(rift)) == ("1", [], 5)
        assert f"TORN {torn['id']}\n    NOT applied  bank/0  first key '{payer}'" in rift.refused("members torn", 4)
        later = json.loads(rift.refused("members torn -o json", 4))
        jsonschema.validate(later, json.loads((TOP / "docs/schemas/members_torn.json").read_text()))
        assert later["transactions"] == [report]


def test_long_exports_of_64_partitions_pass_a_hung_member(tmp_path: Path) -> None:
    with running(tmp_path) as cluster:
        cluster.rift("keyspace create bank --mode cp --partitions 64")
        cluster.await_health()
        with transferring(cluster), ThreadPoolExecutor(3) as pool:
            assert set(pool.map(total, [cluster.rift] * 30)) == {0}
            assert cluster.nodes[2].process is not None
            cluster.nodes[2].process.send_signal(signal.SIGSTOP)
            assert total(cluster.rift) == 0


def test_long_export_fits_a_low_rate_limit(tmp_path: Path) -> None:
    with running(tmp_path, 1, client_rate="10") as cluster:
        cluster.rift("keyspace create bank --mode cp --partitions 64")
        cluster.rift("put --ks bank a 1")
        assert total(cluster.rift) == 1


def strand_intents(cluster: LocalCluster) -> str:
    """Kills the only node of bank/0 while it coordinates transfers in every phase, and returns it."""
    (payer, (home,)), (payee, _), _ = create_bank(cluster, "--partitions 3 --copies 1")
    cluster.set_links("delay", ms=200)
    with riftkv.connect(cluster.endpoints) as client, ThreadPoolExecutor(40) as pool:
        for number in range(40):
            pool.submit(client.keyspace("bank").txn().add(f"{{{payer}}}{number}", -1).add(f"{{{payee}}}{number}", 1).commit)
            time.sleep(0.04)
        cluster.control("cut", groups="n1 / n2 / n3")
        cluster.control("kill", node=f"n{home}")
    cluster.control("heal")
    cluster.set_links("delay", ms=0)
    return f"n{home}"


def test_long_stuck_intents_show_until_their_home_returns(tmp_path: Path) -> None:
    with (
        cluster_up("--nodes 3") as cluster,
        prometheus(tmp_path, [node["http"] for node in cluster.by_name.values()], 3) as api,
    ):
        rift, home = cluster.rift, strand_intents(cluster)
        eventually(lambda: "for the decision of bank/0" in rift.refused("doctor"), "doctor names the home partition")
        alert = 'ALERTS{alertname="RiftIntentsStuck",alertstate="firing",partition_name="bank/1"}'
        eventually(lambda: api("query", query=alert)["result"], "the alert fires")
        assert "bank/0: " in rift.refused("export --ks bank --deadline 1s")
        assert "NOT CHECKED bank/1: a transaction is still open" in rift.refused("members torn --limit 1s", 3)
        cluster.control("start", node=home)
        cluster.await_health()
        assert total(rift) == 0
        assert "found 0 torn" in rift("members torn")
