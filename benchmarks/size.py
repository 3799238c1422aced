"""Measures simulated clusters of several sizes, and prints a Markdown table.

Each has a cp and an ap keyspace with 64 partitions and three replicas. One client sends 1,000
requests per second at MAJORITY, with values of 100 bytes. Traffic counts what nodes send to each
other, without the headers of gRPC and TCP; a frame may carry several messages. A failover lasts
from the crash of a leader until a put is acknowledged, and is the median of nine. The join is that of
the last node, and includes a rebalance. Time is virtual, so the figures are the same on any machine.
"""
from __future__ import annotations

import argparse
import json
from pathlib import Path

import programs
from loads import Figures

SIZES = [3, 8, 16, 32, 64]
REQUESTS = {"cp_put": "cp put", "cp_get": "cp get", "ap_put": "ap put", "ap_get": "ap get"}


def table_of(points: list[Figures]) -> str:
    rows = {f"{title}: bytes (frames)": [f"{point[f'{name}_bytes']:,} ({point[f'{name}_frames']:.1f})" for point in points]
            for name, title in REQUESTS.items()}
    rows["idle node, per second: bytes (frames)"] = [f"{it['idle_bytes']:,} ({it['idle_frames']:.0f})" for it in points]
    rows["failover after a kill, ms"] = [str(point["kill_ms"]) for point in points]
    rows["failover after a power loss, ms"] = [str(point["power_loss_ms"]) for point in points]
    moved = [point["moved_percent"] for point in points]
    rows["ap data moved by a join"] = ["-" if percent is None else f"{percent}%" for percent in moved]
    lines = [["Nodes", *(str(point["nodes"]) for point in points)], ["---"] * (len(points) + 1)]
    lines += [[title, *cells] for title, cells in rows.items()]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench_size", description=__doc__)
    parser.add_argument("nodes", type=programs.positive, nargs="*", default=SIZES, help="3 to 64; default: %(default)s")
    parser.add_argument("-o", "--output", type=Path, help="also write the figures to this JSON file")
    options = parser.parse_args()
    program = programs.built("cluster_size", "benchmarks")
    points = []
    for nodes in options.nodes:
        programs.say(f"  simulating {nodes} nodes")
        points.append(json.loads(programs.run(program, nodes)))
    print(table_of(points))
    if options.output:
        options.output.write_text(json.dumps({"schema": "rift.bench_size/1", "points": points}, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
