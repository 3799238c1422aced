"""Old and new nodes agree on large values, however they store them. scripts/upgrade runs it."""

from __future__ import annotations

import json
import os
from pathlib import Path

from clusters import RIFT, eventually, running


def test_large_values_pass_between_releases(tmp_path: Path) -> None:
    old = Path(os.environ["RIFT_OLD"])
    with running(tmp_path, program=old) as cluster:
        rift = cluster.rift
        rift("keyspace create bank --mode cp --partitions 1")
        cluster.nodes[0].stop()
        cluster.nodes[0].start()
        expected = {}
        for leader, absent, program in (("n1", cluster.nodes[2], old), ("n3", cluster.nodes[1], RIFT)):
            cluster.await_health()
            cluster.lead("bank", leader)
            absent.stop()
            for number in range(40):  # more than the log keeps
                key = f"k{number % 5}"
                expected[key] = f"{leader}{number:02}" * 250_000
                rift(f"put --ks bank {key} --value-file -", input=expected[key])
            cluster.lead("bank", leader)
            absent.start(program)
            cluster.await_health()
        rift("del --ks bank --prefix k0")
        del expected["k0"]
        rift("compact --ks bank --revision 77")
        for number, node in enumerate(cluster.nodes, 1):
            cluster.lead("bank", f"n{number}")
            assert {row["key"]: row["value"] for row in map(json.loads, rift("export --ks bank").splitlines())} == expected
            assert expected["k2"] in rift(f"watch --ks bank --from 78 --count 1 -o json --via {node.address}")
        assert all("cp.snapshot_installed" in node.log.read_text() for node in cluster.nodes[1:])

        def hashes() -> set[str]:
            nodes = rift.json("status")["nodes"]
            return {it["counters"]["state_hash"] for node in nodes for it in node["replicas"] if it["name"] == "bank/0"}

        eventually(lambda: len(hashes()) == 1, "the state hashes agree")
