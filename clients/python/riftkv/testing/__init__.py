"""Temporary clusters with faults, for tests. docs/guides/pytest.md is the guide.

    with riftkv.testing.local_cluster(nodes=3) as cluster:
        bank = cluster.create_keyspace("bank")

The pytest fixture `rift_cluster` does this for one test. Times are in seconds.
"""
from riftkv.testing._cluster import Cluster, ClusterError
from riftkv.testing._start import local_cluster

__all__ = ["Cluster", "ClusterError", "local_cluster"]
