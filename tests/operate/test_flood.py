"""Two minutes of flood on one node. The flood would come from another machine, so it gets only idle time."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from conftest import running
from steady import SteadyLoad

SECONDS = int(os.environ.get("FLOOD_SECONDS", 120))
MEMORY_MIB_MAX = 1024  # docs/reference/security.md states it
P99_RATIO_MAX = 3
OTHERS_PER_SECOND = 100  # few, so that the flood gets most of a small machine


def test_a_flood_costs_bounded_memory_and_others_go_on(tmp_path: Path) -> None:
    with running(tmp_path, is_closed=True, redis_listen="127.0.0.1:0", client_rate="600") as cluster:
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
            flood = subprocess.run(
                [
                    "chrt",
                    "--idle",
                    "0",
                    sys.executable,
                    "-B",
                    Path(__file__).with_name("flood.py"),
                    tmp_path / "authority/ca.crt",
                    str(SECONDS),
                    *ports,
                ],
                env={**os.environ, "RIFT_TOKEN": token},
                check=True,
                stdout=subprocess.PIPE,
            )
            found = load.end()
        peak_mib = int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[0]) / 1024
        before, during = found["phases"]["before"], found["during"]
        print(f"peak {peak_mib:.0f} MiB; p99 {before['p99_ms']:.1f} ms before, {during['p99_ms']:.1f} ms during; {during}")
        print(sent := json.loads(flood.stdout))
        cluster.await_health()
        assert sent["clients"] >= 1000 and sent["largest messages"] >= 5, "the flood was too weak to show anything"
        assert peak_mib < MEMORY_MIB_MAX
        assert during["refused"] + during["unknown"] + found["lost"] + found["stale"] == 0, found
        assert during["p99_ms"] <= P99_RATIO_MAX * before["p99_ms"]
