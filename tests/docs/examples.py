"""Runs the examples of a page of the manual in one shell, and compares what they print.

    python3 tests/docs/examples.py docs/cap.md    # prints what the examples really print

An example is a `console` block. A line that begins with "$ " is a command, and the lines below it
are its output: stdout and stderr together, with spaces and empty lines ignored.

    $ rift get ann --via n1    # exit 2     a command must exit with 0, unless its comment names a code
    NOT DONE ...                            "..." stands for any text; alone on a line, for any lines

A command goes on in the next line after a backslash. Durations, ports and dates may differ from the
page, and the home directory is "~". A page gives further instructions in HTML comments:

    <!-- varies: leader n\\d -->    what this expression matches may differ, in the next block
    <!-- long -->                  only `scripts/test all` runs this page
    <!-- needs: redis packets -->  the same, and only with these stores, or with network namespaces

A block that follows the words "Save this as `NAME`:" is written to that file. Other blocks do not run.
"""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
STORES = Path(os.environ.get("RIFT_STORES", BUILD.parent / "stores"))
SECONDS_MAX = 900

BLOCK = re.compile(r"(?:Save\sthis\sas\s`(\S+)`:\n\n)?((?:^<!-- varies: .* -->\n+)*)^```(\w*)\n((?:.*\n)*?)```", re.M)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n", re.M)
ALWAYS_VARIES = [
    r"\d{4}-\d\d-\d\d[T ][\d:.]+Z?",
    r"(?<![\w.])\d[\d,.]* ?(?:ms|us|µs|s)\b",
    r"(?<=127\.0\.0\.1:)\d+",
]


@dataclass
class Step:
    command: str
    shown: str = ""
    varies: tuple[str, ...] = ()

    def exit_code(self) -> int:
        named = re.search(r" # .*\bexit (\d+)", self.command)
        return int(named[1]) if named else 0

    def lines(self, text: str) -> list[str]:
        lines = [" ".join(line.split()) for line in text.splitlines() if line.strip()]
        for expression in [*self.varies, *ALWAYS_VARIES]:
            lines = [re.sub(expression, "<varies>", line) for line in lines]
        return lines

    def agrees_with(self, ran: Ran) -> bool:
        pattern = "".join(
            r"(?:.*\n)*?" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + r"\n"
            for line in self.lines(self.shown)
        )
        # `rift cluster up` also lists the clusters of tests that run beside this one.
        printed = "".join(f"{line}\n" for line in self.lines(ran.output) if not line.startswith("also up "))
        return ran.exit_code == self.exit_code() and re.fullmatch(pattern, printed) is not None


@dataclass
class Ran:
    exit_code: int
    output: str


def steps_of(page: str) -> list[Step]:
    assert not re.search(r"^ +```console", page, re.M), "an example is indented"
    steps = []
    for file, comments, language, text in BLOCK.findall(page):
        if file:
            steps.append(Step(f"printf %s {shlex.quote(text)} >{file}"))
        elif language == "console":
            before, *parts = COMMAND.split(text)
            assert not before, f"this example does not begin with a command:\n{text}"
            varies = tuple(re.findall(r"varies: (.*) -->", comments))
            steps += [Step(command, shown, varies) for command, shown in zip(parts[::2], parts[1::2])]
    return steps


def needs_of(page: str) -> list[str]:
    return " ".join(re.findall(r"^<!-- needs: (.*) -->$", page, re.M)).split()


def is_long(page: str) -> bool:
    return "\n<!-- long -->\n" in page or bool(needs_of(page))


def run(steps: list[Step]) -> list[Ran]:
    """Runs the steps, up to the first with an unexpected exit code, and stops what they have started."""
    with tempfile.TemporaryDirectory() as home:  # pytest's folders are too long for a socket's path
        return run_in(Path(home), steps)


def run_in(home: Path, steps: list[Step]) -> list[Ran]:
    """Makes `home` look like a built clone."""
    results = home / ".results"
    results.mkdir()
    (home / "build").mkdir()
    (home / "build/release").symlink_to(BUILD)
    for folder in ("examples", "clients", "proto"):
        (home / folder).symlink_to(TOP / folder)
    environment = {
        "HOME": str(home),
        "LANG": "C.UTF-8",
        "PATH": f"{home}/build/release:{Path(sys.executable).parent}:{os.environ['PATH']}",
        "PYTHONPATH": str(TOP / "clients/python"),
        "PYTHONDONTWRITEBYTECODE": "1",
        "RIFT_STORES": str(STORES),
    }
    script = "trap 'kill $(jobs -p) 2>/dev/null' EXIT\n" + "".join(
        f"{{ {step.command}\n}} >{results}/{n}.out 2>&1\n"
        f"exit_code=$?; echo $exit_code >{results}/{n}.exit; [ $exit_code = {step.exit_code()} ] || exit 0\n"
        for n, step in enumerate(steps)
    )
    try:
        subprocess.run(["bash", "-c", script], cwd=home, env=environment, stdin=subprocess.DEVNULL, timeout=SECONDS_MAX)
    finally:
        for plan in home.rglob("cluster.json"):
            subprocess.run([BUILD / "rift", "cluster", "down", "--dir", plan.parent], env=environment, capture_output=True)
    return [
        Ran(int((results / f"{n}.exit").read_text()), (results / f"{n}.out").read_text(errors="replace").replace(str(home), "~"))
        for n in range(len(list(results.glob("*.exit"))))
    ]


def check(page: str) -> None:
    steps = steps_of(page)
    results = run(steps)
    for step, ran in zip(steps, results):
        assert step.agrees_with(ran), (
            f"$ {step.command}\nThe page shows:\n{step.shown}It exits with {ran.exit_code}, and prints:\n{ran.output}"
        )
    assert len(results) == len(steps), f"It exits with the shell: {steps[len(results)].command}"


def show(page: Path) -> bool:
    steps = steps_of(page.read_text())
    pairs = list(zip(steps, run(steps)))
    for step, ran in pairs:
        verdict = "" if step.agrees_with(ran) else f"^^^ DIFFERS from the page; exit {ran.exit_code}\n"
        print(f"$ {step.command}\n{ran.output}{verdict}", end="")
    return len(pairs) == len(steps) and all(step.agrees_with(ran) for step, ran in pairs)


if __name__ == "__main__":
    sys.exit(0 if all([show(Path(name)) for name in sys.argv[1:]]) else 1)
