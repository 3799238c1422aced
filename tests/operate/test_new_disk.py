"""A node that returns with an empty disk and a slow clock must not write below the purge horizon."""

from __future__ import annotations

import shutil

import pytest
from clusters import cluster_up, eventually


@pytest.mark.parametrize("cut", ["n1,n2 / n3", "n1 / n3"])
def test_writes_are_refused_until_the_clock_is_right(cut: str) -> None:
    with cluster_up("--nodes 3 --faults", RIFT_NODE_COMPARE_EVERY="1s", RIFT_NODE_PURGE_AFTER="5s") as cluster:
        rift = cluster.rift
        rift("keyspace create kv --mode ap --partitions 1")
        eventually(lambda: rift.attempt("del --ks kv seed -c all").returncode == 0, "all replicas respond")
        eventually(lambda: int(rift.json("tombstones")["keyspaces"][0]["purged"]) > 0, "the tombstone is purged")
        rift("cluster kill n3")
        shutil.rmtree(cluster.folder / "n3/data")
        for words in ("cluster clock n3 -300s", f"net cut {cut}", "cluster restart n3"):
            rift(words)
        eventually(lambda: rift.attempt("members replace n3").returncode == 0, "the others accept the new disk")

        def is_stamped_elsewhere_or_refused() -> bool:
            put = rift.attempt("put --ks kv order paid -c one --via n3")
            assert "acknowledged by n3" not in put.stdout + put.stderr
            return put.returncode == 0 or "clock" in put.stdout + put.stderr

        eventually(is_stamped_elsewhere_or_refused, "n3 distrusts its clock")
        rift("net heal")
        rift("cluster clock n3 0s")
        eventually(lambda: rift.attempt("put --ks kv order paid -c one --via n3").returncode == 0, "n3 accepts writes")
        eventually(lambda: rift.attempt("get --ks kv order -c one --via n1").stdout == "paid\n", "the write reaches n1")
