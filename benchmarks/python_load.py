"""The client of scripts/bench_python: python_load.py sdk|redis ADDRESSES SECONDS LOAD...

It prints the figures of each load as JSON. PYTHONPATH chooses the SDK. Any failed put ends it.
"""
from __future__ import annotations

import asyncio
import importlib
import itertools
import json
import resource
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

IN_FLIGHT = 64
PAIRS = 2000  # of one put_all
KEYS = itertools.cycle([b"key:%06d" % number for number in range(10_000)])
VALUE = bytes(100)
WARM_UP = 0.15


class Loads:
    """Each load runs until a given time, and returns its number of puts."""

    def __init__(self, library: str, addresses: str) -> None:
        self._loop = asyncio.new_event_loop()
        asyncio.set_event_loop(self._loop)
        self._pool = ThreadPoolExecutor(IN_FLIGHT)
        if library == "sdk":
            riftkv = importlib.import_module("riftkv")
            keyspace = riftkv.connect(addresses).keyspace("bench")
            self._put, self._put_all = keyspace.put, keyspace.put_all
            self._async_put = self._loop.run_until_complete(riftkv.aio.connect(addresses)).keyspace("bench").put
        else:
            self._redis = importlib.import_module("redis").from_url(f"redis://{addresses}")
            self._put, self._put_all = self._redis.set, self._pipeline
            self._async_put = importlib.import_module("redis.asyncio").from_url(f"redis://{addresses}").set

    def _pipeline(self, pairs: list[tuple[bytes, bytes]]) -> int:
        pipeline = self._redis.pipeline(transaction=False)
        for key, value in pairs:
            pipeline.set(key, value)
        return len(pipeline.execute())

    def lone(self, until: float) -> int:
        count = 0
        while time.monotonic() < until:
            self._put(next(KEYS), VALUE)
            count += 1
        return count

    def threads(self, until: float) -> int:
        return sum(self._pool.map(self.lone, [until] * IN_FLIGHT))

    async def _task(self, until: float) -> int:
        count = 0
        while time.monotonic() < until:
            await self._async_put(next(KEYS), VALUE)
            count += 1
        return count

    def tasks(self, until: float) -> int:
        return sum(self._loop.run_until_complete(asyncio.gather(*(self._task(until) for _ in range(IN_FLIGHT)))))

    def put_all(self, until: float) -> int:
        count = 0
        while time.monotonic() < until:
            count += self._put_all([(next(KEYS), VALUE) for _ in range(PAIRS)])
        return count


def measure(load: Callable[[float], int], seconds: float) -> dict[str, Any]:
    load(time.monotonic() + WARM_UP)
    began, cpu, waits = time.monotonic(), time.process_time(), resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
    count = load(began + seconds)
    return {"ops_per_s": count / (time.monotonic() - began), "client_cpu_us": 1e6 * (time.process_time() - cpu) / count,
            "switches": (resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - waits) / count}


if __name__ == "__main__":
    loads = Loads(sys.argv[1], sys.argv[2])
    print(json.dumps({name: measure(getattr(loads, name), float(sys.argv[3])) for name in sys.argv[4:]}))
