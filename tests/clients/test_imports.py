"""The modules of the Python package form no import cycle."""
from __future__ import annotations

import ast
import graphlib
import importlib.util
from pathlib import Path
from typing import Iterator

import pytest

from clusters import TOP


def imports(source: str, package: str) -> Iterator[str]:
    """Includes imports in functions and under TYPE_CHECKING. `from a import b` counts as a and a.b."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = importlib.util.resolve_name("." * node.level + (node.module or ""), package)
            yield module
            yield from (f"{module}.{alias.name}" for alias in node.names)


def import_order(package: Path) -> list[str]:
    graph = {}
    for path in package.rglob("*.py"):
        parts = path.relative_to(package.parent).with_suffix("").parts
        module = ".".join(parts).removesuffix(".__init__")
        graph[module] = set(imports(path.read_text(), ".".join(parts[:-1]))) - {module}
    return list(graphlib.TopologicalSorter(graph).static_order())


def test_the_package_has_no_import_cycle() -> None:
    assert "riftkv.aio" in import_order(TOP / "clients/python/riftkv")


@pytest.mark.parametrize("source", ["def f():\n import p.a", "if TYPE_CHECKING:\n from p.a import A", "from . import a"])
def test_a_hidden_cycle_is_found(tmp_path: Path, source: str) -> None:
    (tmp_path / "p").mkdir()
    (tmp_path / "p/a.py").write_text("import p.b")
    (tmp_path / "p/b.py").write_text(source)
    with pytest.raises(graphlib.CycleError):
        import_order(tmp_path / "p")
