"""Two minutes of flood on one node. The flood would come from another machine, so it gets only idle time."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from clusters import running
from steady import SteadyLoad

SECONDS = int(os.environ.get("FLOOD_SECONDS", 120))
# docs/reference/limits.md states both.
MEMORY_MIB_MAX = 1024
ALL_THREADS_MEMORY_MIB_MAX = 2048
P99_RATIO_MAX = 3
OTHERS_PER_SECOND = 100  # few, so that the flood gets most of a small machine


def flood(folder: Path, sources: int) -> tuple[float, Any]:
    """Returns the node's peak memory in MiB, and what the others have found."""
    with running(folder, is_closed=True, redis_listen="127.0.0.1:0", client_rate="600") as cluster:
        cluster.rift("keyspace create junk --mode ap --partitions 4")
        for number in range(3):
            cluster.rift(f"keyspace create bank{number} --mode cp")
        # So every request of the others goes to the flooded node.
        led_by_n1 = next(
            keyspace["name"]
            for keyspace in cluster.rift.json("keyspace ls")["keyspaces"]
            if keyspace["name"].startswith("bank") and keyspace["partitions"][0]["owners"][0] == 1
        )
        token = cluster.user("flooder", "--write junk").variables["RIFT_TOKEN"]
        cluster.await_health()
        node = cluster.nodes[0]
        assert node.process is not None
        with SteadyLoad(cluster, led_by_n1, OTHERS_PER_SECOND) as load:
            time.sleep(3)  # the warm-up
            load.begin("before")
            time.sleep(SECONDS / 4)
            load.begin("flood")
            ports = [str(node.port(key)) for key in ("listen", "peer_listen", "redis_listen", "http")]
            flooder = subprocess.run(
                [
                    "chrt",
                    "--idle",
                    "0",
                    sys.executable,
                    "-B",
                    Path(__file__).with_name("flood.py"),
                    folder / "authority/ca.crt",
                    str(SECONDS),
                    str(sources),
                    *ports,
                ],
                env={**os.environ, "RIFT_TOKEN": token},
                check=True,
                stdout=subprocess.PIPE,
            )
            found = load.end()
        peak_mib = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[0]) / 1024
        before, during = found["calm_p99_ms"], found["during"]
        print(f"peak {peak_mib:.0f} MiB; p99 {before:.1f} ms before, {during['p99_ms']:.1f} ms during; {during}")
        print(sent := json.loads(flooder.stdout))
        cluster.await_health()
        assert sent["clients"] >= 1000 and sent["largest messages"] >= 5, "the flood was too weak to show anything"
        return peak_mib, found


def test_a_flood_costs_bounded_memory_and_others_go_on(tmp_path: Path) -> None:
    peak_mib, found = flood(tmp_path, sources=1)
    during = found["during"]
    assert peak_mib < MEMORY_MIB_MAX
    assert during["refused"] + during["unknown"] + found["lost"] + found["stale"] == 0, found
    assert during["p99_ms"] <= P99_RATIO_MAX * found["calm_p99_ms"]


def test_a_flood_of_all_threads_costs_bounded_memory_and_loses_nothing(tmp_path: Path) -> None:
    peak_mib, found = flood(tmp_path, sources=4)
    assert peak_mib < ALL_THREADS_MEMORY_MIB_MAX
    assert found["lost"] + found["stale"] == 0, found
