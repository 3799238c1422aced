"""What the tests of the SDKs share: local clusters, and the code on the pages of the guide."""
from __future__ import annotations

import contextlib
import os
import re
from typing import Iterator

import pytest
from clusters import TOP, Cluster, cluster_up

os.environ.pop("RIFT_ENDPOINTS", None)  # the programs of the guide must find the cluster of the test

GUIDE_PRINTS = ["acct:ann 70\nacct:bob 30\n", "done\nnot_done\nput ann 50\nput ann 20\n"]  # in C++ and in Python


def guide(language: str, index: int = 0, page: str = "clients") -> str:
    """A block of code on a page of docs/guides."""
    return str(re.findall(rf"^```{language}\n(.*?)^```", (TOP / f"docs/guides/{page}.md").read_text(), re.S | re.M)[index])


@contextlib.contextmanager
def running(nodes: int, partitions: int = 1) -> Iterator[Cluster]:
    with cluster_up(f"--nodes {nodes}") as cluster:
        cluster.rift(f"keyspace create bank --mode cp --partitions {partitions}")
        yield cluster


@pytest.fixture
def fresh() -> Iterator[Cluster]:
    """Three nodes with the cp keyspace `bank`, for one test."""
    with running(3) as cluster:
        yield cluster
