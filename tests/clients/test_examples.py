"""Every example prints what examples/expected holds, in both languages."""
from __future__ import annotations

import concurrent.futures
import sys
from typing import Iterator

import pytest

from clusters import BUILD, TOP, Cluster, run
from conftest import running

#: The sources, and the name of each built program: today's, and those that a release came with.
EXAMPLES = {"today": (TOP / "examples", "examples/{}"),
            "80f9542": (TOP / "tests/compat/80f9542/examples", "tests/compat/{}_80f9542")}


@pytest.fixture(scope="module")
def clusters() -> Iterator[tuple[Cluster, Cluster]]:
    with running(5) as one, running(5) as other:
        yield one, other


@pytest.mark.parametrize("release, name", sorted(
    (release, source.stem) for release, (folder, _) in EXAMPLES.items() for source in folder.glob("*.cc")))
def test_example(clusters: tuple[Cluster, Cluster], release: str, name: str) -> None:
    folder, program = EXAMPLES[release]
    commands = [[BUILD / program.format(name)], [sys.executable, "-B", folder / f"{name}.py"]]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        printed = list(pool.map(lambda command, cluster: run(*command, env=cluster.environment), commands, clusters))
    assert printed == [(folder / "expected" / f"{name}.txt").read_text()] * 2
    assert all(len((folder / (name + suffix)).read_text().splitlines()) < 80 for suffix in (".cc", ".py"))
