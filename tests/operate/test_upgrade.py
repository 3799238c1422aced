"""From an earlier release to this one, one node after the other, under load. scripts/upgrade runs it."""

from __future__ import annotations

import contextlib
import os
import time
from pathlib import Path

from conftest import running
from steady import SteadyLoad


def test_no_request_is_refused(tmp_path: Path) -> None:
    with (
        running(tmp_path, program=Path(os.environ["RIFT_EARLIER"]), http="0.0.0.0:0") as cluster,
        contextlib.ExitStack() as stack,
    ):
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("keyspace create carts --mode ap --read majority --write majority")
        cluster.await_health()
        loads = [stack.enter_context(SteadyLoad(cluster, name, 250)) for name in ("bank", "carts")]
        for phase, node in [("before", None), *(("upgrade", node) for node in cluster.nodes)]:
            time.sleep(2)
            for load in loads:
                load.begin(phase)
            if node is not None:
                node.stop()
                node.start()
                cluster.await_health()
            if node is cluster.nodes[0]:
                assert "must be upgraded first" in cluster.rift.refused("auth add early")
                assert "finish the upgrade" in cluster.rift("doctor")
        cluster.rift("auth add late")
        cluster.rift("backup create backups")
        for load in loads:
            found = load.end()
            print(found["during"])
            assert found["during"]["operations"] > 1000
            assert found["during"]["refused"] + found["during"]["unknown"] + found["lost"] + found["stale"] == 0, found
