"""The linters. Each takes the changed files of its language, and returns its findings."""
from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Callable

from checks.changes import TOP, Changes, is_new
from checks.compilers import clang_tidy

NODE_TOOLS = TOP / "tests/lab/node_modules/.bin"
PYTHON = "/usr/bin/python3"  # has the packages of scripts/setup


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=TOP, capture_output=True, text=True, errors="replace")


def failure_of(*command: str | Path) -> list[str]:
    done = run(*command)
    return [done.stdout + done.stderr] if done.returncode else []


def on_new_lines(changes: Changes, *command: str | Path) -> list[str]:
    """For a program that prints FILE:LINE: before each finding, and then exits with 1."""
    done = run(*command)
    found = list(re.finditer(r"^([^:\n]+):(\d+):.*", done.stdout, re.MULTILINE))
    if done.returncode != 0 and (done.returncode != 1 or not found):
        return [done.stdout + done.stderr]
    return [one[0] for one in found if is_new(changes, one[1], int(one[2]))]


def clang_format(changes: Changes) -> list[str]:
    findings = []
    for path, ranges in changes.items():
        if lines := [f"--lines={first}:{last}" for first, last in ranges]:
            findings += failure_of("clang-format", "--dry-run", "--Werror", *lines, path)
    return findings


def shellcheck(changes: Changes) -> list[str]:
    command = ["shellcheck", "--external-sources", "--format=gcc", *map(str, changes)]
    # A new line can cause a syntax error that is reported at an old one.
    return failure_of(*command, "--severity=error") or on_new_lines(changes, *command)


def python(changes: Changes) -> list[str]:
    """`scripts/python check` knows the search paths of the packages, and checks their types."""
    findings = on_new_lines(changes, PYTHON, "-m", "flake8", "--max-line-length=130", *changes)
    if scripts := [path for path in changes if not path.suffix]:
        findings += on_new_lines(changes, PYTHON, "-m", "mypy", "--config-file=clients/python/mypy.ini", "--cache-dir=build/mypy",
                                 "--scripts-are-modules", "--allow-untyped-calls", "scripts/checks", *scripts)
    return findings


def javascript(changes: Changes) -> list[str]:
    """Also checks the files that ESLint's configuration exempts as a whole."""
    done = run(NODE_TOOLS / "eslint", "--config=tests/lab/eslint.config.js", "--no-ignore", "--format=json", *changes)
    if not done.stdout:
        return [done.stderr]
    findings = [f"{file['filePath']}:{one['line']}: {one['message']}" for file in json.loads(done.stdout)
                for one in file["messages"] if one.get("fatal") or is_new(changes, file["filePath"], one["line"])]
    return findings + failure_of(NODE_TOOLS / "tsc", "--project", "tests/lab")


def go(_: Changes) -> list[str]:
    return failure_of("scripts/stores", "check")


CPP = (".cc", ".h")
LINTERS: dict[str, tuple[tuple[str, ...], Callable[[Changes], list[str]]]] = {
    "clang-format": (CPP, clang_format),
    "shellcheck": ((".sh",), shellcheck),
    "python": ((".py",), python),
    "javascript": ((".js", ".mjs"), javascript),
    "go": ((".go",), go),
    "clang-tidy": (CPP, clang_tidy),
}
