"""The pytest plugin; see docs/guides/pytest.md.

Every run of pytest loads this module. It is outside the package, because that imports gRPC.
"""
from __future__ import annotations

from typing import TYPE_CHECKING, Iterator

import pytest

if TYPE_CHECKING:
    from riftkv.testing import Cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "rift_cluster(nodes=3, regions=False): the cluster of the fixture rift_cluster")


@pytest.fixture
def rift_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new RiftKV cluster of local processes, which records the calls of its clients."""
    from riftkv.testing import local_cluster

    marker = request.node.get_closest_marker("rift_cluster")
    with local_cluster(*marker.args, **marker.kwargs) if marker else local_cluster() as cluster:
        yield cluster
