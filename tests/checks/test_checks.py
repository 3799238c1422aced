"""Runs the scripts of CI in a small repository, with stand-ins for the stages."""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

TOP = Path(__file__).resolve().parents[2]


class Repository:
    def __init__(self, path: Path) -> None:
        self.path = path
        for folder in (".ci", "scripts"):
            shutil.copytree(TOP / folder, path / folder)
        shutil.copy(TOP / ".gitignore", path)
        self.run("git init")
        self.script("scripts/setup", "")
        self.commit()

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        path = f"{self.path}/scripts:{Path(sys.executable).parent}:{os.environ['PATH']}"
        return subprocess.run(command, shell=True, cwd=self.path, env={"PATH": path}, capture_output=True, text=True, timeout=300)

    def write(self, name: str, text: str) -> None:
        (self.path / name).write_text(text)

    def script(self, name: str, text: str) -> None:
        self.write(name, f"#!/bin/sh\n{text}\n")
        (self.path / name).chmod(0o755)

    def commit(self, year: int = 2020) -> str:
        done = self.run(f"git add . && GIT_COMMITTER_DATE={year}-01-01T00:00 git -c user.name=a -c user.email=a@example.org "
                        "commit -q --allow-empty -m change && git rev-parse HEAD")
        assert done.returncode == 0, done.stderr
        return done.stdout


@pytest.fixture
def repository(tmp_path: Path) -> Repository:
    return Repository(tmp_path)


def test_successive_commits_get_every_part(repository: Repository) -> None:
    repository.write(".ci/parts", "# comment\na echo ran a $TURN\nb echo ran b $TURN\na\n")
    for expected in ("ran b 1", "ran a 2", "ran a 3"):
        assert expected in repository.run(".ci/slot").stdout
        repository.commit()
    assert repository.run(".ci/slot --which --commit HEAD~").stdout == "a\n"
    assert "ran a 4" in repository.run(".ci/slot a").stdout
    assert repository.run(".ci/slot c").returncode == 2


@pytest.mark.parametrize("tests, part, code, line", [
    ("true", "true", 0, "part mine: passed"),
    ("true", "false; true", 1, "part mine: FAILED"),
    ("true", "exit 124", 1, "part mine: FAILED"),
    ("true", "exit 77", 0, "part mine: skipped"),
    ("true", "trap 'exit 0' TERM; sleep 600", 0, "part mine: did not finish"),
    ("exit 77", "true", 1, "tests: FAILED"),
])
def test_the_last_lines_name_what_ran(repository: Repository, tests: str, part: str, code: int, line: str) -> None:
    repository.write(".ci/parts", f"first false\nmine {part}\nlast false\n")
    for name, text in {"test": tests, "lint": "", "python": "", "actionlint": ""}.items():
        repository.script(f"scripts/{name}", text)
    done = repository.run(f"RIFT_SLOT_SECONDS={1 if 'sleep' in part else 600} sh .ci/run")
    summary = done.stdout.partition("== summary")[2]
    assert done.returncode == code
    assert line in summary and "conda: passed" in summary
    assert summary.endswith("not run for this commit: first last\n")


def test_the_slot_ends_a_detached_process_that_ignores_signals(repository: Repository) -> None:
    repository.script("daemon", "trap '' TERM; echo $$ >pid; exec sleep 600")
    repository.write(".ci/parts", "a (setsid ./daemon &); until [ -s pid ]; do sleep 0.1; done\n")
    assert repository.run(".ci/slot").returncode == 0
    assert not Path("/proc", (repository.path / "pid").read_text().strip()).exists()


@pytest.mark.parametrize("linter, name, old, bad, good", [
    ("shellcheck", "script", "#!/bin/sh\necho $1\n\n", "echo $2\n", 'echo "$2"\n'),
    ("clang-format", "a.cc", "int  a;\nint b;\n\n", "int  c;\n", "int c;\n"),
])
def test_only_old_lines_escape(repository: Repository, linter: str, name: str, old: str, bad: str, good: str) -> None:
    if not shutil.which(linter):
        pytest.skip(f"needs {linter}")
    repository.write(name, old)
    repository.write(".ci/checked", repository.commit() + "0" * 40 + "\n")  # as after a rebase
    repository.write(name, old + bad)
    for year in (2021, 2022, 2023):
        repository.commit(year)
    done = repository.run(f"git clone -q . build/fresh && build/fresh/scripts/lint --only {linter}")
    assert done.returncode == 1 and f"{name}:4:" in done.stdout
    repository.write(name, old + good)
    assert repository.run(f"scripts/lint --only {linter}").returncode == 0


def test_the_base_advances_only_after_every_check_has_passed(repository: Repository) -> None:
    checked = repository.path / ".ci/checked"
    repository.script("scripts/stores", "[ -f build/go_is_fine ]")
    for tool in ("cmake", "ninja"):
        repository.script(f"scripts/{tool}", "echo [] >build/conda/build/compile_commands.json")
    checked.write_text(repository.commit())
    repository.write("a.go", "package a\n")
    head = repository.commit()
    repository.run("mkdir -p build/conda/env build/conda/build")
    needed = "build/go_is_fine build/conda/env/riftkv.yml"
    for missing in needed.split():
        assert repository.run(f"touch {needed}; rm {missing}; scripts/lint --advance").returncode == 1
        assert head not in checked.read_text()
    assert repository.run(f"touch {needed}; scripts/lint --advance").returncode == 0
    assert checked.read_text().endswith(head)


def test_the_workflow_starts_every_nightly_group() -> None:
    groups = re.findall(r"^ *group=(\w+)", (TOP / "scripts/nightly").read_text(), re.MULTILINE)
    groups.remove("always")
    assert f"group: [{', '.join(groups)}]" in (TOP / ".github/workflows/nightly.yml").read_text()


@pytest.fixture
def nightly(repository: Repository) -> Repository:
    repository.script("scripts/build", "[ ! -f build/broken ]")
    repository.script("scripts/test", 'echo "ran $1"; [ ! -f "build/$1" ] || . "build/$1"')
    repository.run("mkdir -p build/release build/packages clients/python")
    repository.write("clients/python/pyproject.toml", 'version = "2.0.0"\n')
    repository.script("build/release/rift", 'echo "ran $3"')
    repository.commit()
    return repository


def run_nightly(repository: Repository, arguments: str) -> tuple[int, list[str]]:
    done = repository.run(f"scripts/nightly {arguments}")
    return done.returncode, re.findall(r"^ran (\S+)", done.stdout, re.MULTILINE)


@pytest.mark.parametrize("end, result", [("exit 1", "FAILED"), ("exit 77", "skipped"), ("touch new_file", "unfinished")])
def test_nightly_resumes_with_the_parts_that_have_not_passed(nightly: Repository, end: str, result: str) -> None:
    nightly.write("build/tsan", end)
    assert run_nightly(nightly, "asan tsan") == (1, ["asan", "tsan"])
    rows = [line.split("\t") for line in (nightly.path / "out/nightly/results.tsv").read_text().splitlines()]
    assert [(row[0], row[2]) for row in rows[-2:]] == [("asan", "passed"), ("tsan", result)]
    assert (nightly.path / "out/nightly/tsan.log").read_text() == "ran tsan\n"
    nightly.run("rm -f build/tsan new_file")
    assert run_nightly(nightly, "--status asan tsan") == (1, [])
    assert run_nightly(nightly, "--resume asan tsan") == (0, ["tsan"])
    assert run_nightly(nightly, "--status asan tsan") == (0, [])
    assert run_nightly(nightly, "--status sanitizers") == (1, [])


def test_each_nightly_part_has_a_row_of_its_own(nightly: Repository) -> None:
    rows = [line.split() for line in nightly.run("scripts/nightly --status").stdout.splitlines()]
    names = [row[1] for row in rows if row[2] == "-"]
    assert "rolling" in names and len(set(names)) == len(names)


def test_a_nightly_pass_counts_only_for_its_code_and_arguments(nightly: Repository) -> None:
    assert run_nightly(nightly, "seeds --seeds 5") == (0, ["1..5"])
    assert run_nightly(nightly, "seeds --resume") == (0, ["1..10000"])
    nightly.write("new_file", "")
    assert run_nightly(nightly, "seeds") == (0, ["1..10000"])
    assert run_nightly(nightly, "seeds --resume") == (1, [])
    assert run_nightly(nightly, "seeds --status") == (1, [])
    nightly.commit()
    assert run_nightly(nightly, "seeds --resume") == (0, ["1..10000"])


def test_nightly_tries_only_the_packages_of_this_version(nightly: Repository) -> None:
    nightly.script("scripts/fresh_machine", 'echo "ran ${2##*/},$3"')
    nightly.commit()
    names = ["riftkv-{}-linux-x86_64.tar.gz", "riftkv-{}-py3-none-manylinux_2_36_x86_64.whl"]
    for name in names:
        for version in ("1.0.0", "2.0.0"):
            nightly.write(f"build/packages/{name.format(version)}", "")
    tried = [name.format("2.0.0") + ",trixie" for name in names]
    assert run_nightly(nightly, "archive-on-trixie wheel-on-trixie") == (0, tried)


def test_nightly_tests_nothing_after_a_failed_build_or_an_unknown_name(nightly: Repository) -> None:
    assert run_nightly(nightly, "asan tsna") == (1, [])
    nightly.write("build/broken", "")
    assert run_nightly(nightly, "asan") == (1, [])


def test_the_slot_has_every_test_of_the_lab_once() -> None:
    in_slot = " ".join(re.findall(r"scripts/test_lab --only (.*)", (TOP / ".ci/parts").read_text())).split()
    by_default = " ".join(re.findall(r"set -- --only (.*)", (TOP / "scripts/test_lab").read_text())).split()
    files = {file.name.removesuffix(".test.js") for file in (TOP / "tests/lab").glob("*.test.js")}
    assert sorted(in_slot) == sorted(by_default) == sorted(files - {"wasm"})  # --site runs that one
