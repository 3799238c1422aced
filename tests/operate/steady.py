"""A steady load of puts and gets at MAJORITY that checks its answers (benchmarks/repair_load.cc)."""

from __future__ import annotations

import json
import os
import subprocess
from typing import Any

from clusters import BUILD, Cluster


class SteadyLoad:
    def __init__(self, cluster: Cluster, keyspace: str, rate: int) -> None:
        self._process = subprocess.Popen(
            [BUILD / "benchmarks/repair_load", "steady", cluster.endpoints, keyspace, str(rate)],
            env={**os.environ, **cluster.rift.variables},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def __enter__(self) -> SteadyLoad:
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.wait()

    def begin(self, phase: str) -> None:
        print(phase, file=self._process.stdin, flush=True)

    def end(self) -> Any:
        """`phases` has the figures of each phase, `during` those of all but the first, and `calm_p99_ms` the usual
        p99 of the first."""
        return json.loads(self._process.communicate()[0])
