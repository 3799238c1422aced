"""Every example prints what examples/expected holds, in both languages."""
from __future__ import annotations

import concurrent.futures
import sys
from typing import Iterator

import pytest

from conftest import BUILD, TOP, Cluster, run, running

EXAMPLES = TOP / "examples"


@pytest.fixture(scope="module")
def clusters() -> Iterator[tuple[Cluster, Cluster]]:
    with running(5) as one, running(5) as other:
        yield one, other


@pytest.mark.parametrize("name", sorted(source.stem for source in EXAMPLES.glob("*.cc")))
def test_example(clusters: tuple[Cluster, Cluster], name: str) -> None:
    commands = [[BUILD / "examples" / name], [sys.executable, EXAMPLES / f"{name}.py"]]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        printed = list(pool.map(lambda command, cluster: run(*command, env=cluster.environment), commands, clusters))
    assert printed == [(EXAMPLES / "expected" / f"{name}.txt").read_text()] * 2
    assert all(len((EXAMPLES / (name + suffix)).read_text().splitlines()) < 80 for suffix in (".cc", ".py"))
