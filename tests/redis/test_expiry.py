"""What the guide's section "Expiry" says of absolute times."""
from __future__ import annotations

import time

from clusters import cluster_up
from conftest import DB, Cluster, wait_until

LIFE_MS = 3000


def now_ms() -> int:
    return int(time.time() * 1000)


def test_a_stop_of_the_cluster_delays_an_absolute_expiry_in_cp_but_not_in_ap() -> None:
    with cluster_up("--nodes 1") as started:
        alone = Cluster(started)
        for name in "cp", "lww":
            alone.create(name, name, DB[name])
        with alone.connect("n1") as cp, alone.connect("n1", "lww") as ap:
            began = now_ms()
            soon, late = began + LIFE_MS, began + 1000 * LIFE_MS
            cp.must("SET", "late", "v", "PXAT", late)
            for client in ap, cp:
                client.must("SET", "soon", "v", "PXAT", soon)
        alone.rift("cluster down")
        stopped = now_ms()
        wait_until("the time has passed", lambda: now_ms() > stopped + LIFE_MS)
        restarted = now_ms()
        alone.rift("cluster up")
        for name in "cp", "lww":
            alone.await_service(DB[name])
        with alone.connect("n1") as cp, alone.connect("n1", "lww") as ap:
            assert ap.must("GET", "soon") is None
            delay = cp.must("PEXPIRETIME", "late") - late
            assert restarted - stopped <= delay <= now_ms() - began + 1000
            wait_until("the key expires", lambda: cp.must("GET", "soon") is None)
            assert now_ms() >= soon + restarted - stopped
