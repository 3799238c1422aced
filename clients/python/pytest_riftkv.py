"""The pytest plugin; see docs/guides/pytest.md.

Every run of pytest loads this module. It is outside the package, because that imports gRPC.
"""
from __future__ import annotations

from typing import TYPE_CHECKING, Any, Iterator

import pytest

if TYPE_CHECKING:
    from riftkv.testing import Cluster

NOT_CHECKED = "riftkv_not_checked"


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "rift_cluster(nodes=3, regions=False): the cluster of the fixture rift_cluster")


@pytest.fixture
def rift_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new RiftKV cluster of local processes, which records the calls of its clients."""
    from riftkv.testing import local_cluster

    marker = request.node.get_closest_marker("rift_cluster")
    with local_cluster(*marker.args, **marker.kwargs) if marker else local_cluster() as cluster:
        yield cluster
        # The report of the teardown carries these, also from a worker of pytest-xdist.
        request.node.user_properties += [(NOT_CHECKED, phrase) for phrase in cluster.not_checked]


def pytest_terminal_summary(terminalreporter: Any) -> None:
    lines = [f"{report.nodeid}: {phrase}" for report in terminalreporter.stats.get("", [])
             for name, phrase in getattr(report, "user_properties", []) if name == NOT_CHECKED]
    if lines:
        terminalreporter.section("not checked by assert_linearizable()")
        terminalreporter.line("\n".join(lines))
