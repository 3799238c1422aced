"""Measures the CPU time of scripts/demo and scripts/test in a fresh copy of HEAD, and of another commit.

Each copy starts with an empty compiler cache. Both run at the same time, so a machine whose speed
drifts slows both alike. The installation of packages does not count. Nor do the clusters that tests
start in the background, because the kernel charges those to no parent.
"""
from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from programs import TOP

WORK = TOP / "build/bench_build"
STEPS = {
    "demo: build": ["scripts/build", "release", "rift"],
    "demo: run": ["scripts/demo"],
    "test: build": ["scripts/build", "release"],
    "test: run": ["scripts/test"],
}


@dataclass
class Copy:
    commit: str
    folder: Path

    def run(self, command: list[str]) -> float:
        """Returns the CPU seconds of the command and of its children."""
        environment = {name: value for name, value in os.environ.items() if name != "RIFT_WERROR"}
        environment["CCACHE_DIR"] = str(self.folder / "ccache")
        log = self.folder / "log"
        with log.open("a") as output:
            process = subprocess.Popen(command, cwd=self.folder / "tree", env=environment, stdout=output, stderr=output)
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            sys.exit(f"`{' '.join(command)}` failed in {self.commit}; see {log}")
        return usage.ru_utime + usage.ru_stime


def resolve(name: str) -> str:
    found = subprocess.run(["git", "-C", TOP, "rev-parse", "--short=8", "--verify", "--quiet", f"{name}^{{commit}}"],
                           capture_output=True, text=True, check=False)
    if found.returncode != 0:
        sys.exit(f"'{name}' is not a commit of this repository")
    return found.stdout.strip()


def export(commit: str, folder: Path) -> Copy:
    shutil.rmtree(folder, ignore_errors=True)
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", TOP, folder / "tree"], check=True)
    subprocess.run(["git", "-C", folder / "tree", "checkout", "--quiet", "--detach", commit], check=True)
    return Copy(commit, folder)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench_build", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit", help="the commit to compare HEAD with")
    parser.add_argument("--demo", action="store_true", help="leave out scripts/test, which takes most of the time")
    parser.add_argument("-o", dest="output", type=Path, help="write the figures as JSON")
    options = parser.parse_args()
    commits = {"head": resolve("HEAD"), "other": resolve(options.commit)}
    copies = [export(commit, WORK / name) for name, commit in commits.items()]
    os.environ.setdefault("RIFT_JOBS", str(max(1, len(os.sched_getaffinity(0)) // 2)))
    print(f"Each step takes minutes. Their output goes to {WORK}/*/log.", file=sys.stderr)
    for copy in copies:
        copy.run(["scripts/setup"] if options.demo else ["scripts/setup", "--test"])

    print(f"{'CPU seconds':<14}{commits['head']:>10}{commits['other']:>10}{'ratio':>8}", flush=True)
    figures = {}
    for step, command in STEPS.items():
        if options.demo and not step.startswith("demo"):
            break
        with ThreadPoolExecutor() as pool:
            head, other = pool.map(Copy.run, copies, [command] * len(copies))
        figures[step] = {"head": head, "other": other}
        print(f"{step:<14}{head:>10.0f}{other:>10.0f}{head / other:>8.2f}", flush=True)
    if options.output:
        options.output.write_text(json.dumps({"commits": commits, "cpu_seconds": figures}, indent=2) + "\n")


if __name__ == "__main__":
    main()
