"""The clusters that the tests of operations share."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path
from typing import Iterator

import pytest
from clusters import RIFT, Cluster, LocalCluster, cluster_up, running

KEPT = ("RIFT_BUILD", "RIFT_EARLIER", "RIFT_OLD", "RIFT_OLD_SOURCE")
for variable in [name for name in os.environ if name.startswith("RIFT_") and name not in KEPT]:
    del os.environ[variable]


@contextlib.contextmanager
def local_cluster(nodes: int = 3, program: Path = RIFT, **variables: str) -> Iterator[LocalCluster]:
    """Every node has a replica of `bank` (cp) and `carts` (ap, at MAJORITY)."""
    with cluster_up(f"--faults --nodes {nodes}", program, **variables) as cluster:
        cluster.rift(f"keyspace create bank --mode cp --copies {nodes}")
        cluster.rift(f"keyspace create carts --mode ap --copies {nodes} --partitions 2 --read majority --write majority")
        cluster.await_health()
        yield cluster


@pytest.fixture(scope="session")
def closed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three closed nodes with `bank` (cp, Redis database 0) and `carts` (ap, 1), for all tests."""
    with running(tmp_path_factory.mktemp("closed"), is_closed=True, redis_listen="127.0.0.1:0", slow_after="1ms") as cluster:
        cluster.rift("keyspace create bank --mode cp --redis-db 0")
        cluster.rift("keyspace create carts --mode ap --partitions 2 --redis-db 1")
        cluster.await_health()
        yield cluster
