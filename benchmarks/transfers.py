"""Measures transfers on three nodes and four partitions.

First one client compares transfers within a partition and between two. Then 16 clients compete for
ten accounts. The exit code is 1 if a transfer fails, a client makes none, or a balance is wrong.
"""
from __future__ import annotations

import argparse
import subprocess
from functools import partial
from pathlib import Path

import programs
import servers
from programs import positive


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench_transfer", description=__doc__)
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--seconds", type=positive, default=5, help="of each of the two measurements; default: 5")
    options = parser.parse_args()
    rift = (options.rift or programs.built("rift")).resolve()
    load = programs.transfer_load(rift)
    with servers.running(partial(servers.start_rift, rift=rift)) as nodes:
        servers.create_keyspace(nodes, rift, "bank", "cp", 4)
        return subprocess.run([load, "bank", str(options.seconds), *nodes.endpoints]).returncode


if __name__ == "__main__":
    programs.exit_with(main)
