"""Checks the links of all Markdown files, the pages that source files name, and the site."""

from __future__ import annotations

import functools
import html
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Iterator
from urllib.parse import unquote, urlsplit

import markdown

TOP = Path(__file__).resolve().parents[2]
DOCS = TOP / "docs"
INDEX = DOCS / "README.md"
PAGES = set(DOCS.rglob("*.md"))
NOT_SOURCE = re.compile(r"build.*|out|rift-.*|node_modules|venv|__pycache__|.*\.egg-info|\.(?!ci$|github$).*")


def source_files() -> Iterator[Path]:
    for directory, directories, names in os.walk(TOP):
        directories[:] = [name for name in directories if not NOT_SOURCE.fullmatch(name)]
        yield from filter(Path.is_file, (Path(directory, name) for name in names))


@functools.cache
def rendered(page: Path) -> str:
    return markdown.markdown(page.read_text(), extensions=["tables", "pymdownx.superfences"])


def links_in(text: str, tags: str = "a|img") -> list[str]:
    return [html.unescape(link) for link in re.findall(rf'<(?:{tags})\b[^>]*?\b(?:href|src)="(.*?)"', text)]


def anchors_of(page: Path) -> set[str]:
    """The anchors that GitHub gives the headings. mkdocs.yml selects the same rule."""
    headings = re.findall(r"<h\d>(.*?)</h\d>", rendered(page))
    return {re.sub(r"<.*?>|&\w+;|[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def target_of(page: Path, link: str) -> Path:
    return (page.parent / (unquote(urlsplit(link).path) or page.name)).resolve()


def exists(target: Path, anchor: str) -> bool:
    return target.exists() and (not anchor or target.suffix != ".md" or unquote(anchor) in anchors_of(target))


def broken_links(page: Path) -> Iterator[str]:
    for link in links_in(rendered(page)):
        if urlsplit(link).scheme:
            continue
        target = target_of(page, link)
        is_missing_on_site = page in PAGES and not (DOCS in target.parents and target.is_file())
        if is_missing_on_site or not exists(target, urlsplit(link).fragment):
            yield link


def test_every_link_has_a_target() -> None:
    broken = [f"{page}: {link}" for page in source_files() if page.suffix == ".md" for link in broken_links(page)]
    assert not broken, "\n".join(["broken links (a page in docs/ can link only to files in docs/):", *broken])


def test_broken_links_are_found(tmp_path: Path) -> None:
    page = tmp_path / "a.md"
    page.write_text("# The `--x` flag\n\n[a](a.md#the---x-flag) [b](#b) [c\nc](c.md) ![d](d.png) `[e](e)`\n\n```\n# b\n```\n")
    assert list(broken_links(page)) == ["#b", "c.md", "d.png"]


def test_every_page_that_a_file_names_exists() -> None:
    missing = [
        f"{file}: {path} {anchor}"
        for file in source_files()
        for path, anchor in re.findall(r"\b(docs/[\w/-]+\.md)(?:#([\w-]+))?", file.read_text(errors="replace"))
        if not exists(TOP / path, anchor)
    ]
    assert not missing, "\n".join(missing)


def test_every_source_file_that_a_page_names_exists() -> None:
    missing = [
        f"{page}: {path}"
        for page in [*PAGES, TOP / "CONTRIBUTING.md"]
        for path in re.findall(r"`((?:src|chaos|cluster|tests)/[a-z_/]+\.(?:cc|h|py))`", page.read_text())
        if not (TOP / path).exists()
    ]
    assert not missing, "\n".join(missing)


def test_the_index_lists_every_page() -> None:
    assert PAGES - {target_of(INDEX, link) for link in links_in(rendered(INDEX))} <= {INDEX}


def test_the_navigation_lists_every_page() -> None:
    assert {DOCS / path for path in re.findall(r"^ +- .*: (\S+\.md)$", (TOP / "mkdocs.yml").read_text(), re.M)} == PAGES


def test_the_site_has_search_and_loads_nothing_from_other_hosts(tmp_path: Path) -> None:
    subprocess.run([sys.executable, "-m", "mkdocs", "build", "--site-dir", tmp_path], cwd=TOP, check=True)
    assert "hinted handoff" in (tmp_path / "search/search_index.json").read_text()
    for page in tmp_path.rglob("*.html"):
        assert not [link for link in links_in(page.read_text(), "script|link|img|iframe") if urlsplit(link).netloc], page
