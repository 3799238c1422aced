"""`rift cluster up --regions`, and the names of regions in faults."""

from __future__ import annotations

import time
from pathlib import Path

from clusters import Shell, cluster_up, eventually


def seconds_of_a_write_to_all_regions(rift: Shell) -> float:
    def attempt() -> float:
        begin = time.monotonic()
        is_done = rift.attempt("put k v --ks carts --level each_majority --via n1").returncode == 0
        return time.monotonic() - begin if is_done else 0

    return eventually(attempt, "the regions are connected")


def test_the_round_trips_survive_a_heal_and_a_restart() -> None:
    with cluster_up("--regions home=2,far=1 --round-trip 300ms") as cluster:
        rift = cluster.rift
        rift("put k v --ks bank --via n3")
        assert rift.json("net cut far / rest")["groups"] == "{n3} {n1 n2}"
        rift("put k v --ks carts --via n3")
        eventually(lambda: "far is cut off" in rift.attempt("doctor").stdout, "the doctor names the region")
        assert "no more than ONE" in rift.attempt("keyspace create few --mode ap --write local_majority").stderr
        rift("net heal")
        assert seconds_of_a_write_to_all_regions(rift) >= 0.3
        assert {link["pieces_slowed"] for link in rift.json("net show")["links"]} == {"0"}

        rift("net delay home>far 100ms")
        delayed = {(link["from"], link["to"]) for link in rift.json("net show")["links"] if link["delay_ms"]}
        assert delayed == {("n1", "n3"), ("n2", "n3")}
        assert seconds_of_a_write_to_all_regions(rift) >= 0.4
        assert "home, far" in rift.refused("cluster kill mars", 1)
        rift("cluster kill home")
        assert [node["state"] for node in rift.json("cluster status")["nodes"]] == ["stopped", "stopped", "running"]

        rift("cluster down")
        assert "with other regions" in rift.refused("cluster up --regions", 1)
        assert "another --name" in rift.refused("cluster up --regions us=2,eu=2", 1)
        assert [node["region"] for node in rift.json("cluster up")["nodes"]] == ["home", "home", "far"]
        assert "home.far 300 ms" in rift("cluster status")
        assert seconds_of_a_write_to_all_regions(rift) >= 0.3


def test_wrong_regions_start_nothing(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    assert "at least 3 nodes" in rift.refused("cluster up --regions --nodes 2", 1)
    assert "--round-trip us.mars=" in rift.refused("cluster up --regions us,mars", 1)
    assert "--regions" in rift.refused("cluster up --round-trip 1ms", 1)
    assert not list(tmp_path.iterdir())
