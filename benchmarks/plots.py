"""Draws the plots of docs/results. It needs `scripts/setup --bench`.

    /usr/bin/python3 -B benchmarks/plots.py FILE...

Each file is the JSON output of scripts/bench_compare, bench_scale or bench_size.
"""
from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any, Callable

from matplotlib import pyplot, ticker

from compare import IN_FLIGHT, Rounds, median
from loads import Figures, Load
from programs import TOP
from size import REQUESTS

# System, shape, label, colour, line.
LINES = [("rift", "pipe", "RiftKV, streamed", "#0072b2", "-"), ("rift", "unary", "RiftKV, unary", "#0072b2", "--"),
         ("etcd", "unary", "etcd, unary", "#d55e00", "--"), ("empty", "unary", "empty gRPC service", "#777777", ":")]
AXES = {"keys": "keys (1,024 in flight)", "value_size": "bytes of a value", "partitions": "cp partitions",
        "clients": "connections (unary)"}


def plot_throughput(rounds: Rounds) -> None:
    figure, both = pyplot.subplots(1, 2, figsize=(9, 3.4), layout="constrained")
    for axes, verb, title in zip(both, ("put", "get"), ("puts, on disk at a majority", "linearizable gets")):
        for system, shape, label, colour, line in LINES:
            names = {n: name for n in IN_FLIGHT if (name := Load(verb, shape, n).name) in rounds[0].get(system, {})}
            rates = [median(rounds, system, name, "ops_per_s") / 1000 for name in names.values()]
            if names:
                axes.plot([IN_FLIGHT.index(n) for n in names], rates, line, marker="o", color=colour, label=label)
        axes.set(title=title, xlabel="operations in flight", ylabel="thousands per second", ylim=(0, None))
        axes.set_xticks(range(len(IN_FLIGHT)), IN_FLIGHT)
        axes.legend(frameon=False)
    figure.savefig(TOP / "docs/results/throughput.png", dpi=100)


def plot_scale(series: Figures) -> None:
    figure, row = pyplot.subplots(1, len(AXES), figsize=(11, 3), layout="constrained", sharey=True)
    for axes, (name, label) in zip(row, AXES.items()):
        for verb, colour in (("put", "#0072b2"), ("get", "#009e73")):
            axes.loglog([int(point) for point in series[name]], [found[verb]["cpu_us"] for found in series[name].values()],
                        marker="o", color=colour, label=verb)
        axes.set_xlabel(label)
        axes.yaxis.set_major_formatter(ticker.StrMethodFormatter("{x:,.0f}"))
    row[0].set_ylabel("µs of CPU per operation")
    row[0].legend(frameon=False)
    figure.savefig(TOP / "docs/results/scale.png", dpi=100)


def plot_size(points: list[Figures]) -> None:
    panels = {"bytes per request": {f"{name}_bytes": title for name, title in REQUESTS.items()},
              "idle frames per node and s": {"idle_frames": ""},
              "ms to fail over": {"power_loss_ms": "power loss", "kill_ms": "kill"},
              "% moved by a join": {"moved_percent": ""}}
    figure, row = pyplot.subplots(1, len(panels), figsize=(11, 3), layout="constrained")
    for axes, (title, curves) in zip(row, panels.items()):
        for (name, label), colour in zip(curves.items(), ("#0072b2", "#009e73", "#d55e00", "#777777")):
            known = [point for point in points if point[name] is not None]
            sizes = [point["nodes"] for point in known]
            axes.plot(sizes, [point[name] for point in known], marker="o", color=colour, label=label)
        axes.set(title=title, xlabel="nodes", xticks=[point["nodes"] for point in points], ylim=(0, 1.15 * axes.get_ylim()[1]))
        if len(curves) > 1:
            axes.legend(frameon=False, ncols=2, fontsize="small")
    figure.savefig(TOP / "docs/results/size.png", dpi=100)


PLOTS: dict[str, Callable[[Any], None]] = {"rounds": plot_throughput, "series": plot_scale, "points": plot_size}

if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    pyplot.rcParams.update({"axes.spines.top": False, "axes.spines.right": False})
    for results in (json.loads(Path(path).read_text()) for path in sys.argv[1:]):
        for key in PLOTS.keys() & results.keys():
            PLOTS[key](results[key])
