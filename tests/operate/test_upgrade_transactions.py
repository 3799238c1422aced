"""Transactions span partitions once the last node of 1.0.0 is upgraded. scripts/upgrade runs it."""

from __future__ import annotations

import os
from pathlib import Path

from clusters import Node, running
from test_transactions import total, transferring


def test_transactions_wait_for_the_last_node(tmp_path: Path) -> None:
    old = Path(os.environ["RIFT_OLD"])
    wide = "txn --ks bank " + " ".join(f"'then put k{number} 0'" for number in range(20))
    with running(tmp_path, program=old) as cluster:
        rift = cluster.rift
        rift("keyspace create bank --mode cp --partitions 12")
        with transferring(cluster):  # at first, only those within a partition are done
            for number, node in enumerate(cluster.nodes, 1):
                refusal = rift.refused(f"{wide} --via {cluster.addresses[0]}")
                assert number == 1 or "upgrade" in refusal
                assert total(rift) == 0
                assert rift.call(str(old), "export", "--ks", "bank").returncode == 0
                rift(f"members safe-to-stop n{number} --wait")
                node.stop()
                node.start()
            cluster.await_health()
            rift(wide)
            assert total(rift) == 0
        assert "upgrade this client" in rift.call(str(old), "export", "--ks", "bank").stderr
        assert rift.call(str(old), "get", "--ks", "bank", "k0").stdout == "0\n"

        cluster.nodes[2].stop()
        downgrade = rift.call(str(old), "serve", "--set", "node.id=3", "--set", f"node.data={cluster.nodes[2].data}")
        assert "of a newer release" in downgrade.stderr
        for number, words in ((3, "replace n3 --at"), (4, "add")):
            cluster.nodes.append(stranger := Node(tmp_path, number, data=str(tmp_path / f"empty{number}")))
            stranger.start(old)
            assert f"n{number} runs an earlier release" in rift.refused(f"members {words} {stranger.address}")
