"""Draws the plots of docs/results/performance.md. It needs `scripts/setup --bench`.

    /usr/bin/python3 -B benchmarks/plots.py COMPARE.json SCALE.json
"""
from __future__ import annotations

import json
import sys
from pathlib import Path

from matplotlib import pyplot, ticker

from compare import IN_FLIGHT, Rounds, median
from loads import Figures, Load
from programs import TOP

# System, shape, label, colour, line.
LINES = [("rift", "pipe", "RiftKV, stream", "#0072b2", "-"), ("rift", "unary", "RiftKV, calls", "#0072b2", "--"),
         ("etcd", "unary", "etcd, calls", "#d55e00", "--"), ("empty", "unary", "empty gRPC service", "#777777", ":")]
AXES = {"keys": "keys (1,024 in flight)", "value_size": "bytes of a value", "partitions": "cp partitions",
        "clients": "connections (by calls)"}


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


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    pyplot.rcParams.update({"axes.spines.top": False, "axes.spines.right": False})
    plot_throughput(json.loads(Path(sys.argv[1]).read_text())["rounds"])
    plot_scale(json.loads(Path(sys.argv[2]).read_text())["series"])
