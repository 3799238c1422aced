"""Measures each mode and level on three continents, simulated and on nine real processes.

It rewrites the table and the picture of docs/cp-or-ap.md, and needs a quiet machine.
It exits with 1 if a median is far from the round trips that its level needs.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from statistics import mean, median
from typing import Any, Iterator

from regions_model import CASES, REGIONS, Case, experiment, needed_ms
from regions_picture import Mark, picture

TOP = Path(__file__).resolve().parents[1]
BEGIN, END = "<!-- scripts/bench_regions writes from here -->\n", "<!-- to here -->\n"
SEEDS = 3
SECONDS = 35


class Measurement:
    """The figures of one `rift chaos sweep` with a single point."""

    def __init__(self, sweep: dict[str, Any]) -> None:
        self.on = sweep["on"]
        self.figures = [entry for run in sweep["points"][0]["runs"] for entry in run["figures"]]

    def seeds(self, case: Case, operation: str, region: str | None) -> list[dict[str, Any]]:
        return [entry for entry in self.figures
                if (entry["keyspace"], entry["operation"], entry["region"]) == (case.keyspace, operation, region)]

    def median_ms(self, case: Case, operation: str, region: str) -> float:
        medians = [entry["median_ms"] for entry in self.seeds(case, operation, region)]
        if not medians or None in medians:
            sys.exit(f"{self.on}: {case.label} served no {operation} in {region}")
        return median(medians)

    def mark(self, case: Case) -> Mark:
        reads = self.seeds(case, "read", None)
        return Mark(case, read_ms=mean(self.median_ms(case, "read", region) for region in REGIONS),
                    write_ms=mean(self.median_ms(case, "write", region) for region in REGIONS),
                    stale=[100 * entry["stale"] / entry["served"] for entry in reads],
                    age_ms=max(entry["stale_age_max_ms"] for entry in reads))

    def misses(self) -> Iterator[str]:
        for case, operation, formula in requests():
            for region in REGIONS:
                needed, measured = needed_ms(formula, region), self.median_ms(case, operation, region)
                if abs(measured - needed) > needed / 10 + 5:
                    yield f"{self.on}: {case.label}: a {operation} in {region} took {measured:.1f} ms, but needs {needed}"


def requests() -> Iterator[tuple[Case, str, str]]:
    for case in CASES:
        yield case, "read", case.read
        yield case, "write", case.write


def measure(rift: Path, on: str, out: Path, seeds: int = SEEDS) -> Measurement:
    out.mkdir(parents=True, exist_ok=True)
    (out / "levels.toml").write_text(experiment())
    done = subprocess.run([rift, "chaos", "sweep", out / "levels.toml", "--on", on, "--vary", f"length={SECONDS}s",
                           "--seeds", str(seeds), "--out", out / on], stdout=subprocess.DEVNULL)
    if done.returncode != 0:
        sys.exit(f"rift chaos sweep exited with {done.returncode}; see {out / on}")
    return Measurement(json.loads((out / on / "sweep.json").read_text()))


def table(measurements: list[Measurement]) -> str:
    rows = [["Mode and level", "Request", "Round trips", *REGIONS], ["---"] * (3 + len(REGIONS))]
    for case, operation, formula in requests():
        cells = [" / ".join([f"**{needed_ms(formula, region)}**",
                             *(f"{one.median_ms(case, operation, region):.0f}" for one in measurements)])
                 for region in REGIONS]
        rows.append([case.label if operation == "read" else "", operation, formula, *cells])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def method(is_real: bool) -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    machine = f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else os.uname().machine})"
    return (f"Each cell gives the median latency in milliseconds: **derived** / simulated{' / real' if is_real else ''}.\n"
            f"Each measurement is the median of {SEEDS} runs of {SECONDS} s.\n"
            + (f"The real processes shared {machine}, and proxies added the delays.\n" if is_real else ""))


def rewrite(docs: Path, measurements: list[Measurement]) -> None:
    """The picture shows the last measurement."""
    is_real = measurements[-1].on == "processes"
    page = docs / "cp-or-ap.md"
    text = page.read_text()
    page.write_text(f"{text[:text.index(BEGIN)]}{BEGIN}\n{method(is_real)}\n{table(measurements)}\n{text[text.index(END):]}")
    (docs / "results/regions.svg").write_text(picture([measurements[-1].mark(case) for case in CASES], is_real))


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench_regions", description=__doc__)
    parser.add_argument("--rift", type=Path, default=TOP / "build/release/rift", help="the program to measure")
    parser.add_argument("--out", type=Path, default=TOP / "build/bench-regions", help="for the experiment and its reports")
    parser.add_argument("--simulated", action="store_true", help="use only the simulator, also for the picture")
    options = parser.parse_args()
    if not options.rift.is_file():
        parser.error(f"{options.rift} is missing; run scripts/build release")
    systems = ["sim"] if options.simulated else ["sim", "processes"]
    measurements = [measure(options.rift.resolve(), on, options.out) for on in systems]
    print(f"Milliseconds: derived / {' / '.join(systems)}\n\n{table(measurements)}")
    rewrite(TOP / "docs", measurements)
    sys.exit("\n".join(miss for one in measurements for miss in one.misses()) or 0)


if __name__ == "__main__":
    main()
