"""The examples of the manual print what their pages show. examples.py describes the syntax."""

from __future__ import annotations

import functools
import json
import os
import subprocess

import pytest
from examples import BUILD, STORES, TOP, check, is_long, needs_of, steps_of

DOCS = TOP / "docs"
PAGES = {str(page.relative_to(DOCS)): page.read_text() for page in sorted(DOCS.rglob("*.md"))}
WITH_EXAMPLES = [name for name, page in PAGES.items() if steps_of(page)]

# Pages without a `console` block, each with the reason.
WITHOUT_EXAMPLES = {
    "README.md": "an index",
    "glossary.md": "an index",
    "architecture.md": "for contributors",
    "lab/index.md": "the site puts the lab in its place",
}

# What runs before a page. A reader of the tutorial may have started the default cluster earlier.
BEFORE = {"tutorial.md": "```console\n$ rift cluster up --nodes 1\n...\n```\n"}


@functools.cache
def available() -> set[str]:
    command = [BUILD / "rift", "chaos", "doctor", "-o", "json"]
    found = json.loads(subprocess.run(command, env={**os.environ, "RIFT_STORES": str(STORES)}, capture_output=True).stdout)
    stores = {store["store"] for store in found["stores"] if store["is_installed"]}
    return stores | {"packets"} if found["packets"]["is_available"] else stores


@pytest.mark.parametrize("name", [name for name in WITH_EXAMPLES if not is_long(PAGES[name])])
def test_quick_page(name: str) -> None:
    check(BEFORE.get(name, "") + PAGES[name])


@pytest.mark.parametrize("name", [name for name in WITH_EXAMPLES if is_long(PAGES[name])])
def test_long_page(name: str) -> None:
    if missing := set(needs_of(PAGES[name])) - available():
        pytest.skip(f"this machine lacks {', '.join(missing)}; see `rift chaos doctor`")
    check(PAGES[name])


def test_each_page_for_users_has_an_example() -> None:
    for_users = {name for name in PAGES if not name.startswith("design/")}
    assert for_users - set(WITH_EXAMPLES) == set(WITHOUT_EXAMPLES)


def test_what_may_vary_is_accepted() -> None:
    block = "$ printf 'a  1.5 ms\\nb\\nleader n2 of 3\\n'; \\\n  false    # exit 1\na 20 ms\n...\nleader n1 ...\n"
    check(f"<!-- varies: leader n\\d -->\n```console\n{block}```\n")


@pytest.mark.parametrize(
    "block",
    ["$ false", "$ exit", "$ true # exit 2", "$ echo a", "$ true\na", "$ echo 100\n10",
     "$ echo NOT DONE\nDONE ...", "$ seq 2\n2\n...\n1"],
)
def test_a_false_example_fails(block: str) -> None:
    with pytest.raises(AssertionError, match="It exits with"):
        check(f"```console\n{block}\n```\n")
