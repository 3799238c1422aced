"""PUBSUB across real nodes. tests/unit/redis/census_test.cc has the faults."""
from __future__ import annotations

import contextlib

from conftest import NODES, Cluster, wait_until


def test_every_node_counts_the_subscribers_of_all(cluster: Cluster) -> None:
    with contextlib.ExitStack() as stack:
        for node in NODES:
            subscriber = stack.enter_context(cluster.connect(node))
            for words in ("SUBSCRIBE", "peers"), ("SUBSCRIBE", f"peers.{node}"), ("PSUBSCRIBE", "*"), ("PSUBSCRIBE", node):
                subscriber.must(*words)
        for node in NODES:
            with cluster.connect(node) as client:
                # An earlier test's fault may have left a node silent.
                wait_until("all nodes answer", lambda: client.must("PUBSUB", "NUMSUB", "peers") == ["peers", 3])
                assert client.must("PUBSUB", "CHANNELS", "peers.*") == ["peers.n1", "peers.n2", "peers.n3"]
                assert client.must("PUBSUB", "NUMPAT") == 4
        with cluster.connect("n1") as client:
            assert client.must("PUBLISH", "peers.n2", "first") == 1  # the pattern on n1
        assert subscriber.read().plain() == ["pmessage", "*", "peers.n2", "first"]
