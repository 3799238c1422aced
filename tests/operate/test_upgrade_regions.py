"""A cluster of release 1.0.0 gets regions, but not before its last node is upgraded. scripts/upgrade runs it."""

from __future__ import annotations

import os
from pathlib import Path

from clusters import Node, running
from test_regions import create_keyspaces, spreads, writing


def test_regions_wait_for_the_last_node(tmp_path: Path) -> None:
    old = Path(os.environ["RIFT_OLD"])
    with running(tmp_path, 5, program=old) as cluster:
        rift = cluster.rift
        create_keyspaces(rift)
        for words in ("alter bank --leader-region us", "create local --mode ap --read local_majority"):
            assert "earlier release" in rift.refused(f"keyspace {words}")
        with writing(cluster):
            for number, node in enumerate(cluster.nodes, 1):
                assert f"n{number} runs an earlier release" in rift.refused("members label n1 --region us")
                rift(f"members safe-to-stop n{number} --wait")
                node.stop()
                node.start()
            cluster.await_health()
            for nodes, region in (("n1 n2", "us"), ("n3 n4", "eu"), ("n5", "asia")):
                rift(f"members label {nodes} --region {region}")
            rift("keyspace rebalance")
        assert spreads(rift, "bank") == spreads(rift, "carts") == {"asia eu us"}
        rift("keyspace alter carts --read local_majority")
        assert rift.call(str(old), "get", "--ks", "bank", "k0").stdout == "v\n"

        cluster.nodes[4].stop()
        for number, words in ((5, "replace n5 --at"), (6, "add")):
            cluster.nodes.append(stranger := Node(tmp_path, number, data=str(tmp_path / f"empty{number}")))
            stranger.start(old)
            assert f"n{number} runs an earlier release" in rift.refused(f"members {words} {stranger.address}")
