"""The checks that parse C++, and so need the flags of a configured build."""
from __future__ import annotations

import concurrent.futures
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from typing import Callable, NamedTuple

from checks.changes import TOP, Changes

CONDA = TOP / "build/conda/env"  # not build/env, which would switch all builds to conda
#: As in scripts/build: page faults are much of a compiler's time.
HUGE_PAGES = "glibc.malloc.hugetlb=1"


class Unit(NamedTuple):
    """What the build compiles in one call."""
    files: tuple[Path, ...]
    flags: tuple[str, ...]
    precompiled: tuple[Path, ...]


def read_units(build: Path) -> list[Unit]:
    units = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        source = Path(entry["file"])
        joined = re.findall(r'#include "(.*)"', source.read_text()) if source.parent == build / "joined" else [source]
        words = shlex.split(entry["command"])
        pairs = list(zip(words, words[1:]))
        flags = [word for before, word in pairs if re.match("-I|-D|-std|-isystem", word) or before == "-isystem"]
        if build not in (TOP / joined[0]).parents:
            units.append(Unit(tuple(TOP / name for name in joined), tuple(flags),
                              tuple(Path(word) for before, word in pairs if before == "-include")))
    return units


def unit_of(path: Path, units: list[Unit]) -> Unit:
    """A header goes with a file that includes it, and anything else with the nearest file."""
    files = [(file, unit) for unit in units for file in unit.files]
    home = TOP / "src/sdk" if TOP / "include" in path.parents else path
    files.sort(key=lambda pair: -len(os.path.commonpath([pair[0], home])))
    if path.suffix == ".cc":
        return files[0][1]
    name = re.sub("^(src|include)/", "", str(path.relative_to(TOP)))
    return next((unit for file, unit in files if file.parent == path.parent or name in file.read_text()), files[0][1])


def for_each_unit(build: Path, paths: list[Path], check: Callable[[Unit, list[Path]], str]) -> list[str]:
    """Checks the files of a unit in one call, so that their headers are parsed once."""
    units = read_units(build)
    work: dict[Unit, list[Path]] = {}
    for path in paths:
        unit = unit_of(path, units)
        if path.suffix == ".cc" and path not in unit.files:  # of another build; it only borrows the flags
            unit = unit._replace(files=(path,))
        work.setdefault(unit, []).append(path)
    cores = int(subprocess.check_output(["sh", "-c", ". scripts/environment; usable_cores"], cwd=TOP))
    with concurrent.futures.ThreadPoolExecutor(cores) as pool:
        return [errors for errors in pool.map(check, work, work.values()) if errors]


def parse(program: list[str], files: list[Path], flags: list[str]) -> str:
    """Runs the program on a source that includes the files. Returns its errors."""
    with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=TOP / "build") as source:
        source.write("".join(f'#include "{path}"\n' for path in files))
        source.flush()
        done = subprocess.run([*program, source.name, *flags], capture_output=True, text=True, errors="replace",
                              env={"GLIBC_TUNABLES": HUGE_PAGES, **os.environ})
    return (done.stdout or done.stderr or f"{program[0]} failed on {files[-1]}") if done.returncode else ""


def clang_tidy(changes: Changes) -> list[str]:
    def check(unit: Unit, paths: list[Path]) -> str:
        lines = json.dumps([{"name": str(path), "lines": changes[path]} for path in paths])
        return parse(["clang-tidy", "--quiet", "--header-filter=.*", f"--line-filter={lines}"], paths, ["--", *unit.flags])

    subprocess.run([TOP / "scripts/build", "release", "rift_generate"], check=True, stdout=subprocess.DEVNULL)
    return for_each_unit(TOP / "build/release", [path for path in changes if changes[path]], check)


def conda_syntax(paths: list[Path]) -> list[str]:
    def check(unit: Unit, changed: list[Path]) -> str:
        # The changed files alone are faster. But the whole unit decides, as in a user's build: an
        # earlier file may bring in a header that a later one needs.
        compiler = [str(CONDA / "bin/g++"), "-fsyntax-only", "-w", "-fmax-errors=5"]
        whole = list(dict.fromkeys([*unit.precompiled, *unit.files, *changed]))
        return parse(compiler, changed, list(unit.flags)) and parse(compiler, whole, list(unit.flags))

    build = CONDA.parent / "build"
    configure = '. scripts/environment; use_conda "$0"; cmake --preset release -B "$1" && ninja -C "$1" rift_generate'
    done = subprocess.run(["sh", "-c", configure, CONDA, build], cwd=TOP, capture_output=True, text=True)
    return [done.stdout + done.stderr] if done.returncode else for_each_unit(build, paths, check)
