"""What `cmake --install` gives. scripts/bare_install tries the packages and FetchContent."""
from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from clusters import BUILD, TOP, Cluster, run
from conftest import GUIDE_PRINTS, guide


@pytest.fixture(scope="module")
def prefix(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Installed in one place and moved to another."""
    first = tmp_path_factory.mktemp("install") / "first"
    run("cmake", "--install", BUILD, "--prefix", first)
    return first.rename(first.with_name("moved"))


@pytest.mark.parametrize("program, tool", enumerate(["cmake", "pkg-config"]))
def test_the_programs_of_the_guide_run(prefix: Path, fresh: Cluster, tmp_path: Path, program: int, tool: str) -> None:
    (tmp_path / "hello.cc").write_text(guide("cpp", program))
    (tmp_path / "CMakeLists.txt").write_text(guide("cmake"))
    if tool == "cmake":
        run("cmake", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={prefix}", ".", cwd=tmp_path)
        run("ninja", cwd=tmp_path)
    else:
        folder = next(prefix.rglob("riftkv.pc")).parent
        folders = f"{folder}:{os.environ.get('PKG_CONFIG_PATH', '')}"
        flags = run("pkg-config", "--cflags", "--libs", "riftkv", env={**os.environ, "PKG_CONFIG_PATH": folders})
        run("g++", "-std=c++20", "hello.cc", *flags.split(), "-o", "hello", cwd=tmp_path)
    assert run(tmp_path / "hello", env=fresh.environment) == GUIDE_PRINTS[program]


def test_all_packages_have_one_version_and_accept_programs_for_0_1(prefix: Path, tmp_path: Path) -> None:
    (version,) = re.findall(r'^version = "(.*)"', (TOP / "clients/python/pyproject.toml").read_text(), re.M)
    assert run(prefix / "bin/rift", "--version") == f"rift {version}\n"
    assert f"Version: {version}\n" in next(prefix.rglob("riftkv.pc")).read_text()
    (tmp_path / "CMakeLists.txt").write_text("""cmake_minimum_required(VERSION 3.25)
        project(earlier CXX)
        find_package(riftkv 0.1 REQUIRED)
        message(STATUS "riftkv ${riftkv_VERSION}")""")
    assert f"riftkv {version}\n" in run("cmake", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={prefix}", ".", cwd=tmp_path)


def test_the_manual_has_the_changelog_sections_that_the_upgrade_guide_names(prefix: Path) -> None:
    manual = prefix / "share/doc/riftkv"
    sections = re.findall(r'under\s"(.*?)"', (manual / "guides/upgrade.md").read_text())
    assert "Data loss in 1.0.0" in sections
    for section in sections:
        assert f"### {section}\n" in (manual / "CHANGELOG.md").read_text()


def test_the_headers_show_nothing_of_the_inside(prefix: Path) -> None:
    assert [folder.name for folder in (prefix / "include").iterdir()] == ["riftkv"]
    for header in (prefix / "include/riftkv").iterdir():
        text = header.read_text()
        assert not re.search(r"#\s*define|\brift::|\b(Term|Catalog|caller::)", text), header
        allowed = r'<\w+>|"riftkv/\w+\.h"' + (r"|<asio/\w+\.hpp>" if header.name == "asio.h" else "")
        assert all(re.fullmatch(allowed, name) for name in re.findall(r"^#include (.*)", text, re.M)), header


def test_a_result_cannot_be_dropped_and_a_version_is_no_number(prefix: Path) -> None:
    for mistake, message in [('bank.put("a", "1");', "nodiscard"), ('bank.async_get("a");', "nodiscard"),
                             ('bank.txn().if_version("a", 7);', "cannot convert"), ('if (bank.get("a")) {}', "bool")]:
        source = f"#include <riftkv/client.h>\nvoid f(riftkv::Keyspace bank) {{ {mistake} }}"
        with pytest.raises(AssertionError, match=message):
            run("g++", "-std=c++20", "-Werror", "-fsyntax-only", "-I", prefix / "include", "-xc++", "-", input=source)


def test_the_shell_completes_verbs_and_options(prefix: Path) -> None:
    def offered(line: str) -> list[str]:
        script = f'PATH={prefix}/bin; source "$0"; COMP_WORDS=({line}); COMP_CWORD={len(line.split()) - 1}; _rift; '
        script += 'echo "${COMPREPLY[@]}"'
        return run("bash", "-c", script, prefix / "share/bash-completion/completions/rift").split()
    assert offered("rift clu") == ["cluster"]
    assert offered("rift cluster res") == ["resume", "restart"]
    assert offered("rift put --ks bank --tt") == ["--ttl"]


def test_the_manual_has_every_verb(prefix: Path) -> None:
    page = run("zcat", prefix / "share/man/man1/rift.1.gz")
    assert '.SS "rift cluster up"' in page and r"\-\-copies" in page
