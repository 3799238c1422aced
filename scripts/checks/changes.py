"""Which lines are new.

A fresh clone cannot tell which commits CI has seen, and neither dates nor remote branches show it.
So a file in the repository names the commits that have passed.
"""
from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
CHECKED = TOP / ".ci/checked"
#: Programs of earlier releases stay as they were, and protoc writes the others.
FROZEN = (":!tests/compat/*/*", ":!*_pb2.py")

#: The first and last line of each new passage. A file that has only lost lines has none.
Changes = dict[Path, list[tuple[int, int]]]


def git(*words: str) -> str:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *words], cwd=TOP).decode(errors="replace").strip()


def last_checked() -> str:
    """Passes over commits that a rebase has replaced."""
    history = set(git("rev-list", "HEAD").split())
    for line in reversed(CHECKED.read_text().splitlines()):
        if line in history:
            return line
    sys.exit("scripts/lint: this clone has no commit of .ci/checked; run git fetch --unshallow")


def changes_since(base: str) -> Changes:
    changes: Changes = {}
    # With the usual indicator, a new line that begins with "++ " would look like a file's header.
    diff = git("diff", "-U0", "-M", "--no-color", "--no-prefix", "--output-indicator-new=>", "--diff-filter=d", base,
               "--", ".", *FROZEN)
    for line in diff.split("\n"):
        if line.startswith("+++ "):
            ranges = changes.setdefault(TOP / line[4:].rstrip("\t"), [])
        elif (hunk := re.match(r"@@ \S+ \+(\d+)(?:,(\d+))? @@", line)) and hunk[2] != "0":
            ranges.append((int(hunk[1]), int(hunk[1]) + int(hunk[2] or 1) - 1))
    for name in git("ls-files", "--others", "--exclude-standard", "--", ".", *FROZEN).splitlines():
        if (TOP / name).is_file():
            changes[TOP / name] = [(1, (TOP / name).read_bytes().count(b"\n") + 1)]
    return changes


def suffix_of(path: Path) -> str:
    """A script without a suffix gets that of the language in its first line."""
    if path.suffix or not path.is_file():
        return path.suffix
    first = path.read_bytes().partition(b"\n")[0]
    if re.match(rb"#!.*\b(ba|da)?sh\b|# shellcheck", first):
        return ".sh"
    return ".py" if re.match(rb"#!.*python", first) else ""


def is_new(changes: Changes, name: str, line: int) -> bool:
    return any(first <= line <= last for first, last in changes.get(TOP / name, []))
